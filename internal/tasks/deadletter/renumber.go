package deadletter

import (
	"bytes"
	"context"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Renumber reassigns the bookkeeping documents of tasks in a restored database to the recreated
// tasks. These documents are the entries, and the records that queue sinks keep of their messages;
// their IDs contain the ID of their task. tasks maps old task IDs to new ones. Renumber removes the
// bookkeeping documents of any task that is not in the map. If a new task ID is also an old one, it
// first moves all documents to temporary task IDs.
//
// No task may run during the call. The call must not be repeated, because a second call would take
// the new IDs for old ones, and remove or move their documents.
func Renumber(ctx context.Context, db *database.DB, tasks map[uint64]uint64) error {
	if _, err := Sweep(ctx, db, func(task uint64) bool { return tasks[task] == 0 }); err != nil {
		return err
	}
	// Task IDs are Raft log indexes, which never get this large, so temporary IDs cannot collide
	// with them.
	const tempBase = 1 << 62
	toTemp, fromTemp, collides := map[uint64]uint64{}, map[uint64]uint64{}, false
	for old, newID := range tasks {
		toTemp[old], fromTemp[tempBase+newID] = tempBase+newID, newID
		collides = collides || tasks[newID] != 0
	}
	if !collides {
		return moveDocuments(ctx, db, tasks)
	}
	if err := moveDocuments(ctx, db, toTemp); err != nil {
		return err
	}
	return moveDocuments(ctx, db, fromTemp)
}

// moveDocuments moves the bookkeeping documents of tasks from old task IDs to new ones, preserving
// the order of their etags. No new task ID may also be an old one.
func moveDocuments(ctx context.Context, db *database.DB, tasks map[uint64]uint64) error {
	for _, collection := range taskCollections {
		if err := moveCollection(ctx, db, collection, tasks); err != nil {
			return err
		}
	}
	return nil
}

func moveCollection(ctx context.Context, db *database.DB, collection string, tasks map[uint64]uint64) error {
	for after := int64(0); ; {
		var batch database.Batch
		err := db.View(func(tx *storage.ReadTx) error {
			for d, err := range db.Store().InCollection(tx, collection, after) {
				if err != nil || len(batch.Commands) >= writesMax {
					return err
				}
				after = d.Etag
				number, rest, _ := strings.Cut(strings.TrimPrefix(string(docstore.FoldCase(d.ID)), collection+"/"), "/")
				if old, err := strconv.ParseUint(number, 10, 64); err == nil && tasks[old] != 0 {
					put := docstore.Put{
						ID: collectionTaskPrefix(collection, tasks[old]) + rest, Data: bytes.Clone(d.Data), Separator: docstore.NoSeparator,
					}
					batch.Commands = append(batch.Commands, &database.Delete{ID: d.ID}, &database.Put{In: put})
				}
			}
			return nil
		})
		if err != nil || len(batch.Commands) == 0 {
			return err
		}
		if err := db.Do(ctx, &batch); err != nil {
			return err
		}
	}
}
