package iometrics

import (
	"encoding/json"
	"math"
	"strconv"
	"time"
)

// Constants of the file format, which docs/internals/format/iometrics.md describes.
const (
	// FormatName identifies the format in the first line of a file.
	FormatName = "rookery-io-metrics"
	// FormatVersion is the version that this package writes, and the newest that it reads.
	FormatVersion = 1
)

// headLine is the first line of a file.
type headLine struct {
	Format   string
	Version  int
	Database string
	Node     string
	Taken    time.Time
}

// bodyLine is any line after the first. The properties that are present determine whether it
// describes an environment, an event or the end of the file.
type bodyLine struct {
	Environment *string
	Path        string
	Lost        uint64

	Type string // type of an environment, or kind of an event

	Sequence *uint64
	File     string
	Start    time.Time
	Duration float64 // milliseconds
	Size     int64
	Failed   bool

	Events *int // total number of events; only in the last line
}

// AppendEvent appends e as a JSON object. Export files, HTTP responses and the messages of the live
// I/O stream all use this encoding.
func AppendEvent(dst []byte, e Event) []byte {
	dst = append(dst, `{"Sequence":`...)
	dst = strconv.AppendUint(dst, e.Sequence, 10)
	dst = append(dst, `,"Type":"`...)
	dst = append(dst, e.Kind.String()...)
	dst = append(dst, `","File":`...)
	dst = appendString(dst, e.File)
	dst = append(dst, `,"Start":`...)
	dst = AppendTime(dst, e.Start)
	dst = append(dst, `,"Duration":`...)
	dst = AppendMilliseconds(dst, e.Duration)
	dst = append(dst, `,"Size":`...)
	dst = strconv.AppendInt(dst, e.Bytes, 10)
	if e.Failed {
		dst = append(dst, `,"Failed":true`...)
	}
	return append(dst, '}')
}

// AppendTime appends t as a quoted RFC 3339 timestamp in UTC, with nanosecond precision.
func AppendTime(dst []byte, t time.Time) []byte {
	dst = append(dst, '"')
	dst = t.UTC().AppendFormat(dst, time.RFC3339Nano)
	return append(dst, '"')
}

// AppendMilliseconds appends d as a decimal number of milliseconds, with nanosecond precision. d
// must not be negative.
func AppendMilliseconds(dst []byte, d time.Duration) []byte {
	dst = strconv.AppendInt(dst, int64(d/time.Millisecond), 10)
	rest := int64(d % time.Millisecond)
	if rest == 0 {
		return dst
	}
	// Adding 1,000,000 pads the fraction to six digits after a leading 1, which is dropped below:
	// 50 ns becomes "1000050", and then ".00005".
	digits := strconv.AppendInt(nil, int64(time.Millisecond)+rest, 10)
	end := len(digits)
	for digits[end-1] == '0' {
		end--
	}
	return append(append(dst, '.'), digits[1:end]...)
}

// appendString appends s as a JSON string.
func appendString(dst []byte, s string) []byte {
	quoted, _ := json.Marshal(s) // marshaling a string never fails
	return append(dst, quoted...)
}

// toEvent converts the line to an Event. If the line is invalid, it returns the reason instead.
func (l *bodyLine) toEvent() (e Event, reason string) {
	kind, ok := parseKind(l.Type)
	nanoseconds := math.Round(l.Duration * float64(time.Millisecond))
	switch {
	case !ok:
		return Event{}, "unknown type " + strconv.Quote(l.Type)
	case *l.Sequence == 0:
		return Event{}, "the sequence number must be at least 1"
	case l.Size < 0:
		return Event{}, "the size is negative"
	case !(nanoseconds >= 0 && nanoseconds <= float64(DurationMax)):
		return Event{}, "the duration is out of range"
	case !isValidTime(l.Start):
		return Event{}, "the start is out of range"
	}
	return Event{
		Sequence: *l.Sequence, Kind: kind, File: l.File, Start: l.Start.UTC(), Duration: time.Duration(nanoseconds), Bytes: l.Size,
		Failed: l.Failed,
	}, ""
}

// isValidTime reports whether t is in the years 1970 to 2200. In that range, both t and the end of
// any event that starts at t fit into an int64 as nanoseconds since 1970.
func isValidTime(t time.Time) bool {
	const yearMin, yearMax = 1970, 2200
	return t.UTC().Year() >= yearMin && t.UTC().Year() <= yearMax
}
