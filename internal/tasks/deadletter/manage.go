package deadletter

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Selection says which entries somebody means.
type Selection struct {
	IDs []string // of documents: their entries in either state. One without an entry is passed over
	All bool     // all dead letters instead. Entries that wait for a retry are not among them
}

// Retry makes entries due at now, and returns how many there were. A dead letter begins again with no failed tries. After an error some may be done.
func (l List) Retry(ctx context.Context, s Selection, now time.Time) (int, error) {
	return l.change(ctx, s, func(tx *storage.WriteTx, store *bundle.Store, e *Entry) error {
		if e.Dead {
			e.Dead, e.Tries = false, 0
		}
		e.NextTry = now
		return put(tx, store, l.Task, e)
	})
}

// Discard removes entries, and returns how many there were. The documents stay, and are delivered when they change again. After an error some may be done.
func (l List) Discard(ctx context.Context, s Selection) (int, error) {
	return l.change(ctx, s, func(tx *storage.WriteTx, store *bundle.Store, e *Entry) error {
		_, _, err := store.Delete(tx, storedID(l.Task, e.Key()), docstore.Any())
		return err
	})
}

type act func(tx *storage.WriteTx, store *bundle.Store, e *Entry) error

// change chooses entries in a snapshot, so that it ends although retried ones fail again meanwhile.
func (l List) change(ctx context.Context, s Selection, do act) (count int, err error) {
	var ids []string
	err = l.DB.View(func(tx *storage.ReadTx) (err error) {
		ids, err = l.selected(tx, s)
		return err
	})
	if err != nil {
		return 0, err
	}
	for some := range slices.Chunk(ids, writesMax) {
		cmd := change{task: l.Task, ids: some, onlyDead: s.All, do: do}
		if err := l.DB.Do(ctx, &cmd); err != nil {
			return count, err
		}
		count += cmd.count
	}
	return count, nil
}

// selected returns the IDs under which the entries are stored, each once.
func (l List) selected(tx storage.Tx, s Selection) (ids []string, err error) {
	prefixes := []string{l.prefix()}
	if !s.All {
		scripts, err := l.scriptPrefixes(tx)
		if err != nil {
			return nil, err
		}
		prefixes = nil
		for _, script := range scripts {
			for _, id := range s.IDs {
				prefixes = append(prefixes, script+hash(docstore.Folded(id))) // also of the entries about its revisions
			}
		}
		slices.Sort(prefixes)
	}
	for _, prefix := range slices.Compact(prefixes) {
		for d, err := range l.DB.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix}) {
			if err != nil {
				return nil, err
			}
			if !s.All || stateOf(&d) == Dead {
				ids = append(ids, d.ID)
			}
		}
	}
	return ids, nil
}

// scriptPrefixes returns the list's own prefix, and those of the scripts that have entries in it, at one lookup for each.
func (l List) scriptPrefixes(tx storage.Tx) ([]string, error) {
	prefixes := []string{l.prefix()}
	end := len(taskPrefix(l.Task)) + scriptHashBytes
	for after, found := "", l.Script == ""; found; {
		found = false
		for d, err := range l.DB.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: l.prefix(), StartAfter: after, Limit: 1}) {
			if err != nil {
				return nil, err
			}
			if id := string(docstore.Folded(d.ID)); len(id) > end && id[end] == '-' {
				prefixes, after, found = append(prefixes, id[:end+1]), max(id, id[:end+1]+"g"), true // behind all hashes
			}
		}
	}
	return prefixes, nil
}

// change is the command that does something to entries as they are by then.
type change struct {
	task     uint64
	ids      []string
	onlyDead bool
	do       act
	count    int
}

// Run implements database.Command.
func (c *change) Run(tx *storage.WriteTx, store *bundle.Store) error {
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
		if err := c.do(tx, store, &e); err != nil {
			return err
		}
		c.count++
	}
	return nil
}

// SizeBytes implements database.Command.
func (c *change) SizeBytes() int { return len(c.ids) * 2 * entryBytes }
