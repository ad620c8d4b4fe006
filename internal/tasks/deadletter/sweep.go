package deadletter

import (
	"context"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Sweep removes the entries of the tasks that deleted names, and returns how many there were. It costs one lookup for each other task that has entries.
//
// An entry may arrive by replication before this node has heard of its task. So deleted must say no to an ID beyond the last log entry that it knows.
func Sweep(ctx context.Context, db *database.DB, deleted func(task uint64) bool) (count int, err error) {
	for after := ""; ; {
		id, err := firstAfter(db, after)
		if err != nil || id == "" {
			return count, err
		}
		number, _, _ := strings.Cut(id[min(len(idPrefix), len(id)):], "/")
		task, err := strconv.ParseUint(number, 10, 64)
		if after = id; err != nil || !strings.HasPrefix(id, taskPrefix(task)) {
			continue // somebody's own document
		}
		after = max(id, taskPrefix(task)+"g") // behind all hashes
		if deleted(task) {
			n, err := List{DB: db, Task: task}.Clear(ctx)
			if count += n; err != nil {
				return count, err
			}
		}
	}
}

func firstAfter(db *database.DB, after string) (id string, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: idPrefix, StartAfter: after, Limit: 1}) {
			id = string(docstore.Folded(d.ID))
			return err
		}
		return nil
	})
	return id, err
}

// Clear removes all entries of the list, in either state, and returns how many there were. It works on a full disk.
func (l List) Clear(ctx context.Context) (count int, err error) {
	for after := ""; ; {
		var batch database.Batch
		err := l.DB.View(func(tx *storage.ReadTx) error {
			for d, err := range l.DB.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: l.prefix(), StartAfter: after}) {
				if err != nil || len(batch.Commands) == writesMax {
					return err
				}
				if after = d.ID; strings.EqualFold(d.Collection, Collection) {
					batch.Commands = append(batch.Commands, &database.Delete{ID: d.ID})
				}
			}
			return nil
		})
		if err != nil || len(batch.Commands) == 0 {
			return count, err
		}
		if err := l.DB.Do(ctx, &batch); err != nil {
			return count, err
		}
		count += len(batch.Commands)
	}
}
