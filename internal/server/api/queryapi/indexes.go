package queryapi

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// putIndexes creates or updates index definitions. A definition that is equivalent to the existing
// definition changes nothing. A changed index is built side by side with the old index, which
// serves queries until it is replaced.
func (h *handler) putIndexes(r *web.Request) error {
	text, err := r.ReadBody()
	if err != nil {
		return err
	}
	list, err := dbdef.ParseIndexes(text)
	if err != nil {
		return err
	}
	raftIndex, err := dbdef.SaveIndexes(h.env, r, list)
	if err != nil {
		return err
	}
	r.Status = http.StatusCreated
	r.Str(`{"Results":[`)
	for i, d := range list {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Index":`)
		r.Quote(d.Name)
		r.IntField(`,"RaftCommandIndex":`, int64(raftIndex))
		r.Str(`}`)
	}
	r.Str(`]`)
	var written struct {
		Indexes []struct{ CompoundFields json.RawMessage }
	}
	_ = json.Unmarshal(text, &written) // ParseIndexes has accepted it.
	var warnings []string
	for i, d := range list {
		warnings = append(warnings, r.DB.Indexes().CompoundWarnings(d, written.Indexes[i].CompoundFields)...)
		if warning := r.DB.Indexes().DivisionWarning(d); warning != "" {
			warnings = append(warnings, warning)
			// The official clients do not show the warnings of a response.
			h.env.Log.Warn("index divides without Indexing.IntegerDivision", "db", r.DBName, "index", d.Name)
		}
	}
	isRolling := func(d *index.Definition) bool { return d.DeploymentMode == index.DeployRolling }
	if st := h.env.Server.Cluster().State(); len(st.Nodes) > 1 && st.ClusterVersion() < state.DurabilityVersion &&
		slices.ContainsFunc(list, isRolling) {
		warnings = append(warnings, "all nodes build the index at once: for rolling deployment, run 'rookery cluster upgrade'")
	}
	r.Warnings(warnings)
	r.Str(`}`)
	return nil
}

// getIndexes returns one index definition, or a page of all definitions or of their names.
func (h *handler) getIndexes(r *web.Request) error {
	namesOnly, err := r.BoolParam("namesOnly")
	if err != nil {
		return err
	}
	list := r.DB.Indexes().All()
	if name := r.Params.Get("name"); name != "" {
		var err error
		if list, err = r.DB.Indexes().ByNames([]string{name}); err != nil {
			return err
		}
	}
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	list = list[min(start, len(list)):]
	r.Str(`{"Results":[`)
	for i, idx := range list[:min(size, len(list))] {
		if i > 0 {
			r.Str(`,`)
		}
		if d := idx.Definition(); namesOnly {
			r.Quote(d.Name)
		} else {
			r.Raw(d.ClientJSON())
		}
	}
	r.Str(`]}`)
	return nil
}

// deleteIndex deletes an index. It succeeds even if the index does not exist. A provisional index
// exists only on this node, so deleting it needs no cluster command.
func (h *handler) deleteIndex(r *web.Request) error {
	name, err := requiredIndexName(r)
	if err != nil {
		return err
	}
	if index.IsReplacementName(name) {
		return h.deleteReplacement(r, name)
	}
	wasProvisional, err := r.DB.Indexes().DeleteProvisional(name)
	if err == nil && !wasProvisional {
		_, err = dbdef.ProposeIndexes(h.env, r, state.PutIndexes{Remove: []string{name}})
	}
	if err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// deleteReplacement cancels a side-by-side build, and keeps the index that serves queries.
func (h *handler) deleteReplacement(r *web.Request, name string) error {
	if err := h.env.LockConfiguration(r); err != nil {
		return err
	}
	defer h.env.UnlockConfiguration()
	previous, err := r.DB.Indexes().CancelReplacement(name)
	if err == nil && previous != nil {
		_, err = dbdef.SaveIndexes(h.env, r, []*index.Definition{previous})
	}
	if err != nil {
		return err
	}
	r.NoContent()
	return nil
}

func requiredIndexName(r *web.Request) (string, error) {
	name := r.Params.Get("name")
	if name == "" {
		return "", &web.InvalidError{What: "parameter name", Want: "the name of an index"}
	}
	return name, nil
}

// resetIndex rebuilds an index, in place or side by side.
func (h *handler) resetIndex(r *web.Request) error {
	name, err := requiredIndexName(r)
	if err != nil {
		return err
	}
	reset := r.DB.Indexes().Reset
	switch mode := r.Params.Get("mode"); unicode15.ToLower(mode) {
	case "", "inplace":
	case "sidebyside":
		reset = r.DB.Indexes().ResetSideBySide
	default:
		return &web.InvalidError{What: "parameter mode", Value: mode, Want: "InPlace or SideBySide"}
	}
	if err := reset(name); err != nil {
		return dbdef.MapMissingIndex(err)
	}
	r.Str(`{"Index":`)
	r.Quote(name)
	r.Str(`}`)
	return nil
}

// postIndexHasChanged reports whether a definition differs in meaning from the existing definition
// with that name. It also reports a change if there is no static index with that name.
func (h *handler) postIndexHasChanged(r *web.Request) error {
	text, err := r.ReadBody()
	if err != nil {
		return err
	}
	d, err := index.ParseDefinition(text)
	if err != nil {
		return err
	}
	existing, _, err := r.DB.Indexes().DesiredDefinition(d.Name)
	r.Str(`{"Changed":`)
	r.Bool(err != nil || existing == nil || !existing.Equal(d))
	r.Str(`}`)
	return nil
}
