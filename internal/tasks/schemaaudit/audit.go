package schemaaudit

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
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
	Documents      []InvalidDocument // the first of Errors, as data
	LastEtag       int64
}

// An InvalidDocument lists the violations of one document.
type InvalidDocument struct {
	ID                string `json:"Id"`
	Violations        []validation.Violation
	HasMoreViolations bool
}

type audit struct {
	Options
	db      *database.DB
	account *memory.Account
	result  Result

	errorBytes, documentBytes int64 // the sizes of result.Errors and result.Documents
}

// Run checks documents in the order of their etags, and reports its counts after each snapshot. A
// document that changes during the audit may be checked twice.
func Run(ctx context.Context, db *database.DB, o Options, report func(Result)) (Result, error) {
	a := audit{Options: o, db: db, account: memory.FromContext(ctx)}
	a.result = Result{Errors: map[string]string{}, Documents: []InvalidDocument{}, LastEtag: max(0, o.StartEtag-1)}
	err := a.account.Grow(ctx, o.Schema.SizeBytes())
	for more := true; more && err == nil; {
		report(Result{ValidatedCount: a.result.ValidatedCount, ErrorCount: a.result.ErrorCount, LastEtag: a.result.LastEtag})
		err = db.ViewContext(ctx, func(tx *storage.ReadTx) (err error) {
			more, err = a.checkSnapshot(ctx, tx)
			return err
		})
		if busy, ok := errors.AsType[*memory.BusyError](err); ok {
			more, err = true, a.waitForMemory(ctx, busy.NeededBytes)
		}
	}
	return a.result, err
}

// waitForMemory waits until the account could have the given size. Meanwhile, it leaves the audit's
// memory uncounted, so that older work can finish.
func (a *audit) waitForMemory(ctx context.Context, neededBytes int64) error {
	heldBytes := a.Schema.SizeBytes() + a.errorBytes + a.documentBytes
	a.account.Shrink(heldBytes)
	if err := a.account.Grow(ctx, neededBytes); err != nil {
		return err
	}
	a.account.Shrink(neededBytes - heldBytes)
	return nil
}

func (a *audit) checkSnapshot(ctx context.Context, tx *storage.ReadTx) (more bool, _ error) {
	readBytes := 0
	for doc, err := range a.db.Store().InCollection(tx, a.Collection, a.result.LastEtag) {
		if err != nil || a.result.ValidatedCount == a.DocumentsMax {
			return false, err
		}
		if err := a.checkDocument(ctx, &doc); err != nil {
			return false, err
		}
		a.result.ValidatedCount++
		a.result.LastEtag = doc.Etag
		if readBytes += len(doc.Data); readBytes > snapshotBytesMax {
			return true, nil
		}
	}
	return false, ctx.Err()
}

func (a *audit) checkDocument(ctx context.Context, doc *docstore.Document) error {
	verdict, err := a.Schema.Check(ctx, doc.Data)
	if err != nil || verdict.IsValid() {
		return err
	}
	if len(a.result.Errors) < a.ErrorsMax && a.errorBytes < errorBytesMax {
		if err := a.describe(ctx, doc.ID, verdict); err != nil {
			return err
		}
	}
	a.result.ErrorCount++
	return nil
}

func (a *audit) describe(ctx context.Context, id string, verdict *validation.Verdict) error {
	text := verdict.String()
	var documentBytes int64
	if verdict.LimitErr != nil {
		text = "The document: " + verdict.LimitErr.Error()
	} else if a.documentBytes < documentBytesMax {
		documentBytes = int64(len(id)) + verdict.SizeBytes()
	}
	errorBytes := int64(len(id) + len(text))
	if err := a.account.Grow(ctx, errorBytes+documentBytes); err != nil {
		return err
	}
	a.errorBytes += errorBytes
	a.documentBytes += documentBytes
	a.result.Errors[id] = text
	if documentBytes > 0 {
		a.result.Documents = append(a.result.Documents, InvalidDocument{id, verdict.Violations, verdict.HasMore})
	}
	return nil
}
