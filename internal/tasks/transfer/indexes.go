package transfer

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/query/index"
)

// indexes writes the definitions of static indexes. Auto-indexes are omitted, because queries
// recreate them.
func (e *exporter) indexes() error {
	record, err := e.cluster.Record()
	if err != nil {
		return err
	}
	text := record.Field("Indexes")
	if len(text) == 0 {
		return nil
	}
	members, err := jsondoc.Parse(text)
	if err != nil {
		return err
	}
	for _, member := range members.Root().Fields() {
		definition := member.Doc()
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

// prepareIndex prepares the import of an index definition. An index that cannot run here or is
// locked is skipped: it can be created later, and must not block the import of documents. The check
// is deferred until all earlier items have been applied, because the index may use an analyzer from
// the database record.
func (m *importer) takeIndex(ctx context.Context, definition jsondoc.Doc, e *entry) error {
	if m.options.RemoveAnalyzers {
		var err error
		if definition, err = dump.RemoveAnalyzers(definition); err != nil {
			return err
		}
	}
	e.id = textOf(definition.Root(), "Name")
	d, err := index.ParseDefinition(definition.Root().Raw())
	e.act = func() error {
		if err != nil {
			return &leftOutError{"index", e.id, err}
		}
		return m.putIndex(ctx, d)
	}
	return nil
}

func (m *importer) putIndex(ctx context.Context, d *index.Definition) error {
	set := m.db.Indexes()
	if err := set.Check(d); err != nil {
		return &leftOutError{"index", d.Name, err}
	}
	changed, err := set.Changes([]*index.Definition{d})
	if err != nil {
		return &leftOutError{"index", d.Name, err}
	}
	if len(changed) == 0 {
		return nil
	}
	return m.cluster.Propose(ctx, state.PutIndexes{Name: m.db.Name(), Static: index.Members(changed)})
}

// skippedError reports an index, subscription or task that cannot be created here. It does not
// count as a problem of the file.
type leftOutError struct {
	what, name string
	cause      error
}

func (e *leftOutError) Error() string {
	return fmt.Sprintf("%s %q was skipped: %v", e.what, e.name, e.cause)
}
