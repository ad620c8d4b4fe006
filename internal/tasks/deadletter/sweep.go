package deadletter

import (
	"context"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// bookkeeping are the collections whose IDs begin with that of a task. What queue sinks note of their messages lives and moves as their dead letters do.
var bookkeeping = []string{Collection, docstore.QueueSinksCollection}

func prefixIn(collection string, task uint64) string {
	return collection + "/" + strconv.FormatUint(task, 10) + "/"
}

// Sweep removes the entries and other bookkeeping of the tasks that deleted names, and returns how many documents that were. It costs one lookup for each other task that has some.
//
// An entry may arrive by replication before this node has heard of its task. So deleted must say no to an ID beyond the last log entry that it knows.
func Sweep(ctx context.Context, db *database.DB, deleted func(task uint64) bool) (count int, err error) {
	for _, collection := range bookkeeping {
		n, err := sweep(ctx, db, collection, deleted)
		if count += n; err != nil {
			return count, err
		}
	}
	return count, nil
}

func sweep(ctx context.Context, db *database.DB, collection string, deleted func(task uint64) bool) (count int, err error) {
	for after := ""; ; {
		id, err := firstAfter(db, collection+"/", after)
		if err != nil || id == "" {
			return count, err
		}
		number, _, _ := strings.Cut(strings.TrimPrefix(id, collection+"/"), "/")
		task, err := strconv.ParseUint(number, 10, 64)
		prefix := prefixIn(collection, task)
		if after = id; err != nil || !strings.HasPrefix(id, prefix) {
			continue // somebody's own document
		}
		after = max(id, prefix+"g") // behind all hashes
		if deleted(task) {
			n, err := removeAll(ctx, db, collection, prefix)
			if count += n; err != nil {
				return count, err
			}
		}
	}
}

func firstAfter(db *database.DB, prefix, after string) (id string, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix, StartAfter: after, Limit: 1}) {
			id = string(docstore.Folded(d.ID))
			return err
		}
		return nil
	})
	return id, err
}

// Clear removes all entries of the list, in either state, and returns how many there were. It works on a full disk.
func (l List) Clear(ctx context.Context) (count int, err error) {
	return removeAll(ctx, l.DB, Collection, l.prefix())
}

func removeAll(ctx context.Context, db *database.DB, collection, prefix string) (count int, err error) {
	for after := ""; ; {
		var batch database.Batch
		err := db.View(func(tx *storage.ReadTx) error {
			for d, err := range db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix, StartAfter: after}) {
				if err != nil || len(batch.Commands) == writesMax {
					return err
				}
				if after = d.ID; strings.EqualFold(d.Collection, collection) {
					batch.Commands = append(batch.Commands, &database.Delete{ID: d.ID})
				}
			}
			return nil
		})
		if err != nil || len(batch.Commands) == 0 {
			return count, err
		}
		if err := db.Do(ctx, &batch); err != nil {
			return count, err
		}
		count += len(batch.Commands)
	}
}
