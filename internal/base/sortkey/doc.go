// Package sortkey encodes values as byte strings that sort in the same order as the values, so that
// B-trees that compare only bytes keep them in order.
//
// Start at [AppendString] (string.go) and [AppendFloat64] (number.go). The matching Decode
// functions also return the remaining bytes, so encodings can be concatenated into composite keys.
// A composite key sorts by its first part, then by its second, and so on, because no encoding is a
// prefix of another encoding of the same kind. If the kind of a part varies from key to key, put a
// [Kind] marker before it (kind.go). Null sorts first, followed by false, true, numbers and
// strings.
//
// The package has no state. Its encodings are part of the on-disk format of indexes, so never
// change an encoding; add a new one instead.
package sortkey
