// Package blob is a content-addressed, reference-counted store for byte streams of any length. The
// bytes of a complete stream are called its content.
//
// Start at Store.Finish (write.go) and Store.Open (read.go).
//
// A stream is written in chunks, in any number of transactions. Begin assigns it a stream number,
// WriteChunk stores one chunk under that number, and Finish turns the stream into a blob that is
// looked up by the hash of its content. If the content is already stored, Finish discards the new
// chunks and adds a reference to the existing blob, so a duplicate takes space only while it is
// being written.
//
// Release drops a reference. A blob without references can no longer be looked up, and its chunks
// are garbage. Clean removes garbage a few chunks at a time, so that a long stream does not cause a
// large transaction.
//
// A stream that is not a blob is unreferenced: it is either an upload in progress or garbage. An
// upload that has lost its writer, for example in a crash, is garbage too. UnreferencedStreams
// lists both kinds, and Clean removes either. The caller must therefore track which uploads are
// still active and which garbage streams are still being read with Store.Chunk, and must not clean
// those.
//
// The package knows nothing about documents, names or content types. Every method runs in the
// transaction that it is given. Any number of goroutines may read, but only one at a time may
// write. On disk there are two tables and two small trees; see docs/internals/format/blob.md.
package blob
