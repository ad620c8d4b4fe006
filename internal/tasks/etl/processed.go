package etl

import (
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// deleteProcessed deletes from the source database the documents that were sent to a queue that has
// DeleteProcessedDocuments set.
func (s *session) deleteProcessed(ctx context.Context, items []*item) error {
	queues := s.task.Definition.Queues
	if len(queues) == 0 {
		return nil
	}
	isDeletingQueue := func(row load.Row) bool {
		return slices.ContainsFunc(queues, func(q etldef.Queue) bool {
			return q.DeleteProcessedDocuments && strings.EqualFold(q.Name, row.Target)
		})
	}
	var sent deleteSentCommand
	for _, it := range items {
		if c := &it.change; !c.Deleted && slices.ContainsFunc(c.Rows, isDeletingQueue) {
			sent = append(sent, c)
		}
	}
	for chunk := range slices.Chunk(sent, writesMax) {
		if err := s.writeToSource(ctx, chunk); err != nil {
			return err
		}
	}
	return nil
}

// deleteSentCommand is the command that deletes sent documents. It skips documents that have
// changed since, which the feed delivers again.
type deleteSentCommand []*load.Change

// Run deletes each document that still has the change vector that was sent.
func (c deleteSentCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	for _, sent := range c {
		d, ok, err := store.Get(tx, sent.ID)
		if err == nil && ok && d.ChangeVector == sent.ChangeVector {
			_, _, err = store.Delete(tx, sent.ID, docstore.Any())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// SizeBytes estimates the size of the writes.
func (c deleteSentCommand) SizeBytes() int { return len(c) * itemOverheadBytes }

// Traits implements database.Command.
func (c deleteSentCommand) Traits() database.Traits { return database.FreesSpace }
