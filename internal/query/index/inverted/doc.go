// Package inverted is an inverted index on B+trees: it stores the entries of one index and finds
// them by the values of their fields.
//
// Start at Writer.Put (writer.go) and Writer.Flush (flush.go) for the write path, and at
// Reader.Search (result.go) for the read path. A Writer buffers the entries of a batch of documents
// in one byte slice, its arena, outside any transaction. It then updates the trees of one write
// transaction in key order. A Reader searches one snapshot. Each search has a budget, counted in
// scanned terms, and fails when that is spent (searcher.go).
//
// Each index entry is stored as a row with a 32-bit number, which corresponds to a Lucene document
// and its doc ID. One database document can have several rows. Each value of a field is encoded as
// a term (term.go), and each term has a posting list of the rows that contain it, which is stored
// in blocks (block.go). Meta terms have posting lists for facts about a whole field, such as which
// rows have it (format.go). Each row also has a record (record.go) with all of its terms. This
// forward index lets an update remove exactly the old postings, and provides the values for
// sorting. docs/reference/query-semantics.md defines how values compare and sort.
//
// The first byte of a term is its marker, which gives the kind of its value (format.go). The text
// of a term is its string, or its number written in decimal. A long term has more than termBytesMax
// bytes; the keys of the terms tree hold only its beginning and a hash. In a full-text field, an
// analyzer splits each value into words, and each word is a term.
//
// A match is a row that satisfies a query, and a hit is a match as it is returned to the caller.
// The score of a match is the sum over the clauses of the query: its search words and its other
// conditions (score.go). A boost is a factor on scores, which a row, one field of a row, or a part
// of the query can have.
//
// A search either builds the set of all matches and sorts as much of it as the caller takes, or walks through
// the rows in order and tests each until the page is full (page_search.go). For frequent kinds of searches, a
// Tuner (tuner.go) adds compounds (compound.go), which shorten the walk and count its matches, and columns in
// memory (column_cache.go), which make ranges and sorting cheap.
//
// Package vector stores and searches the vectors of rows; see vector_field.go and nearest.go.
//
// During a bulk build (bulk_build.go), Flush writes the terms to sorted runs instead of their tree.
// A Transition (transition.go) spreads a large document over several transactions.
//
// The package knows nothing about stored documents, index definitions or RQL. Its only lock is
// Tuner.mu, and it starts no goroutines.
package inverted
