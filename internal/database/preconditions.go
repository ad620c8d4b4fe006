package database

import (
	"context"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A precondition is what a put or a delete expects of its document.
type precondition struct {
	verb, id string
	expected docstore.Expected
}

func preconditionOf(cmd Command) (_ precondition, ok bool) {
	switch cmd := cmd.(type) {
	case *Put:
		return precondition{"Put", cmd.In.ID, cmd.In.Expected}, true
	case *Delete:
		return precondition{"Delete", cmd.ID, cmd.Expected}, true
	}
	return precondition{}, false
}

// checkPreconditions finds an outdated change vector before the first write. A later failure would roll back the
// transaction that b shares with other requests. It examines only the leading puts and deletes, because other
// commands can change any document, and it leaves all other errors to the commands.
func (b *Batch) checkPreconditions(tx *storage.WriteTx, store *docstore.Store) error {
	if len(b.Commands) < 2 || !slices.ContainsFunc(b.Commands[1:], expectsVersion) {
		return nil
	}
	for i, cmd := range b.Commands {
		p, ok := preconditionOf(cmd)
		if !ok || docstore.CheckID(p.id) != nil && p.expected.IsVersion() {
			return nil
		}
		if p.expected == docstore.Any() {
			continue
		}
		err := store.CheckExpected(tx, p.verb, p.id, p.expected)
		if err == nil {
			continue
		}
		isWrittenBefore := slices.ContainsFunc(b.Commands[:i], func(earlier Command) bool {
			other, _ := preconditionOf(earlier)
			return foldID(other.id) == foldID(p.id)
		})
		if isWrittenBefore || contendedID(err) == "" {
			return nil
		}
		b.Failed = i
		return err
	}
	return nil
}

func expectsVersion(cmd Command) bool {
	p, _ := preconditionOf(cmd)
	return p.expected.IsVersion()
}

// contendedID returns the ID of the document if err means that another write has replaced the expected version,
// and otherwise "".
func contendedID(err error) string {
	if e, ok := errors.AsType[*docstore.ConflictError](err); ok && e.Expected != "" && e.Actual != "" {
		return e.ID
	}
	if e, ok := errors.AsType[*ReadSetChangedError](err); ok && len(e.Documents) > 0 {
		return e.Documents[0].ID
	}
	return ""
}

// orderRetries delays the outcome of a command that has lost a race for a document, so that its client does not
// retry at the same time as all other losers. After a success, it lets the next loser go.
func (db *DB) orderRetries(ctx context.Context, cmd Command, outcome error) {
	if outcome == nil && db.losers.HasWaiters() {
		db.releaseLosers(cmd)
	} else if id := contendedID(outcome); id != "" && cmd.SizeBytes() <= delayedCommandBytesMax {
		db.losers.Wait(ctx, foldID(id))
	}
}

func (db *DB) releaseLosers(cmd Command) {
	if p, ok := preconditionOf(cmd); ok {
		db.losers.Release(foldID(p.id))
	} else if b, ok := cmd.(*Batch); ok {
		for _, cmd := range b.Commands {
			db.releaseLosers(cmd)
		}
	}
}

func foldID(id string) string { return string(docstore.FoldCase(id)) }
