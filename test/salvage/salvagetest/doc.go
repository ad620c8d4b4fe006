// Package salvagetest builds databases whose full history is known, corrupts them, and reads the
// output of salvage.
//
// Start at Build (database.go), or at BuildFixture (fixture.go) for documents with revisions,
// counters, time series and attachments. CorruptPages (corrupt.go) destroys pages based on a seed,
// and ReadDump (dump.go) reads a dump. Only tests import this package. It depends on the document
// store and its trees, which internal/documents/salvage must not import.
package salvagetest
