package recording

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Header is the header of a recording file.
type Header struct {
	DatabaseID string // DatabaseIDBytes long
	Started    time.Time
}

// Entry is one recorded command with its outcome.
type Entry struct {
	Kind      Kind
	Committed bool
	Fault     fault.Kind // the kind of the command's error, if it was not committed
	Tx        uint64     // the ID of the transaction that the command ran in; 0 if there was none
	At        time.Time  // when the command completed
	Fields    [][]byte   // the command's arguments, as listed at the constants of type Kind
}

// AppendHeader appends the file header.
func AppendHeader(dst []byte, h Header) []byte {
	invariant.Assert(len(h.DatabaseID) == DatabaseIDBytes, "database ID of %d bytes, want DatabaseIDBytes", len(h.DatabaseID))
	base := len(dst)
	dst = append(dst, make([]byte, HeaderBytes)...)
	header := dst[base:]
	binary.LittleEndian.PutUint64(header[magicOff:], magic)
	binary.LittleEndian.PutUint16(header[versionOff:], Version)
	binary.LittleEndian.PutUint64(header[startedOff:], uint64(h.Started.UnixNano()))
	copy(header[databaseOff:], h.DatabaseID)
	binary.LittleEndian.PutUint64(header[headerHashOff:], xxh3.Hash(header[:headerHashOff]))
	return dst
}

// DecodeHeader decodes the header at the start of src. The error is a *DecodeError or a
// *NewerFormatError.
func DecodeHeader(src []byte) (h Header, rest []byte, err error) {
	if len(src) < HeaderBytes || binary.LittleEndian.Uint64(src[magicOff:]) != magic {
		return h, src, &DecodeError{Reason: "it does not start with the header of a recording"}
	}
	v := binary.LittleEndian.Uint16(src[versionOff:])
	if v > Version {
		return h, src, &NewerFormatError{Found: v, Readable: Version}
	}
	if v == 0 || binary.LittleEndian.Uint64(src[headerHashOff:]) != xxh3.Hash(src[:headerHashOff]) {
		return h, src, &DecodeError{Reason: "the header does not match its checksum"}
	}
	h.Started = time.Unix(0, int64(binary.LittleEndian.Uint64(src[startedOff:]))).UTC()
	h.DatabaseID = string(src[databaseOff:databaseEnd])
	return h, src[HeaderBytes:], nil
}

// AppendEntry appends an entry. If its body (the encoded fields) would exceed BodyBytesMax, the
// entry is recorded as Other, without fields.
func AppendEntry(dst []byte, e Entry) []byte {
	base := len(dst)
	dst = AppendFields(append(dst, make([]byte, entryHeaderBytes)...), e.Fields)
	if len(dst)-base-entryHeaderBytes > BodyBytesMax {
		dst, e.Kind = AppendFields(dst[:base+entryHeaderBytes], nil), Other
	}
	entry := dst[base:]
	binary.LittleEndian.PutUint32(entry[entrySizeOff:], uint32(len(entry)-entryHeaderBytes))
	entry[kindOff] = byte(e.Kind)
	if !e.Committed {
		entry[outcomeOff] = byte(e.Fault) + 1
	}
	binary.LittleEndian.PutUint64(entry[txOff:], e.Tx)
	binary.LittleEndian.PutUint64(entry[completedAtOff:], uint64(e.At.UnixNano()))
	binary.LittleEndian.PutUint64(entry[entryHashOff:], entryHash(entry))
	return dst
}

// entryHash returns the hash of an encoded entry. It covers everything but the hash field itself.
func entryHash(entry []byte) uint64 {
	return xxh3.HashSeed(entry[entryHeaderBytes:], xxh3.Hash(entry[:entryHashOff]))
}

// DecodeEntry decodes the entry at the start of src. Its fields point into src. The error is a
// *TruncatedError if src ends before the entry does, and a *DecodeError otherwise.
func DecodeEntry(src []byte) (e Entry, rest []byte, err error) {
	size, err := entryBytes(src)
	if err != nil {
		return e, src, err
	}
	if len(src) < size {
		return e, src, &TruncatedError{Bytes: len(src)}
	}
	entry, rest := src[:size:size], src[size:]
	if binary.LittleEndian.Uint64(entry[entryHashOff:]) != entryHash(entry) {
		return e, src, &DecodeError{Reason: "an entry does not match its checksum"}
	}
	e = Entry{
		Kind: Kind(entry[kindOff]), Committed: entry[outcomeOff] == 0, Tx: binary.LittleEndian.Uint64(entry[txOff:]),
		At: time.Unix(0, int64(binary.LittleEndian.Uint64(entry[completedAtOff:]))).UTC(),
	}
	if !e.Committed {
		e.Fault = fault.Kind(entry[outcomeOff] - 1)
	}
	if e.Kind >= kindEnd {
		return e, src, &DecodeError{Reason: "a command of unknown kind"}
	}
	e.Fields, err = DecodeFields(entry[entryHeaderBytes:])
	return e, rest, err
}

// entryBytes returns the length of the entry at the start of src, which may exceed len(src).
func entryBytes(src []byte) (int, error) {
	if len(src) < entryHeaderBytes {
		return 0, &TruncatedError{Bytes: len(src)}
	}
	body := binary.LittleEndian.Uint32(src[entrySizeOff:])
	if body > BodyBytesMax {
		return 0, &DecodeError{Reason: "an entry exceeds the size limit"}
	}
	return entryHeaderBytes + int(body), nil
}

// AppendFields appends fields, each prefixed with its length as a varint.
func AppendFields(dst []byte, fields [][]byte) []byte {
	for _, f := range fields {
		dst = append(binary.AppendUvarint(dst, uint64(len(f))), f...)
	}
	return dst
}

// DecodeFields decodes all of src into fields that point into it. The error is a *DecodeError.
func DecodeFields(src []byte) (fields [][]byte, err error) {
	for len(src) > 0 {
		length, n := binary.Uvarint(src)
		if n <= 0 || length > math.MaxInt32 || int(length) > len(src)-n {
			return nil, &DecodeError{Reason: "a field beyond the end of its command"}
		}
		end := n + int(length)
		fields = append(fields, src[n:end:end])
		src = src[end:]
	}
	return fields, nil
}
