package dbdef

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// SaveIndexes validates index definitions, and saves the changed ones in the database record. It
// returns the Raft index of the change, or the current Raft index if nothing changed.
func SaveIndexes(env *web.Env, r *web.Request, definitions []*index.Definition) (raftIndex uint64, err error) {
	indexes := r.DB.Indexes()
	for _, d := range definitions {
		if err := indexes.Check(d); err != nil {
			return 0, &CompileError{Name: d.Name, Cause: err}
		}
	}
	raftIndex = env.Server.Cluster().State().Index
	changed, err := indexes.FilterChanged(definitions)
	if err != nil {
		return 0, err
	}
	if len(changed) > 0 {
		result, err := ProposeIndexes(env, r, state.PutIndexes{Static: index.DefinitionsJSON(changed)})
		if err != nil {
			return 0, err
		}
		raftIndex = result.Index
	}
	return raftIndex, nil
}

// ParseIndexes parses a body of the form {"Indexes":[...]}.
func ParseIndexes(text []byte) ([]*index.Definition, error) {
	var body struct{ Indexes []json.RawMessage }
	if err := json.Unmarshal(text, &body); err != nil || len(body.Indexes) == 0 {
		return nil, &web.InvalidError{
			What: "the request body", JSON: web.Truncate(string(text)), Want: "an object with Indexes, an array of definitions",
		}
	}
	var definitions []*index.Definition
	for _, text := range body.Indexes {
		d, err := index.ParseDefinition(text)
		if err != nil {
			return nil, err
		}
		definitions = append(definitions, d)
	}
	return definitions, nil
}

// ProposeIndexes proposes cmd to the cluster for the request's database.
func ProposeIndexes(env *web.Env, r *web.Request, cmd state.PutIndexes) (cluster.Result, error) {
	cmd.Name = r.DBName
	return env.Server.PutIndexes(r.HTTP.Context(), r.RaftRequestID(), cmd)
}

// MapMissingIndex turns an *index.MissingError into a *MissingIndexError, which is reported with
// status 400 instead of 404. Clients take 404 to mean that there was nothing to do.
func MapMissingIndex(err error) error {
	if missing, ok := errors.AsType[*index.MissingError](err); ok {
		return &MissingIndexError{name: missing.Name}
	}
	return err
}

// CompileError reports an index definition that does not compile.
type CompileError struct {
	Name  string
	Cause error
}

func (e *CompileError) Error() string {
	if web.IsError[*index.DefinitionError](e.Cause) {
		return e.Cause.Error()
	}
	return fmt.Sprintf("cannot create index %q: %v", e.Name, e.Cause)
}

func (e *CompileError) Unwrap() error { return e.Cause }

// MissingIndexError reports a request for an index that does not exist.
type MissingIndexError struct{ name string }

func (e *MissingIndexError) Kind() fault.Kind { return fault.Invalid }

func (e *MissingIndexError) Error() string { return fmt.Sprintf("index %q does not exist", e.name) }
