package database

import (
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/index"
)

// HintOptions holds the thresholds above which the use of a database deserves a performance hint.
// The zero value reports nothing.
type HintOptions struct {
	LargeDocument bundle.LargeDocumentHook
	Fanout        index.FanoutHook
	ResultsMax    int64 // see DB.IsLargeResult
}

// IsLargeResult reports whether a response with that many results deserves a performance hint.
func (db *DB) IsLargeResult(results int64) bool {
	limit := db.options.Hints.ResultsMax
	return limit > 0 && results > limit
}
