// Package doublewrite protects encrypted pages against torn writes, like InnoDB's doublewrite
// buffer.
//
// A journal record may hold only the differences between two versions of a page. A torn encrypted
// page is unreadable, so recovery would have no base to apply them to. A flush therefore makes a
// copy of such a page, its image, durable before it overwrites the page in the data file. The image
// is kept until the data file has been synced. Images are written in batches, each with one write
// and one sync, to one of two image files. docs/internals/format/images.md has the layout.
//
// Start at Open. A flush calls Store.Begin and then Store.Write for each batch; recovery calls
// Store.Read and then Store.FinishRecovery. The package treats pages as opaque bytes, takes no
// locks and starts no goroutines: the caller serializes all calls.
package doublewrite
