package schemaaudit

import (
	"context"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/storage"
)

// Options describes an audit.
type Options struct {
	Schema       *validation.Schema
	Collection   string
	StartEtag    int64 // the lowest etag to check
	DocumentsMax int64
	ErrorsMax    int
}

// Result is the progress or the outcome of an audit.
type Result struct {
	ValidatedCount int64
	ErrorCount     int64             // the number of invalid documents
	Errors         map[string]string // the violations of the first invalid documents, by ID
	LastEtag       int64

	errorBytes int
}

// Run checks documents in the order of their etags, and reports its counts after each snapshot. A
// document that changes during the audit may be checked twice.
func Run(ctx context.Context, db *database.DB, o Options, report func(Result)) (r Result, err error) {
	r = Result{Errors: map[string]string{}, LastEtag: max(0, o.StartEtag-1)}
	for more := true; more && err == nil; {
		report(Result{ValidatedCount: r.ValidatedCount, ErrorCount: r.ErrorCount, LastEtag: r.LastEtag})
		more = false
		err = db.View(func(tx *storage.ReadTx) error {
			readBytes := 0
			for doc, err := range db.Store().InCollection(tx, o.Collection, r.LastEtag) {
				if err != nil || r.ValidatedCount == o.DocumentsMax {
					return err
				}
				r.add(doc.ID, o.Schema.Check(doc.Data), o.ErrorsMax)
				r.LastEtag = doc.Etag
				if readBytes += len(doc.Data); readBytes > snapshotBytesMax || ctx.Err() != nil {
					more = true
					break
				}
			}
			return ctx.Err()
		})
	}
	return r, err
}

func (r *Result) add(id string, violations []string, errorsMax int) {
	r.ValidatedCount++
	if violations == nil {
		return
	}
	r.ErrorCount++
	if len(r.Errors) < errorsMax && r.errorBytes < errorBytesMax {
		r.Errors[id] = strings.Join(violations, "\n")
		r.errorBytes += len(r.Errors[id])
	}
}
