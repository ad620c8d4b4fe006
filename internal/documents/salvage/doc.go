// Package salvage recovers documents from a storage environment that no longer opens.
//
// Start at Run (salvage.go), which lists the steps. Salvage reads the data file sequentially, page
// by page (scan.go), and finds rows because pages and rows are self-describing. It never follows a
// B+tree: neither this package nor its dependencies import the code for trees, and a test enforces
// that. The valid journal records are first replayed in memory, into an overlay over the data file
// (records.go, overlay.go).
//
// Rows are stored in sections (package section), each of which is a header page followed by data
// pages. A large row is stored in an overflow run, or run for short: consecutive pages that are
// verified together, and have the number of their first page.
//
// A page is used only if its checksum matches. The free-space bitmap and the section headers show
// which pages are in use (page_usage.go); where those are lost, pages are assumed to be in use. Of
// all versions of a document, the newest wins (version_resolver.go). Documents that were deleted,
// or that were found only in unused space, are called possibly deleted, and go to a separate file.
// All others are called live. The data is therefore scanned twice: the first pass collects all
// versions, and the second writes the winners (exporter.go). Nothing is guessed: every document
// that is written has passed its page checksum, its row checksum and jsondoc.Check.
//
// The first pass also records the locations of extension rows (row_refs.go), which are read again
// after the second pass (row_finder.go): counters and time series (extensions.go, series.go),
// revisions, and attachment contents (contents.go). For a document in conflict, all versions that
// are in use are written. Rows of unknown kinds are only counted. The output is a dump that can be
// imported (output.go, docs/internals/format/dump.md).
//
// The source files are opened read-only. Memory use is bounded (limits.go), and what does not fit
// is spilled to temporary files next to the output. Run works in the caller's goroutine, plus one
// compressing goroutine for each kind of item in each output file. All of them exit before Run
// returns.
package salvage
