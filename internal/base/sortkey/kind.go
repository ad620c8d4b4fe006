package sortkey

// A Kind is a marker that precedes a key part whose type varies. The numeric values determine the
// sort order, and have gaps for future kinds.
type Kind byte

// The markers. Null, False and True are complete parts. Number and String are followed by the
// encoded value.
const (
	Null   Kind = 0x10
	False  Kind = 0x20
	True   Kind = 0x21
	Number Kind = 0x30
	String Kind = 0x40
)

// AppendKind appends the marker k.
func AppendKind(dst []byte, k Kind) []byte { return append(dst, byte(k)) }

// DecodeKind decodes the marker at the start of src. Any error is a *CorruptError.
func DecodeKind(src []byte) (k Kind, rest []byte, err error) {
	if len(src) == 0 {
		return 0, src, truncatedError("kind")
	}
	switch k := Kind(src[0]); k {
	case Null, False, True, Number, String:
		return k, src[1:], nil
	}
	return 0, src, &CorruptError{What: "kind", Msg: "unknown marker"}
}

// AppendNull appends the marker for null, which sorts before every other marker.
func AppendNull(dst []byte) []byte { return AppendKind(dst, Null) }

// AppendBool appends b as one byte, which is both the marker and the value. False sorts before
// true.
func AppendBool(dst []byte, b bool) []byte {
	if b {
		return AppendKind(dst, True)
	}
	return AppendKind(dst, False)
}
