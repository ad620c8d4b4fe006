package api

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
)

// postIndexLock says what becomes of changed definitions of indexes.
func (h *handler) postIndexLock(r *request) error {
	var in struct {
		IndexNames []string
		Mode       index.LockMode
	}
	if err := r.decodeBody(&in, "an object with IndexNames and Mode"); err != nil {
		return err
	}
	return h.changeDefinitions(r, in.IndexNames, func(d *index.Definition) { d.LockMode = in.Mode }, func(a *index.Automatic) error {
		return &invalidError{what: "property IndexNames", value: a.Name, want: "names of indexes other than auto-indexes"}
	})
}

// postIndexPriority says how indexes share the machine.
func (h *handler) postIndexPriority(r *request) error {
	var in struct {
		IndexNames []string
		Priority   index.Priority
	}
	if err := r.decodeBody(&in, "an object with IndexNames and Priority"); err != nil {
		return err
	}
	return h.changeDefinitions(r, in.IndexNames, func(d *index.Definition) { d.Priority = in.Priority }, func(a *index.Automatic) error {
		a.Priority = in.Priority
		return nil
	})
}

// postEnableIndex lets an index work again.
func (h *handler) postEnableIndex(r *request) error { return h.setIndexState(r, index.StateNormal) }

// postDisableIndex has an index do nothing until it is enabled.
func (h *handler) postDisableIndex(r *request) error { return h.setIndexState(r, index.StateDisabled) }

func (h *handler) setIndexState(r *request, state index.State) error {
	name, err := r.indexName()
	if err != nil {
		return err
	}
	if _, err := r.boolParam("clusterWide"); err != nil { // one node is the cluster
		return err
	}
	return h.changeDefinitions(r, []string{name}, func(d *index.Definition) { d.State = state }, func(a *index.Automatic) error {
		a.State = state
		return nil
	})
}

func (r *request) decodeBody(into any, want string) error {
	text, err := r.readBody()
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return &invalidError{what: "the request body", json: clip(string(text)), want: want}
	}
	return nil
}

// changeDefinitions changes the definitions of indexes in one decision. Requests of this node do so one after the other.
func (h *handler) changeDefinitions(r *request, names []string, change func(*index.Definition), changeAutomatic func(*index.Automatic) error) error {
	if len(names) == 0 {
		return &invalidError{what: "property IndexNames", want: "at least one name"}
	}
	if err := h.beginConfiguring(r); err != nil {
		return err
	}
	defer h.endConfiguring()
	var static []*index.Definition
	automatic := map[string]json.RawMessage{}
	for _, name := range names {
		d, a, err := r.db.Indexes().Wanted(name)
		if err != nil {
			return asked(err)
		}
		if a != nil {
			changed := *a
			if err := changeAutomatic(&changed); err != nil {
				return err
			}
			automatic[a.Name] = changed.JSON()
			continue
		}
		changed := *d
		change(&changed)
		again, err := index.ParseDefinition(changed.JSON()) // what was changed may be a word that there is not
		if err != nil {
			return err
		}
		static = append(static, again)
	}
	text, err := json.Marshal(automatic)
	if err != nil {
		return err
	}
	if _, err := h.changeIndexes(r, state.PutIndexes{Static: index.Members(static), Automatic: text}); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// postStopIndexes pauses one index, or all, on this node.
func (h *handler) postStopIndexes(r *request) error {
	return r.pauseIndexes((*index.Index).Pause, (*index.Set).Pause)
}

// postStartIndexes lets one index go on, or all.
func (h *handler) postStartIndexes(r *request) error {
	return r.pauseIndexes((*index.Index).Resume, (*index.Set).Resume)
}

func (r *request) pauseIndexes(one func(*index.Index), all func(*index.Set)) error {
	name := r.params.get("name")
	if name == "" {
		all(r.db.Indexes())
		r.noContent()
		return nil
	}
	x, err := r.db.Indexes().Index(name)
	if err != nil {
		return asked(err)
	}
	one(x)
	r.noContent()
	return nil
}

// noIndexError reports a request about an index that there is not.
type noIndexError struct{ name string }

func (e *noIndexError) Kind() fault.Kind { return fault.Invalid }

func (e *noIndexError) Error() string { return fmt.Sprintf("index %q does not exist", e.name) }
