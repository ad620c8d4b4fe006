package timeseries

import (
	"encoding/binary"
	"strings"
	"time"
)

// Instant is a point in time, in milliseconds since 1970-01-01 UTC. Earlier times are negative.
type Instant int64

// These are the earliest and latest times that clients can write, spanning the years 1 to 9999.
// They also represent the open ends of ranges.
const (
	InstantMin Instant = -62_135_596_800_000 // 0001-01-01T00:00:00.000Z
	InstantMax Instant = 253_402_300_799_999 // 9999-12-31T23:59:59.999Z
)

// InstantOf converts t to an Instant, rounding down to the millisecond.
func InstantOf(t time.Time) Instant { return Instant(t.UnixMilli()) }

// Time returns i in UTC.
func (i Instant) Time() time.Time { return time.UnixMilli(int64(i)).UTC() }

// String formats i as clients do: 2024-01-02T03:04:05.6780000Z.
func (i Instant) String() string { return string(i.Append(make([]byte, 0, 32))) }

// Append appends the result of String.
func (i Instant) Append(dst []byte) []byte {
	t := i.Time()
	dst = t.AppendFormat(dst, time.RFC3339) // This layout is several times as fast as others.
	ms := t.Nanosecond() / int(time.Millisecond)
	dst = append(dst[:len(dst)-len("Z")], '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10))
	return append(dst, "0000Z"...)
}

// inRange reports whether i is between InstantMin and InstantMax.
func (i Instant) inRange() bool { return i >= InstantMin && i <= InstantMax }

// Key orders the entries of a series. A segment has the key of its first entry. Tag is empty except
// in incremental series, where the entries of several replicas share a time.
type Key struct {
	At  Instant
	Tag string
}

// Compare returns -1, 0 or 1 if k is less than, equal to or greater than o.
func (k Key) Compare(o Key) int {
	switch {
	case k.At < o.At:
		return -1
	case k.At > o.At:
		return 1
	}
	return strings.Compare(k.Tag, o.Tag)
}

// keyTimeBytes is the size of the time in an encoded key. The tag follows it.
const keyTimeBytes = 8

// signBit is the sign bit of an int64 or a float64. It is flipped in encoded keys, so that negative
// times sort first in byte order.
const signBit = 1 << 63

// AppendKey appends an encoding of k whose byte order matches Key.Compare.
func AppendKey(dst []byte, k Key) []byte {
	return append(binary.BigEndian.AppendUint64(dst, uint64(k.At)^signBit), k.Tag...)
}

// DecodeKey decodes all of src as a key. The error is a *CorruptError.
func DecodeKey(src []byte) (Key, error) {
	if len(src) < keyTimeBytes || len(src) > keyTimeBytes+TagBytesMax {
		return Key{}, &CorruptError{Reason: "invalid key length"}
	}
	at := Instant(binary.BigEndian.Uint64(src) ^ signBit)
	if !at.inRange() {
		return Key{}, &CorruptError{Reason: "the key has a time outside the years 1 to 9999"}
	}
	return Key{At: at, Tag: string(src[keyTimeBytes:])}, nil
}
