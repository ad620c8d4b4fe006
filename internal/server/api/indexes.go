package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
)

// putIndexes puts definitions. One that means what is there changes nothing; a changed one is built beside the old one, which answers until then.
func (h *handler) putIndexes(r *request) error {
	list, err := r.definitions()
	if err != nil {
		return err
	}
	decided, err := h.define(r, list)
	if err != nil {
		return err
	}
	r.status = http.StatusCreated
	r.str(`{"Results":[`)
	for i, d := range list {
		if i > 0 {
			r.str(`,`)
		}
		r.str(`{"Index":`)
		r.quote(d.Name)
		r.member(`,"RaftCommandIndex":`, int64(decided))
		r.str(`}`)
	}
	r.str(`]}`)
	return nil
}

// define puts definitions into the record of the database, and returns the index of the decision: the newest one when they stand there already.
func (h *handler) define(r *request, list []*index.Definition) (decided uint64, err error) {
	set := r.db.Indexes()
	for _, d := range list {
		if err := set.Check(d); err != nil {
			return 0, &definitionError{name: d.Name, cause: err}
		}
	}
	decided = h.server.Cluster().State().Index
	changed, err := set.Changes(list)
	if err != nil {
		return 0, err
	}
	if len(changed) > 0 {
		result, err := h.changeIndexes(r, state.PutIndexes{Static: index.Members(changed)})
		if err != nil {
			return 0, err
		}
		decided = result.Index
	}
	return decided, nil
}

// definitions reads a body with definitions.
func (r *request) definitions() ([]*index.Definition, error) {
	text, err := r.readBody()
	if err != nil {
		return nil, err
	}
	return parseDefinitions(text)
}

func parseDefinitions(text []byte) ([]*index.Definition, error) {
	var in struct{ Indexes []json.RawMessage }
	if err := json.Unmarshal(text, &in); err != nil || len(in.Indexes) == 0 {
		return nil, &invalidError{what: "the request body", json: clip(string(text)), want: "an object with Indexes, an array of definitions"}
	}
	var list []*index.Definition
	for _, text := range in.Indexes {
		d, err := index.ParseDefinition(text)
		if err != nil {
			return nil, err
		}
		list = append(list, d)
	}
	return list, nil
}

func (h *handler) changeIndexes(r *request, cmd state.PutIndexes) (cluster.Result, error) {
	cmd.Name = r.dbName
	return h.server.PutIndexes(r.http.Context(), r.raftRequestID(), cmd)
}

// getIndexes answers with one definition, or with a page of all, or of their names.
func (h *handler) getIndexes(r *request) error {
	namesOnly, err := r.boolParam("namesOnly")
	if err != nil {
		return err
	}
	list := r.db.Indexes().All()
	if name := r.params.get("name"); name != "" {
		var err error
		if list, err = r.db.Indexes().Named([]string{name}); err != nil {
			return err
		}
	}
	start, size, err := r.page()
	if err != nil {
		return err
	}
	list = list[min(start, len(list)):]
	r.str(`{"Results":[`)
	for i, x := range list[:min(size, len(list))] {
		if i > 0 {
			r.str(`,`)
		}
		if d := x.Definition(); namesOnly {
			r.quote(d.Name)
		} else {
			r.raw(d.Shown())
		}
	}
	r.str(`]}`)
	return nil
}

// deleteIndex removes an index; one that is not there is no error.
func (h *handler) deleteIndex(r *request) error {
	name, err := r.indexName()
	if err != nil {
		return err
	}
	local, err := r.db.Indexes().DeleteProvisional(name)
	if err == nil && !local {
		_, err = h.changeIndexes(r, state.PutIndexes{Remove: []string{strings.TrimPrefix(name, index.ReplacementPrefix)}})
	}
	if err != nil {
		return err
	}
	r.noContent()
	return nil
}

func (r *request) indexName() (string, error) {
	name := r.params.get("name")
	if name == "" {
		return "", &invalidError{what: "parameter name", want: "the name of an index"}
	}
	return name, nil
}

// resetIndex has an index built anew.
func (h *handler) resetIndex(r *request) error {
	name, err := r.indexName()
	if err != nil {
		return err
	}
	reset := r.db.Indexes().Reset
	switch mode := r.params.get("mode"); strings.ToLower(mode) {
	case "", "inplace":
	case "sidebyside":
		reset = r.db.Indexes().ResetBeside
	default:
		return &invalidError{what: "parameter mode", value: mode, want: "InPlace or SideBySide"}
	}
	if err := reset(name); err != nil {
		return asked(err)
	}
	r.str(`{"Index":`)
	r.quote(name)
	r.str(`}`)
	return nil
}

// postIndexChanged says whether a definition means something else than what is there.
func (h *handler) postIndexChanged(r *request) error {
	text, err := r.readBody()
	if err != nil {
		return err
	}
	d, err := index.ParseDefinition(text)
	if err != nil {
		return err
	}
	have, _, err := r.db.Indexes().Wanted(d.Name)
	r.str(`{"Changed":`)
	r.bool(err != nil || have == nil || !have.Equal(d))
	r.str(`}`)
	return nil
}

// asked turns a missing index into an error: to clients, 404 means that there was nothing to do.
func asked(err error) error {
	if missing, ok := errors.AsType[*index.MissingError](err); ok {
		return &noIndexError{name: missing.Name}
	}
	return err
}

// definitionError reports a definition that does not compile.
type definitionError struct {
	name  string
	cause error
}

func (e *definitionError) Error() string {
	if is[*index.DefinitionError](e.cause) {
		return e.cause.Error()
	}
	return fmt.Sprintf("cannot create index %q: %v", e.name, e.cause)
}

func (e *definitionError) Unwrap() error { return e.cause }
