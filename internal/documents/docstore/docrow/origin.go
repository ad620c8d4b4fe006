package docrow

import "encoding/binary"

// Origin identifies the user's write that a version of a document derives from. Only a version
// that is not such a write itself has one: for example, the version that lists a new counter, or
// the tombstone of an expired document. The zero value means that the version is its own origin.
type Origin struct {
	// Vector is the change vector of the user's write.
	Vector string
	// Ticks takes the place of the version's time when concurrent versions are compared, of which
	// the later one wins. It is the time of the user's write, in units of 100 ns (see TimeToTicks).
	// If the server changed or deleted the body, a few ticks are added, so that the result wins
	// over the version that it replaced.
	Ticks int64
	// Tentative marks a delete by the server. The document's attachments, counters and time series
	// are hidden but still stored, because a concurrent version may yet win.
	Tentative bool
}

// An encoded origin consists of an options byte (originTentative or 0), Ticks (8 bytes) and the
// text of Vector.
const (
	originTentative = 1
	offOriginTicks  = 1
	offOriginVector = 9
)

// IsZero reports whether the version has no separate origin.
func (o Origin) IsZero() bool { return o.Vector == "" }

// AppendOrigin appends the encoding of o. The zero Origin has no bytes.
func AppendOrigin(dst []byte, o Origin) []byte {
	if o.IsZero() {
		return dst
	}
	var options byte
	if o.Tentative {
		options = originTentative
	}
	dst = binary.BigEndian.AppendUint64(append(dst, options), uint64(o.Ticks))
	return append(dst, o.Vector...)
}

// DecodeOrigin decodes an origin that occupies all of src, and reports whether src is valid. An
// empty src is the zero Origin. DecodeOrigin does not parse the change vector.
func DecodeOrigin(src []byte) (Origin, bool) {
	if !isOrigin(src) {
		return Origin{}, len(src) == 0
	}
	return Origin{
		Vector:    string(src[offOriginVector:]),
		Ticks:     int64(binary.BigEndian.Uint64(src[offOriginTicks:])),
		Tentative: src[0] == originTentative,
	}, true
}

func isOrigin(src []byte) bool { return len(src) > offOriginVector && src[0] <= originTentative }

// WithOrigin appends o to a flags field and sets the field's HasOrigin flag in place. field must be
// exactly the output of AppendFlags, with nothing before it. A zero o changes nothing.
func WithOrigin(field []byte, o Origin) []byte {
	if o.IsZero() {
		return field
	}
	binary.BigEndian.PutUint32(field, uint32(AllFlags(field)|HasOrigin))
	return AppendOrigin(field, o)
}

// ReadOrigin returns the origin in a flags field, which must be one that DecodeFlags accepts.
func ReadOrigin(field []byte) Origin {
	if !HasAnyFlag(field, HasOrigin) {
		return Origin{}
	}
	var lists Extensions
	rest, _ := lists.decode(AllFlags(field), field[flagsBytes:])
	o, _ := DecodeOrigin(rest)
	return o
}
