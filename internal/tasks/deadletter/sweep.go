package deadletter

import (
	"context"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// taskCollections are the collections whose document IDs start with a task ID. The records that
// queue sinks keep of their messages are removed and renumbered together with their dead letters.
var taskCollections = []string{Collection, docpolicy.QueueSinksCollection}

func collectionTaskPrefix(collection string, task uint64) string {
	return collection + "/" + strconv.FormatUint(task, 10) + "/"
}

// Sweep removes the entries and other bookkeeping documents of the tasks for which isDeleted
// returns true, and returns the number of documents removed. It costs one lookup for each other
// task that has such documents.
//
// An entry may arrive by replication before this node knows of its task. A task's ID is the Raft
// log index of its creation, so isDeleted must return false for an ID greater than the last index
// that the node knows.
func Sweep(ctx context.Context, db *database.DB, isDeleted func(task uint64) bool) (count int, err error) {
	for _, collection := range taskCollections {
		n, err := sweepCollection(ctx, db, collection, isDeleted)
		if count += n; err != nil {
			return count, err
		}
	}
	return count, nil
}

// IsEmpty reports whether db has none of the documents that Sweep examines.
func IsEmpty(db *database.DB) (bool, error) {
	for _, collection := range taskCollections {
		if id, err := nextDocumentID(db, collection+"/", ""); err != nil || id != "" {
			return false, err
		}
	}
	return true, nil
}

func sweepCollection(ctx context.Context, db *database.DB, collection string, isDeleted func(task uint64) bool) (count int, err error) {
	for after := ""; ; {
		id, err := nextDocumentID(db, collection+"/", after)
		if err != nil || id == "" {
			return count, err
		}
		number, _, _ := strings.Cut(strings.TrimPrefix(id, collection+"/"), "/")
		task, err := strconv.ParseUint(number, 10, 64)
		prefix := collectionTaskPrefix(collection, task)
		if after = id; err != nil || !strings.HasPrefix(id, prefix) {
			continue // not the ID of a task's document, so a user wrote it
		}
		// Skip the task's other entries: their IDs continue with a hex hash, and "g" sorts after
		// all of those.
		after = max(id, prefix+"g")
		if isDeleted(task) {
			n, err := removeAll(ctx, db, collection, prefix)
			if count += n; err != nil {
				return count, err
			}
		}
	}
}

func nextDocumentID(db *database.DB, prefix, after string) (id string, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix, StartAfter: after, Limit: 1}) {
			id = string(docstore.FoldCase(d.ID))
			return err
		}
		return nil
	})
	return id, err
}

// Clear removes all entries of the list, in either state, and returns how many there were. It works
// on a full disk, because it uses only plain delete commands, which the database then still
// accepts.
func (l List) Clear(ctx context.Context) (count int, err error) {
	return removeAll(ctx, l.DB, Collection, l.prefix())
}

// removeAll deletes the documents of collection whose IDs start with prefix, in batches, and
// returns their count. It ignores other collections.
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
