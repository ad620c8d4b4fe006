// Package embeddings is the ETL destination that sends text to an embedding model, and stores the
// vectors in the source database. Package query/embedding defines their documents.
//
// Start at NewDriver. QueryCache embeds the text of queries with the same model; its mutex is the
// only lock. The package starts no goroutines.
package embeddings
