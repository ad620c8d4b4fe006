package queryapi

import (
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// postIndexLock sets the lock mode of indexes, which determines whether an attempt to change their
// definitions is applied, ignored or rejected. It fails if any of the indexes is an auto-index.
func (h *handler) postIndexLock(r *web.Request) error {
	var request struct {
		IndexNames []string
		Mode       index.LockMode
	}
	if err := r.DecodeBody(&request, "an object with IndexNames and Mode"); err != nil {
		return err
	}
	return h.changeDefinitions(r, request.IndexNames, func(d *index.Definition) { d.LockMode = request.Mode }, func(a *index.AutoDefinition) error {
		return &web.InvalidError{What: "property IndexNames", Value: a.Name, Want: "names of indexes other than auto-indexes"}
	})
}

// postIndexPriority sets the priority of indexes, which determines how they share the machine's
// resources.
func (h *handler) postIndexPriority(r *web.Request) error {
	var request struct {
		IndexNames []string
		Priority   index.Priority
	}
	if err := r.DecodeBody(&request, "an object with IndexNames and Priority"); err != nil {
		return err
	}
	return h.changeDefinitions(r, request.IndexNames, func(d *index.Definition) { d.Priority = request.Priority }, func(a *index.AutoDefinition) error {
		if !slices.Contains([]index.Priority{"", index.PriorityLow, index.PriorityNormal, index.PriorityHigh}, request.Priority) {
			return &web.InvalidError{What: "property Priority", Value: string(request.Priority), Want: "Low, Normal or High"}
		}
		a.Priority = request.Priority
		return nil
	})
}

// postEnableIndex enables an index.
func (h *handler) postEnableIndex(r *web.Request) error { return h.setIndexState(r, index.StateNormal) }

// postDisableIndex disables an index, so that it does no work until it is enabled again.
func (h *handler) postDisableIndex(r *web.Request) error {
	return h.setIndexState(r, index.StateDisabled)
}

func (h *handler) setIndexState(r *web.Request, state index.State) error {
	name, err := requiredIndexName(r)
	if err != nil {
		return err
	}
	if _, err := r.BoolParam("clusterWide"); err != nil { // only validated: the change is always cluster-wide
		return err
	}
	return h.changeDefinitions(r, []string{name}, func(d *index.Definition) { d.State = state }, func(a *index.AutoDefinition) error {
		a.State = state
		return nil
	})
}

// changeDefinitions modifies the definitions of the named indexes in one cluster command. It calls
// changeStatic for static indexes and changeAuto for auto-indexes, each with a copy of the
// definition.
//
// The command replaces whole definitions, so two concurrent requests could undo each other's
// changes. web.Env.LockConfiguration prevents that among the requests on this node.
func (h *handler) changeDefinitions(
	r *web.Request, names []string, changeStatic func(*index.Definition), changeAuto func(*index.AutoDefinition) error,
) error {
	if len(names) == 0 {
		return &web.InvalidError{What: "property IndexNames", Want: "at least one name"}
	}
	if err := h.env.LockConfiguration(r); err != nil {
		return err
	}
	defer h.env.UnlockConfiguration()
	var static []*index.Definition
	automatic := map[string]json.RawMessage{}
	for _, name := range names {
		definition, auto, err := r.DB.Indexes().DesiredDefinition(name)
		if err != nil {
			return dbdef.MapMissingIndex(err)
		}
		if auto != nil {
			changed := *auto
			if err := changeAuto(&changed); err != nil {
				return err
			}
			automatic[auto.Name] = changed.JSON()
			continue
		}
		changed := *definition
		changeStatic(&changed)
		validated, err := index.ParseDefinition(changed.JSON()) // rejects an unknown lock mode or priority
		if err != nil {
			return err
		}
		static = append(static, validated)
	}
	text, err := json.Marshal(automatic)
	if err != nil {
		return err
	}
	if _, err := dbdef.ProposeIndexes(h.env, r, state.PutIndexes{Static: index.DefinitionsJSON(static), Automatic: text}); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// postStopIndexes pauses one index, or all, on this node.
func (h *handler) postStopIndexes(r *web.Request) error {
	return applyToIndexes(r, (*index.Index).Pause, (*index.Set).Pause)
}

// postStartIndexes resumes one index, or all, on this node.
func (h *handler) postStartIndexes(r *web.Request) error {
	return applyToIndexes(r, (*index.Index).Resume, (*index.Set).Resume)
}

// applyToIndexes calls applyToOne with the index in the parameter "name". If the parameter is
// absent, it calls applyToAll with the database's index set.
func applyToIndexes(r *web.Request, applyToOne func(*index.Index), applyToAll func(*index.Set)) error {
	name := r.Params.Get("name")
	if name == "" {
		applyToAll(r.DB.Indexes())
		r.NoContent()
		return nil
	}
	idx, err := r.DB.Indexes().Index(name)
	if err != nil {
		return dbdef.MapMissingIndex(err)
	}
	applyToOne(idx)
	r.NoContent()
	return nil
}
