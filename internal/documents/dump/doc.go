// Package dump reads and writes import and export files: dumps, JSON Lines, JSON arrays, single
// documents and CSV. It also reads Excel workbooks (workbook.go), and the files of mongodump
// (bson_decoder.go, bson_archive.go) and of CouchDB's backup tools (couch_backup.go).
//
// For reading, start at Open (open.go) and Reader.Next (reader.go). For writing, start at
// Writer.Add (writer.go). docs/internals/format/dump.md specifies dumps and exported CSV.
// docs/reference/import-formats.md and csvDecoder explain how CSV from other programs is read.
//
// A file is a stream of items, each of which has a kind and a JSON object. A Reader holds one item
// at a time, so its memory use depends on the largest item, or on the first rows of a CSV file, and
// not on the length of the stream. Only a workbook is held in memory, as package xlsx describes.
// The content of the objects is up to the caller. This package
// knows only the properties that filters need (filter.go), and how attachments are split into
// chunks that fit into items (chunk.go).
//
// JSON exported by other databases is detected from its first bytes (recognize.go, envelope.go,
// postgres.go) and converted one document at a time (convert.go and package foreign). raven.go
// reads dumps written by a RavenDB server.
//
// There are two classes of errors. A bad item, such as a line that is not JSON or an object with a
// duplicate property, yields an *ItemError, and reading can continue after it. Up to
// ReadOptions.BadMax of these errors are collected instead of returned. Any other error (a
// *SyntaxError between items, a *TruncatedError, a *CompressionError) ends the stream, but the
// items before it are valid. A writer's first error is sticky: all later writes return it again.
//
// The comments use these terms:
//   - A member is a name and its value in a JSON object (RFC 8259). A dump is one object with a
//     member for each kind of item.
//   - The window (window.go) is the buffer through which a decoder reads the uncompressed text. A
//     decoder can look ahead in it before it consumes the bytes.
//   - A mark (Mark) is the position after an item, at which another Reader of the file can resume.
//   - The origin (Origin) is the database product that wrote the file. A key is a document's
//     primary key in that database, from which its ID is derived.
//   - The sample of a CSV file is its first csvSampleBytes, from which the column types are
//     inferred. The kind of a cell (cell.Kinds) is what its text looks like, and is unrelated to
//     the kind of an item. A misfit is a cell after the sample that does not fit the inferred type.
//   - An exact file is a CSV file whose first columns are @id and @collection, as in Rookery's
//     export of all columns. Each of its cells has its own type, so no column type is inferred
//     (csv_exact.go).
//
// Apart from ReadOptions.Memory, which may wait, and keeps large input in temporary files,
// the package opens no files, reads no clock and takes no locks. Its only goroutines are the
// short-lived ones that compress one block each (block_compressor.go). Readers and Writers are not
// safe for concurrent use.
package dump
