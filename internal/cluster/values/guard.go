package values

import (
	"bytes"
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// restoredGuardSuffix ends the value of a guard that RestoreGuards has written.
const restoredGuardSuffix = `,"@metadata":{"Restored":true}}`

// MissingGuard names a document that needs an atomic guard (see GuardPrefix) although no
// transaction in this cluster's log wrote it, for example because the document was restored from a
// backup or imported.
type MissingGuard struct {
	ID string
	// Index is the CompareExchange.Index of the outdated guard to replace, or 0 if the document has
	// no guard.
	Index uint64
}

// IsRestoredGuard reports whether x was written by RestoreGuards and not updated by a transaction
// since. A transaction uses its log index both as the index of a guard and in the change vector of
// the guarded document. A restored guard has a log entry of its own, so its index is not in the
// document's change vector.
func (x *CompareExchange) IsRestoredGuard() bool {
	return IsGuardKey(x.Key) && bytes.HasSuffix(bytes.TrimSpace(x.Value), []byte(restoredGuardSuffix))
}

// RestoreGuards writes guards for documents of a database. A guard that another writer has created
// or updated in the meantime is left unchanged, so the call can be repeated.
//
// Each guard is an ordinary PutCompareExchange, which nodes of every cluster version understand. Up
// to guardProposalsMax calls of propose run concurrently, so that they share writes of the log.
func RestoreGuards(
	ctx context.Context, database string, guards []MissingGuard, propose func(context.Context, state.Command) error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	workers := min(len(guards), guardProposalsMax)
	var wg sync.WaitGroup
	for worker := range workers {
		wg.Go(func() {
			for i := worker; i < len(guards) && ctx.Err() == nil; i += workers {
				cmd := guards[i].command(database)
				if cmd.check() != nil {
					// The ID does not make a valid guard key. No cluster-wide transaction can write
					// such a document, so it needs no guard.
					continue
				}
				if err := propose(ctx, cmd); err != nil {
					cancel(err)
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// command returns the command that writes the guard. Its value is guardValue with metadata added,
// by which IsRestoredGuard recognizes it.
func (g MissingGuard) command(database string) PutCompareExchange {
	value := append(bytes.TrimSuffix(guardValue(g.ID), []byte("}")), restoredGuardSuffix...)
	return PutCompareExchange{Name: database, Key: GuardKey(g.ID), Index: g.Index, Value: value}
}
