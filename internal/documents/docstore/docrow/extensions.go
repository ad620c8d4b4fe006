package docrow

import "encoding/binary"

// Extensions are the lists in the metadata of what a document has besides its body. Each is the text of a JSON array; nil
// stands for none, and goes with the flag that is not set. They lie where the row lies. Revisions have JSON objects in the place of the last two,
// from names to what there was.
type Extensions struct {
	Attachments []byte // @attachments: {"Name", "Hash", "ContentType", "Size"}, by name
	Counters    []byte // @counters: names
	TimeSeries  []byte // @timeseries: names
}

// extension is one of the lists: its flag, and its key in the metadata of a document and in that of a revision.
type extension struct {
	flag       Flags
	key        string
	inRevision string
}

// extensions are the lists in the order in which they are stored and printed.
var extensions = [...]extension{
	{HasAttachments, `"@attachments":`, `"@attachments":`},
	{HasCounters, `"@counters":`, `"@counters-snapshot":`},
	{HasTimeSeries, `"@timeseries":`, `"@timeseries-snapshot":`},
}

// HasExtensions are the flags that a list goes with.
const HasExtensions = HasAttachments | HasCounters | HasTimeSeries

func (e *Extensions) lists() [len(extensions)]*[]byte {
	return [...]*[]byte{&e.Attachments, &e.Counters, &e.TimeSeries}
}

// Flags are those of the lists that are there.
func (e *Extensions) Flags() Flags {
	var f Flags
	for i, list := range e.lists() {
		if *list != nil {
			f |= extensions[i].flag
		}
	}
	return f
}

// AppendFlags appends the field of a row with the flags and, for each that says so, its list. Flags that speak of lists are
// taken from e, whatever f says.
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

// DecodeFlags reads what AppendFlags and WithOrigin wrote. It is false when the field is anything else.
func DecodeFlags(field []byte) (f Flags, e Extensions, ok bool) {
	if len(field) < flagsBytes {
		return 0, Extensions{}, false
	}
	f = Flags(binary.BigEndian.Uint32(field)) &^ own
	rest := field[flagsBytes:]
	if f&HasExtensions != 0 {
		if rest, ok = e.decode(f, rest); !ok {
			return f, e, false
		}
	}
	if Is(field, HasOrigin) {
		return f, e, isOrigin(rest)
	}
	return f, e, len(rest) == 0
}

// Is tells whether the field has one of the flags, which may be the store's own.
func Is(field []byte, flags Flags) bool {
	return len(field) >= flagsBytes && Flags(binary.BigEndian.Uint32(field))&flags != 0
}

// decode reads the lists that f announces from rest, and returns the bytes after them.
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

// append appends the lists as members of the metadata of a document with these flags, each with a comma behind.
func (e *Extensions) append(dst []byte, f Flags) []byte {
	for i, list := range e.lists() {
		if *list != nil {
			key := extensions[i].key
			if f&Revision != 0 {
				key = extensions[i].inRevision
			}
			dst = append(dst, key...)
			dst = append(append(dst, *list...), ',')
		}
	}
	return dst
}
