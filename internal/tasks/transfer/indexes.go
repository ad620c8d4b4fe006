package transfer

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/query/index"
)

// exportIndexes writes the definitions of static indexes. Auto-indexes are omitted, because queries
// recreate them.
func (e *exporter) exportIndexes() error {
	record, err := e.cluster.Record()
	if err != nil {
		return err
	}
	text := record.Field("Indexes")
	if len(text) == 0 {
		return nil
	}
	definitions, err := jsondoc.Parse(text)
	if err != nil {
		return err
	}
	for _, value := range definitions.Root().Fields() {
		definition := value.Doc()
		if e.options.RemoveAnalyzers {
			if definition, err = dump.RemoveAnalyzers(definition); err != nil {
				return err
			}
		}
		e.tally.counts[dump.Indexes].ReadCount++
		e.tally.counts[dump.Indexes].WrittenCount++
		if err := e.out.add(dump.Indexes, definition.Text()); err != nil {
			return err
		}
	}
	return nil
}

// prepareIndex prepares the import of an index definition. If the definition is invalid, cannot run
// on this server, or would replace a locked index, it is skipped with a note: the index can be
// created later, and must not block the import of documents. The definition is compiled later, in
// putIndex, once all earlier items have been applied, because the index may use an analyzer from
// the database record.
func (imp *importer) prepareIndex(ctx context.Context, definition jsondoc.Doc, e *entry) error {
	if imp.options.RemoveAnalyzers {
		var err error
		if definition, err = dump.RemoveAnalyzers(definition); err != nil {
			return err
		}
	}
	e.id = stringField(definition.Root(), "Name")
	d, err := index.ParseDefinition(definition.Root().Raw())
	if err == nil && imp.file.Report().Origin == dump.RavenDB {
		d.DefaultToIntegerDivision()
	}
	e.clusterOp = func() error {
		if err != nil {
			return &skippedError{"index", e.id, err}
		}
		return imp.putIndex(ctx, d)
	}
	return nil
}

func (imp *importer) putIndex(ctx context.Context, d *index.Definition) error {
	set := imp.db.Indexes()
	if err := set.Check(d); err != nil {
		return &skippedError{"index", d.Name, err}
	}
	changed, err := set.FilterChanged([]*index.Definition{d})
	if err != nil {
		return &skippedError{"index", d.Name, err}
	}
	if len(changed) == 0 {
		if current, _, _ := set.DesiredDefinition(d.Name); current != nil && !current.SameEntries(d) {
			return &skippedError{"index", d.Name, &index.LockedError{Name: current.Name}}
		}
		return nil
	}
	err = imp.cluster.Propose(ctx, state.PutIndexes{Name: imp.db.Name(), Static: index.DefinitionsJSON(changed)})
	if err != nil && isItemFault(err) {
		return &skippedError{"index", d.Name, err}
	}
	return err
}

// skippedError reports an index, subscription or task that cannot be created here. It does not
// count as a problem of the file.
type skippedError struct {
	kind, name string
	cause      error
}

func (e *skippedError) Error() string {
	return fmt.Sprintf("%s %q was skipped: %v", e.kind, e.name, e.cause)
}
