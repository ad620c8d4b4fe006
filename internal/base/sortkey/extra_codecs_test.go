package sortkey

import (
	"encoding/binary"
)

// DecodeBool decodes the output of AppendBool at the start of src. Any error is a *CorruptError.
//
// Like all functions in this file, it exists only in tests, which use them to build and decode
// composite keys.
func DecodeBool(src []byte) (b bool, rest []byte, err error) {
	k, rest, err := DecodeKind(src)
	if err != nil {
		return false, src, err
	}
	if k != False && k != True {
		return false, src, &CorruptError{What: "bool", Msg: "the marker of another kind"}
	}
	return k == True, rest, nil
}

// DecodeNull decodes the output of AppendNull at the start of src. Any error is a *CorruptError.
func DecodeNull(src []byte) (rest []byte, err error) {
	k, rest, err := DecodeKind(src)
	if err != nil {
		return src, err
	}
	if k != Null {
		return src, &CorruptError{What: "null", Msg: "the marker of another kind"}
	}
	return rest, nil
}

// AppendUint64 appends x in eight bytes.
func AppendUint64(dst []byte, x uint64) []byte { return binary.BigEndian.AppendUint64(dst, x) }

// DecodeUint64 decodes the output of AppendUint64 at the start of src. Any error is a
// *CorruptError.
func DecodeUint64(src []byte) (x uint64, rest []byte, err error) { return decode64("uint64", src) }

// AppendInt64 appends x in eight bytes, with its sign bit flipped so that negative numbers sort
// first.
func AppendInt64(dst []byte, x int64) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(x)^signBit)
}

// DecodeInt64 decodes the output of AppendInt64 at the start of src. Any error is a *CorruptError.
func DecodeInt64(src []byte) (x int64, rest []byte, err error) {
	u, rest, err := decode64("int64", src)
	if err != nil {
		return 0, src, err
	}
	return int64(u ^ signBit), rest, nil
}
