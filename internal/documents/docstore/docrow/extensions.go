package docrow

import "encoding/binary"

// Extensions holds the metadata lists of a document's attachments, counters and time series. Each
// list is the text of a JSON array. A list is nil if and only if its flag is not set. Decoded lists
// point into the row's memory.
//
// In a revision, Counters and TimeSeries are JSON objects instead, which map each name to a
// snapshot of its state.
type Extensions struct {
	Attachments []byte // @attachments: {"Name", "Hash", "ContentType", "Size"} objects, sorted by name
	Counters    []byte // @counters: names
	TimeSeries  []byte // @timeseries: names
}

// extension describes one of the lists: its flag, and its metadata key in documents and in
// revisions. The keys are JSON text, with their quotes and colon.
type extension struct {
	flag          Flags
	key           string
	keyInRevision string
}

// extensions describes the lists, in the order in which they are stored and rendered.
var extensions = [...]extension{
	{HasAttachments, `"@attachments":`, `"@attachments":`},
	{HasCounters, `"@counters":`, `"@counters-snapshot":`},
	{HasTimeSeries, `"@timeseries":`, `"@timeseries-snapshot":`},
}

// HasExtensions is the set of flags that are accompanied by a list.
const HasExtensions = HasAttachments | HasCounters | HasTimeSeries

func (e *Extensions) lists() [len(extensions)]*[]byte {
	return [...]*[]byte{&e.Attachments, &e.Counters, &e.TimeSeries}
}

// Flags returns the flags of the lists that are not nil.
func (e *Extensions) Flags() Flags {
	var f Flags
	for i, list := range e.lists() {
		if *list != nil {
			f |= extensions[i].flag
		}
	}
	return f
}

// AppendFlags appends a row's flags field: the flags, followed by each list of e that is not nil.
// The HasExtensions bits are derived from e, and ignored in f. HasOrigin is also ignored in f;
// WithOrigin sets it.
func AppendFlags(dst []byte, f Flags, e Extensions) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(f&^(HasExtensions|HasOrigin)|e.Flags()))
	for _, list := range e.lists() {
		if *list != nil {
			dst = binary.AppendUvarint(dst, uint64(len(*list)))
			dst = append(dst, *list...)
		}
	}
	return dst
}

// DecodeFlags decodes a field written by AppendFlags and WithOrigin. f omits the internal flags
// (see AllFlags), and the lists point into field. ok is false if the field is malformed.
func DecodeFlags(field []byte) (f Flags, e Extensions, ok bool) {
	if len(field) < flagsBytes {
		return 0, Extensions{}, false
	}
	f = Flags(binary.BigEndian.Uint32(field)) &^ internalFlags
	rest := field[flagsBytes:]
	if f&HasExtensions != 0 {
		if rest, ok = e.decode(f, rest); !ok {
			return f, e, false
		}
	}
	if HasAnyFlag(field, HasOrigin) {
		return f, e, isOrigin(rest)
	}
	return f, e, len(rest) == 0
}

// HasAnyFlag reports whether an encoded flags field has any of the given flags, which may include
// internal ones.
func HasAnyFlag(field []byte, flags Flags) bool {
	return len(field) >= flagsBytes && Flags(binary.BigEndian.Uint32(field))&flags != 0
}

// decode reads from rest the lists whose flags are set in f, and returns the bytes after them.
func (e *Extensions) decode(f Flags, rest []byte) ([]byte, bool) {
	for i, list := range e.lists() {
		if f&extensions[i].flag == 0 {
			continue
		}
		length, n := binary.Uvarint(rest)
		if n <= 0 || length < uint64(len("[]")) || length > uint64(len(rest)-n) {
			return nil, false
		}
		rest = rest[n:]
		*list, rest = rest[:length:length], rest[length:]
	}
	return rest, true
}

// append appends the lists as metadata properties of a document with flags f. Each property is
// followed by a comma.
func (e *Extensions) append(dst []byte, f Flags) []byte {
	for i, list := range e.lists() {
		if *list != nil {
			key := extensions[i].key
			if f&Revision != 0 {
				key = extensions[i].keyInRevision
			}
			dst = append(dst, key...)
			dst = append(append(dst, *list...), ',')
		}
	}
	return dst
}
