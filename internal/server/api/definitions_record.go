package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// The kinds of definitions that are members of a database's record.

// policyMembers has the member of the record for each file in the folder settings.
var policyMembers = map[string]string{
	"revisions": "Revisions", "conflict-revisions": "RevisionsForConflicts", "conflict-resolution": "ConflictSolverConfig", "expiration": "Expiration", "refresh": "Refresh",
	"time-series": "TimeSeries", "compression": "DocumentsCompression",
}

func (d deployment) policies() *deploy.Kind {
	return &deploy.Kind{
		Name: "Setting", Folder: "settings", NamedByFile: true,
		List: func() (list []deploy.Stored, _ error) {
			for name, member := range policyMembers {
				if text := d.record.Field(member); len(text) > 0 && text[0] == '{' {
					list = append(list, deploy.Stored{Name: name, Text: text})
				}
			}
			return list, nil
		},
		Normal: d.normalPolicy,
		Prepare: func(c *deploy.Change, _ []*deploy.Change) error {
			if policyMembers[c.Name] == "ConflictSolverConfig" {
				return d.r.caller.Check(isOperator, "")
			}
			return nil
		},
		Apply: func(c *deploy.Change) (err error) {
			text := []byte("null")
			if c.Action != deploy.Delete {
				if text, err = d.normalPolicy(c.Name, c.Text(), nil); err != nil {
					return err
				}
			}
			fields := state.MustMarshal(map[string]json.RawMessage{policyMembers[c.Name]: text})
			_, err = d.server.PutRecordFields(d.r.http.Context(), "", state.PutRecordFields{Name: d.record.Name, Fields: fields})
			return err
		},
	}
}

func (d deployment) normalPolicy(name string, text []byte, _ *deploy.Stored) (_ []byte, err error) {
	switch policyMembers[name] {
	case "Revisions":
		err = docstore.CheckRevisionPolicies(text)
	case "RevisionsForConflicts":
		err = docstore.CheckConflictPolicy(text)
	case "Expiration":
		_, err = expiry.ParseConfiguration(docstore.Expiration, text)
	case "Refresh":
		_, err = expiry.ParseConfiguration(docstore.Refresh, text)
	case "DocumentsCompression":
		_, err = docstore.ParseCompressionPolicy(text)
	case "ConflictSolverConfig":
		c, err := resolution.Parse(text)
		if err == nil && c != nil {
			err = c.Check(d.server.Scripts())
		}
		return text, err
	case "TimeSeries":
		c, err := timeseries.ParseConfiguration(text)
		if err != nil {
			return nil, err
		}
		return json.Marshal(c)
	default:
		err = fmt.Errorf("there is no such setting: the files are %s.json", strings.Join(slices.Sorted(maps.Keys(policyMembers)), ".json, "))
	}
	return text, err
}

func (d deployment) analyzers() *deploy.Kind {
	return d.code(state.Analyzers, func(c state.Code) error { return index.CheckAnalyzer(c.Name, c.Code) })
}

func (d deployment) sorters() *deploy.Kind {
	return d.code(state.Sorters, func(c state.Code) error {
		return query.CheckSorter(d.r.http.Context(), d.server.Scripts(), c.Name, c.Code)
	})
}

// code has what is the database's own, and not the server's.
func (d deployment) code(kind state.CodeKind, check func(state.Code) error) *deploy.Kind {
	read := func(text []byte) (c state.Code, err error) {
		if json.Unmarshal(text, &c) != nil || c.Code == "" {
			err = &invalidError{what: "property Code", want: "a string"}
		}
		return c, err
	}
	return &deploy.Kind{
		Name: strings.TrimSuffix(string(kind), "s"), Folder: strings.ToLower(string(kind)),
		List: func() (list []deploy.Stored, _ error) {
			all, err := d.executor.Code(d.record.Name, kind)
			own := d.record.OwnCode(kind)
			for _, c := range all {
				if own[state.Key(c.Name)] {
					list = append(list, deploy.Stored{Name: c.Name, Text: state.MustMarshal(c)})
				}
			}
			return list, err
		},
		Normal: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			c, err := read(text)
			if err == nil {
				err = check(c)
			}
			return state.MustMarshal(c), err
		},
		Prepare: func(*deploy.Change, []*deploy.Change) error { return nil },
		Apply: func(c *deploy.Change) error {
			cmd := state.PutCode{Name: d.record.Name, Kind: kind, Remove: []string{c.Name}}
			if c.Action != deploy.Delete {
				code, _ := read(c.Text()) // Normal has read it
				cmd.Put, cmd.Remove = state.MustMarshal(map[string]state.Code{code.Name: code}), nil
			}
			_, err := d.server.PutCode(d.r.http.Context(), "", cmd)
			return err
		},
	}
}

// indexes has those that somebody wrote. A lock belongs to the environment: it is how an administrator keeps deployments from an index.
func (d deployment) indexes() *deploy.Kind {
	set := d.r.db.Indexes()
	return &deploy.Kind{
		Name: "Index", Folder: "indexes", Terse: true, Local: []string{"LockMode", "State", "Type", "SourceType"}, Initial: []string{"LockMode"},
		Defaults: map[string]string{"Priority": string(index.PriorityNormal), "DeploymentMode": string(index.DeployParallel)},
		List: func() (list []deploy.Stored, _ error) {
			var all map[string]json.RawMessage
			_ = json.Unmarshal(d.record.Field("Indexes"), &all) // what came with a record may be anything
			for _, text := range all {
				if def, err := index.ParseDefinition(text); err == nil {
					list = append(list, deploy.Stored{Name: def.Name, Text: def.Shown()})
				}
			}
			return list, nil
		},
		Normal: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			def, err := index.ParseDefinition(text)
			if err != nil {
				return nil, err
			}
			return def.Shown(), nil
		},
		Prepare: d.prepareIndex,
		Apply: func(c *deploy.Change) error {
			cmd := state.PutIndexes{Name: d.record.Name, Remove: []string{c.Name}}
			if c.Action != deploy.Delete {
				def, _ := index.ParseDefinition(c.Text()) // Normal has read it
				if err := set.Check(def); err != nil {
					return &definitionError{name: def.Name, cause: err}
				}
				cmd.Static, cmd.Remove = index.Members([]*index.Definition{def}), nil
			}
			_, err := d.server.PutIndexes(d.r.http.Context(), "", cmd)
			return err
		},
	}
}

func (d deployment) prepareIndex(c *deploy.Change, all []*deploy.Change) error {
	var old *index.Definition
	if c.Old != nil {
		old, _ = index.ParseDefinition(c.Old.Text) // List has written it
		switch old.LockMode {
		case index.LockIgnore:
			c.Action, c.Note = deploy.Locked, "the index is locked, and stays as it is"
			return nil
		case index.LockError:
			return &index.LockedError{Name: old.Name}
		default:
		}
	}
	if c.Action == deploy.Delete {
		return nil
	}
	def, _ := index.ParseDefinition(c.Text()) // Normal has read it
	if old != nil && !old.SameRows(def) {
		c.Note = "it is built side by side; the old index answers until the new one has caught up"
	}
	for name, field := range def.Fields { // an analyzer that comes with the same plan is not there yet
		if slices.ContainsFunc(all, func(o *deploy.Change) bool { return o.Kind == "Analyzer" && strings.EqualFold(o.Name, field.Analyzer) }) {
			field.Analyzer = "StandardAnalyzer"
			def.Fields[name] = field
		}
	}
	if err := d.r.db.Indexes().Check(def); err != nil {
		return &definitionError{name: def.Name, cause: err}
	}
	return nil
}
