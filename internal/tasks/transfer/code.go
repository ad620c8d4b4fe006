package transfer

import (
	"context"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
)

// importCode adds analyzers or sorters to the database. object is the property of the imported
// database record that maps their names to their definitions. As with indexes, any that cannot run
// on this server are skipped with a note.
func (imp *importer) importCode(ctx context.Context, kind state.CodeKind, object jsondoc.Value, log *messageLog) error {
	if object.Kind() != jsondoc.Object {
		return &dump.ShapeError{Msg: string(kind) + " of the database record must be an object"}
	}
	put := map[string]state.Code{}
	for name, value := range object.Fields() {
		code := stringField(value, "Code")
		if err := imp.checkCode(ctx, kind, name, code); err != nil {
			log.omit("skipped: %v", err)
			continue
		}
		put[name] = state.Code{Name: name, Code: code}
	}
	text, err := json.Marshal(put)
	if err != nil {
		return err
	}
	return imp.cluster.Propose(ctx, state.PutCode{Name: imp.db.Name(), Kind: kind, Put: text})
}

func (imp *importer) checkCode(ctx context.Context, kind state.CodeKind, name, code string) error {
	if kind == state.Analyzers {
		return index.CheckAnalyzer(name, code)
	}
	engine, _ := imp.db.Scripts()
	return query.CheckSorter(ctx, engine, name, code)
}
