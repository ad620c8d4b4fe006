package database

import "github.com/rookerydb/rookery/internal/base/memory"

// commitCopies is the number of copies of a document that exist while it is committed: the row, its
// pages and the journal record.
const commitCopies = 3

// CommitBytes returns the memory that committing documents of the given total size takes, in
// addition to the documents themselves. The caller of DB.Do reserves it, because the writer must
// not wait for memory.
func CommitBytes(documentBytes int64) int64 { return commitCopies * documentBytes }

// Memory returns the memory budget of the node, which may be nil.
func (db *DB) Memory() *memory.Budget { return db.options.Memory }
