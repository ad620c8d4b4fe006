package deadletter

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Selection selects entries to retry or discard.
type Selection struct {
	IDs []string // selects the entries of these documents, in either state; IDs without an entry are skipped
	All bool     // selects all dead letters instead, but not the entries that wait for a retry
}

// Retry makes the selected entries due at the given time, and returns their count. A dead letter
// starts over with no failed tries. After an error, some entries may have been changed.
func (l List) Retry(ctx context.Context, s Selection, now time.Time) (int, error) {
	return l.updateSelected(ctx, s, func(tx *storage.WriteTx, store *bundle.Store, e *Entry) error {
		if e.Dead {
			e.Dead, e.Tries = false, 0
		}
		e.NextTry = now
		return putEntry(tx, store, l.Task, e)
	})
}

// Discard removes the selected entries, and returns their count. The documents remain, and are
// delivered when they next change. After an error, some entries may have been removed.
func (l List) Discard(ctx context.Context, s Selection) (int, error) {
	return l.updateSelected(ctx, s, func(tx *storage.WriteTx, store *bundle.Store, e *Entry) error {
		return deleteEntry(tx, store, l.Task, e.Key())
	})
}

type entryFunc func(tx *storage.WriteTx, store *bundle.Store, e *Entry) error

// updateSelected calls update for the selected entries. It selects them in one snapshot, so that it
// terminates even if retried entries fail again in the meantime.
func (l List) updateSelected(ctx context.Context, s Selection, update entryFunc) (count int, err error) {
	var ids []string
	err = l.DB.View(func(tx *storage.ReadTx) (err error) {
		ids, err = l.selectedIDs(tx, s)
		return err
	})
	if err != nil {
		return 0, err
	}
	for chunk := range slices.Chunk(ids, writesMax) {
		cmd := updateCommand{task: l.Task, ids: chunk, onlyDead: s.All, update: update}
		if err := l.DB.Do(ctx, &cmd); err != nil {
			return count, err
		}
		count += cmd.count
	}
	return count, nil
}

// selectedIDs returns the IDs under which the selected entries are stored, without duplicates.
func (l List) selectedIDs(tx storage.Tx, s Selection) (ids []string, err error) {
	prefixes := []string{l.prefix()}
	if !s.All {
		scriptIDPrefixes, err := l.scriptPrefixes(tx)
		if err != nil {
			return nil, err
		}
		prefixes = nil
		for _, scriptIDPrefix := range scriptIDPrefixes {
			for _, id := range s.IDs {
				// the prefix also matches the entries for the document's revisions
				prefixes = append(prefixes, scriptIDPrefix+hexHash(docstore.FoldCase(id)))
			}
		}
		slices.Sort(prefixes)
	}
	for _, prefix := range slices.Compact(prefixes) {
		for d, err := range l.DB.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix}) {
			if err != nil {
				return nil, err
			}
			if !s.All || peekState(&d) == Dead {
				ids = append(ids, d.ID)
			}
		}
	}
	return ids, nil
}

// scriptPrefixes returns the list's own prefix. If the list is not restricted to one script, it
// also returns the prefix of each script that has entries. It takes one lookup per script, and
// stops at the first entry that belongs to no script.
func (l List) scriptPrefixes(tx storage.Tx) ([]string, error) {
	prefixes := []string{l.prefix()}
	end := len(taskPrefix(l.Task)) + scriptHashDigits
	for after, found := "", l.Script == ""; found; {
		found = false
		for d, err := range l.DB.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: l.prefix(), StartAfter: after, Limit: 1}) {
			if err != nil {
				return nil, err
			}
			if id := string(docstore.FoldCase(d.ID)); len(id) > end && id[end] == '-' {
				// Skip the other entries of this script: their IDs continue with a hex hash, and
				// "g" sorts after all of those.
				prefixes, after, found = append(prefixes, id[:end+1]), max(id, id[:end+1]+"g"), true
			}
		}
	}
	return prefixes, nil
}

// updateCommand is the command that applies a function to the current version of each entry. ids
// are the IDs under which the entries are stored. If onlyDead is set, it skips an entry that is no
// longer a dead letter, as after a concurrent retry.
type updateCommand struct {
	task     uint64
	ids      []string
	onlyDead bool
	update   entryFunc
	count    int
}

// Run calls c.update for each entry that still exists and matches, and counts these entries.
func (c *updateCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.count = 0 // a command may be run again
	for _, id := range c.ids {
		d, ok, err := store.Get(tx, id)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		e, ok := decode(c.task, &d)
		if !ok || c.onlyDead && !e.Dead {
			continue
		}
		if err := c.update(tx, store, &e); err != nil {
			return err
		}
		c.count++
	}
	return nil
}

// SizeBytes estimates the size of the writes.
func (c *updateCommand) SizeBytes() int { return len(c.ids) * 2 * entryOverheadBytes }

// Traits implements database.Command.
func (c *updateCommand) Traits() database.Traits { return database.Ordinary }
