// Package zdict compresses individual values with zstd, using dictionaries trained on similar
// values. The result is the value's stored form: a short header, followed by the compressed bytes.
// If compression does not pay, the stored form is plain, which means that it holds the value
// unchanged.
//
// Start at Encoder.Append (encoder.go) and Decoder.Append (decoder.go). The stored formats are
// described in format.go, and training is in train.go. Copies (copies.go) is the file format that
// backs up the dictionaries next to an environment, and Set (set.go) reads values with the
// dictionaries from such a file. EncodeFast (fast.go) needs no dictionary, and divides long values
// into segments that can be reused after a change (segment.go), and read or overwritten one at a
// time (segmented.go).
//
// The package is pure: it uses no files, clock, randomness or trees, and starts no goroutines of
// its own. It can therefore be used both by package compression, which decides which dictionary
// compresses which value, and by tools that salvage a corrupt environment.
package zdict
