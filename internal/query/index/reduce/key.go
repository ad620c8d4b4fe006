package reduce

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Markers for values that only group keys can have, in addition to the markers in package sortkey.
const (
	arrayMark  = 0x50 // followed by the item count in 4 bytes, and the items
	objectMark = 0x60 // followed by the JSON text as a string
)

// keyBytesMax is the length of the longest group key that keysTree stores whole. A longer key is
// stored as a prefix and a collision-resistant hash. Keys are not simply all hashed, so that
// similar keys stay next to each other in keysTree. A B+tree would accept keys four times as long,
// but fewer would fit in a page.
const keyBytesMax = 480

// AppendCanonicalKey is like AppendKey, but gives all spellings of a temporal string one encoding.
func AppendCanonicalKey(dst []byte, v jsondoc.Value) []byte {
	switch v.Kind() {
	case jsondoc.String:
		var text, buf [64]byte
		if canonical, ok := scalar.AppendCanonical(buf[:0], v.Bytes(text[:0])); ok {
			return sortkey.AppendString(sortkey.AppendKind(dst, sortkey.String), canonical)
		}
	case jsondoc.Array:
		dst = appendArrayHeader(dst, v.Len())
		for item := range v.Items() {
			dst = AppendCanonicalKey(dst, item)
		}
		return dst
	default:
	}
	return AppendKey(dst, v)
}

// AppendKey appends v as one component of a group key. Values that belong to the same group of an
// index have the same encoding. Strings are compared as they are written, and numbers by value.
func AppendKey(dst []byte, v jsondoc.Value) []byte {
	switch v.Kind() {
	case jsondoc.Bool:
		b, _ := v.Bool()
		return sortkey.AppendBool(dst, b)
	case jsondoc.Number:
		var text [numeric.TextBytes]byte
		n := numeric.Parse(v.Raw())
		return sortkey.AppendString(sortkey.AppendKind(dst, sortkey.Number), n.Append(text[:0]))
	case jsondoc.String:
		dst = sortkey.AppendKind(dst, sortkey.String)
		if raw := v.Raw(); bytes.IndexByte(raw, '\\') < 0 { // Without escapes, it has no control characters.
			return sortkey.AppendString(append(dst, raw[1:len(raw)-1]...), "")
		}
		var buf [64]byte
		return sortkey.AppendString(dst, v.Bytes(buf[:0]))
	case jsondoc.Array:
		dst = appendArrayHeader(dst, v.Len())
		for item := range v.Items() {
			dst = AppendKey(dst, item)
		}
		return dst
	case jsondoc.Object:
		return sortkey.AppendString(append(dst, objectMark), v.Raw())
	case jsondoc.Null:
	}
	return sortkey.AppendNull(dst)
}

// appendArrayHeader appends the header of an array with n items.
func appendArrayHeader(dst []byte, n int) []byte {
	return binary.BigEndian.AppendUint32(append(dst, arrayMark), uint32(n))
}

// AppendKeyText appends the first component of key as JSON, and returns the rest of the key.
func AppendKeyText(dst, key []byte) (text, rest []byte, err error) {
	if len(key) > 0 && key[0] == arrayMark {
		return appendArrayText(dst, key[1:])
	}
	if len(key) > 0 && key[0] == objectMark {
		return sortkey.DecodeString(dst, key[1:])
	}
	kind, rest, err := sortkey.DecodeKind(key)
	if err != nil {
		return dst, nil, err
	}
	switch kind {
	case sortkey.False:
		return append(dst, "false"...), rest, nil
	case sortkey.True:
		return append(dst, "true"...), rest, nil
	case sortkey.Number:
		return sortkey.DecodeString(dst, rest)
	case sortkey.String:
		s, rest, err := sortkey.DecodeString(nil, rest)
		return jsondoc.AppendString(dst, string(s)), rest, err
	case sortkey.Null:
	}
	return append(dst, "null"...), rest, nil
}

func appendArrayText(dst, key []byte) (text, rest []byte, err error) {
	if len(key) < 4 {
		return dst, nil, &CorruptError{Tree: keysTree, Reason: "an array's length is missing"}
	}
	n, rest := binary.BigEndian.Uint32(key), key[4:]
	dst = append(dst, '[')
	for i := range n {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, rest, err = AppendKeyText(dst, rest); err != nil {
			return dst, nil, err
		}
	}
	return append(dst, ']'), rest, nil
}

// toStoredKey returns the form in which keysTree stores a group key: the key itself, or a prefix
// and a hash, which it appends to buf[:0]. A hashed key has keyBytesMax+1 bytes, so it cannot equal
// a key that is stored whole.
func toStoredKey(buf, key []byte) []byte {
	if len(key) <= keyBytesMax {
		return key
	}
	hash := sha256.Sum256(key)
	return append(append(buf[:0], key[:keyBytesMax-len(hash)+1]...), hash[:]...)
}
