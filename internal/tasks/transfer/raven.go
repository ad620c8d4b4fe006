package transfer

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// prepareExtension prepares the import of counters or of time series entries.
//
// An item from RavenDB may list counters or time ranges as Deleted. A restore deletes them, because
// an earlier file of the backup may have written them. An import only adds data.
func (imp *importer) prepareExtension(item jsondoc.Value, e *entry) error {
	prepare, liveName := prepareSeries, "Entries"
	if e.kind == dump.CounterGroups {
		prepare, liveName = prepareCounters, "Counters"
	}
	if err := prepare(item, e); err != nil {
		return err
	}
	deleted, _ := item.Field("Deleted")
	live, _ := item.Field(liveName)
	hasOnlyDeletes := deleted.Len() > 0 && live.Len() == 0
	switch counters, isCounters := e.command.(*database.RestoreCounters); {
	case imp.restore != nil && deleted.Len() > 0:
		commands := deleteCommands(item, deleted)
		if !hasOnlyDeletes {
			commands = append(commands, e.command)
		}
		e.command = &database.Batch{Commands: commands}
	case hasOnlyDeletes:
		e.command = nil
		imp.batch.exclude(e.kind, "they were deleted in the source")
	case isCounters && len(imp.filter.Collections) > 0 && !namesCollection(item):
		e.command = &filteredCounters{RestoreCounters: counters, filter: imp.filter}
	}
	return nil
}

// deleteCommands returns a command for each counter name and each time range in deleted.
func deleteCommands(item, deleted jsondoc.Value) (commands []database.Command) {
	id := stringField(item, "Id")
	for v := range deleted.Items() {
		switch {
		case v.Kind() == jsondoc.String:
			cmd := &database.RestoreCounters{ID: id, Ops: []counter.Op{{Kind: counter.Delete, Name: v.Str()}}}
			commands = append(commands, &filteredCounters{RestoreCounters: cmd, filter: &dump.Filter{}})
		case v.Kind() == jsondoc.Array && v.Len() == 2:
			from, _ := v.At(0).Int64()
			to, _ := v.At(1).Int64()
			r := bundle.SeriesRange{From: timeseries.Instant(from), To: timeseries.Instant(to)}
			commands = append(commands, &database.RestoreDeletedRange{ID: id, Name: stringField(item, "Name"), Range: r})
		}
	}
	return commands
}

// filteredCounters is a database.Command that changes counters only if their document exists in a
// selected collection. RavenDB's dumps do not give the collection of counters.
type filteredCounters struct {
	*database.RestoreCounters
	filter   *dump.Filter
	excluded bool // set by Run
}

func (c *filteredCounters) Run(tx *storage.WriteTx, store *bundle.Store) error {
	d, exists, err := store.Get(tx, c.ID)
	if _, c.InConflict = errors.AsType[*docstore.InConflictError](err); c.InConflict {
		return nil
	}
	c.excluded = !exists || !c.filter.HasCollection(d.Collection)
	if err != nil || c.excluded {
		return err
	}
	return c.RestoreCounters.Run(tx, store)
}

// namesCollection reports whether a group of counters has the collection of its document.
func namesCollection(group jsondoc.Value) bool {
	_, ok := group.Field("Collection")
	return ok
}
