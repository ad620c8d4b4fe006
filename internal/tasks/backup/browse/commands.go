package browse

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// recoverCommand is the command that resets a document to the body, attachments and counters that
// it has in a backup.
type recoverCommand struct {
	*backupDocument
	onlyMissing bool
	contents    bundle.ContentLookup

	// keptExisting is set by Run if the live document was left alone because of onlyMissing.
	// changed is set if anything was written.
	keptExisting, changed bool
}

// Run writes the backup's version unless the live document is to be kept or is already equal. It
// saves the replaced version as a revision.
func (c *recoverCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	live, exists, err := store.Get(tx, c.ID)
	inConflict := isConflict(err)
	if err != nil && !inConflict {
		return err
	}
	if c.keptExisting, c.changed = c.onlyMissing && (exists || inConflict), false; c.keptExisting {
		return nil
	}
	ops, err := c.counterOps(tx, store)
	if err != nil {
		return err
	}
	if exists {
		if same, err := c.equals(&live); err != nil || same && len(ops) == 0 {
			return err
		}
		if err := store.EnsureRevision(tx, c.ID, true); err != nil {
			return err
		}
	}
	c.changed = true
	return c.write(tx, store)
}

func (c *recoverCommand) write(tx *storage.WriteTx, store *bundle.Store) error {
	put := docstore.Put{
		ID: c.ID, Expected: docstore.Any(), Data: c.Data, Separator: docstore.NoSeparator,
		Archive: version.ArchiveChangeTo(c.Flags), Source: version.Recovery,
	}
	missing, err := store.Restore(tx, bundle.RestoredDocument{Put: put, Attachments: c.attachments, Contents: c.contents})
	if err != nil {
		return fmt.Errorf("restore document %q: %w", c.ID, err)
	}
	if len(missing) > 0 {
		return fault.Errorf(fault.Conflict,
			"attachment %q of document %q changed during the restore; run the restore again", missing[0].Name, c.ID)
	}
	// Compute the counter operations again, because the put may have changed the counters.
	// Replacing a document of another collection deletes them, and recreating a deleted document
	// brings back any counters that outlived its deletion.
	ops, err := c.counterOps(tx, store)
	if err != nil || len(ops) == 0 {
		return err
	}
	return (&database.RestoreCounters{ID: c.ID, Ops: ops}).Run(tx, store)
}

// equals reports whether the live document has the same body and attachments as the backup's
// version.
func (c *recoverCommand) equals(live *docstore.Document) (bool, error) {
	attached, err := attachment.ParseList(live.Extensions.Attachments)
	return bytes.Equal(live.Data.Text(), c.Data.Text()) && slices.EqualFunc(attached, c.attachments, func(a, b bundle.Attachment) bool {
		return a.Name == b.Name && a.Hash == b.Hash && a.ContentType == b.ContentType
	}), err
}

// counterOps returns the operations that make the document's counters match the backup.
func (c *recoverCommand) counterOps(tx storage.Tx, store *bundle.Store) (ops []counter.Op, err error) {
	wanted := make(map[string]int64, len(c.counters))
	for _, op := range c.counters {
		wanted[string(docstore.FoldCase(op.Name))] = op.Value
	}
	for live, err := range store.Counters(tx, c.ID) {
		if err != nil {
			return nil, err
		}
		name := string(docstore.FoldCase(live.Name))
		if value, ok := wanted[name]; !ok {
			ops = append(ops, counter.Op{Kind: counter.Delete, Name: live.Name})
		} else if value == live.Total {
			delete(wanted, name)
		}
	}
	for _, op := range c.counters {
		if _, ok := wanted[string(docstore.FoldCase(op.Name))]; ok {
			ops = append(ops, op)
		}
	}
	return ops, nil
}

// SizeBytes returns the size of the document's body.
func (c *recoverCommand) SizeBytes() int { return len(c.Data) }

// Traits implements database.Command.
func (c *recoverCommand) Traits() database.Traits { return database.Ordinary }

// putEntriesCommand is the command that writes entries of a time series. It runs after the
// recoverCommand of its document.
type putEntriesCommand struct {
	document *recoverCommand
	name     string
	entries  []timeseries.Entry
}

// Run writes the entries that differ from the live series, unless the live document was kept.
func (c *putEntriesCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	if c.document.keptExisting {
		return nil
	}
	entries, err := c.differences(tx, store)
	if err != nil || len(entries) == 0 {
		return err
	}
	c.document.changed = true
	if timeseries.KindOf(c.name) != timeseries.Incremental {
		err = store.RestoreSeries(tx, version.ImportedExtension, c.document.ID, c.name, entries)
	} else {
		// Write the entries as new increments of this replica. If the series was deleted after the
		// backup, the original entries would be older than that deletion, and would be discarded.
		change := bundle.SeriesChange{ID: c.document.ID, Name: c.name, Increments: entries}
		_, err = store.ChangeSeriesAs(tx, version.ImportedExtension, change)
	}
	if err != nil {
		return fmt.Errorf("restore time series %q of document %q: %w", c.name, c.document.ID, err)
	}
	return nil
}

// differences returns the entries that are missing or different in the live series. For an
// incremental series, it returns the amounts to add.
func (c *putEntriesCommand) differences(tx storage.Tx, store *bundle.Store) (list []timeseries.Entry, err error) {
	if len(c.entries) == 0 {
		return nil, nil
	}
	live := map[timeseries.Instant]timeseries.Entry{}
	for e, err := range seriesEntries(tx, store, c.document.ID, c.name, c.entries[0].At, c.entries[len(c.entries)-1].At) {
		if err != nil {
			return nil, err
		}
		if _, wanted := slices.BinarySearchFunc(c.entries, e.At, func(w timeseries.Entry, at timeseries.Instant) int { return cmp.Compare(w.At, at) }); wanted {
			live[e.At] = e.Clone()
		}
	}
	for _, e := range c.entries {
		old, found := live[e.At]
		if found && old.Tag == e.Tag && slices.EqualFunc(old.Values, e.Values, func(a, b float64) bool { return cmp.Compare(a, b) == 0 }) {
			continue
		}
		if timeseries.KindOf(c.name) == timeseries.Incremental {
			e.Values = append(slices.Clone(e.Values), make([]float64, max(0, len(old.Values)-len(e.Values)))...)
			for i, v := range old.Values {
				e.Values[i] -= v
			}
			if found && !slices.ContainsFunc(e.Values, func(v float64) bool { return v != 0 }) {
				continue
			}
		}
		list = append(list, e)
	}
	return list, nil
}

// SizeBytes returns the size of the equivalent database.RestoreSeries command.
func (c *putEntriesCommand) SizeBytes() int {
	return (&database.RestoreSeries{ID: c.document.ID, Name: c.name, Entries: c.entries}).SizeBytes()
}

// Traits implements database.Command.
func (c *putEntriesCommand) Traits() database.Traits { return database.Ordinary }
