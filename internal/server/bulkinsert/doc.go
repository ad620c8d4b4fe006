// Package bulkinsert splits the streamed body of a bulk insert into commands.
//
// Start at Reader.Next (reader.go). The body resembles a JSON array of objects, but is not valid
// JSON: the object for an attachment is followed by the attachment's raw bytes, commas may be
// missing, and the stream may never end. The reader therefore buffers one command at a time, and
// finds its end only by matching brackets and quotes (scanner.go). Validating and interpreting the
// command's JSON is left to the caller.
//
// The package uses no locks and starts no goroutines.
package bulkinsert
