package taskapi

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

// policyKind returns the deploy.Kind for policies: the settings that are fields of the database
// record, such as expiration and revisions. A field counts as set only if it holds a JSON object.
// Changing the conflict resolution needs access.Operate, as it does on its own route. The kind also
// covers the file with the consistency settings.
func (d deployment) policyKind() *deploy.Kind {
	return &deploy.Kind{
		Name: "Setting", Folder: "settings", NamedByFile: true, Optional: []string{dbdef.ConsistencyFile},
		List: func() (list []deploy.Stored, _ error) {
			for name, field := range dbdef.PolicyFields {
				if text := d.record.ActiveField(field); len(text) > 0 && text[0] == '{' {
					list = append(list, deploy.Stored{Name: name, Text: text})
				}
			}
			if file := newConsistencyFile(d.record.Settings); file != (consistencyFile{}) {
				list = append(list, deploy.Stored{Name: dbdef.ConsistencyFile, Text: state.MustMarshal(file)})
			}
			return list, nil
		},
		Normalize: d.normalizePolicy,
		Prepare: func(c *deploy.Change, _ []*deploy.Change) error {
			if c.Name == dbdef.ConsistencyFile {
				return d.prepareConsistency(c)
			}
			if dbdef.PolicyFields[c.Name] == "ConflictSolverConfig" {
				return d.r.Caller.Check(access.Operate, "")
			}
			return nil
		},
		Warn: func(c *deploy.Change) ([]string, error) {
			if dbdef.PolicyFields[c.Name] != state.SchemaValidationProperty {
				return nil, nil
			}
			return validation.Warnings(c.Text()), nil
		},
		Apply: func(c *deploy.Change) (err error) {
			if c.Name == dbdef.ConsistencyFile {
				return d.applyConsistency(c)
			}
			text := []byte("null")
			if c.Action != deploy.Delete {
				if text, err = d.normalizePolicy(c.Name, c.Text(), nil); err != nil {
					return err
				}
			}
			property := dbdef.PolicyFields[c.Name]
			fields := state.MustMarshal(map[string]json.RawMessage{property: state.Activate(property, text)})
			_, err = d.server.PutRecordFields(d.r.HTTP.Context(), "", state.PutRecordFields{Name: d.record.Name, Fields: fields})
			return err
		},
	}
}

func (d deployment) normalizePolicy(name string, text []byte, _ *deploy.Stored) ([]byte, error) {
	if name == dbdef.ConsistencyFile {
		return d.normalizeConsistency(text)
	}
	return dbdef.CheckPolicy(d.env, name, text)
}

func (d deployment) analyzerKind() *deploy.Kind {
	return d.codeKind(state.Analyzers, func(c state.Code) error { return index.CheckAnalyzer(c.Name, c.Code) })
}

func (d deployment) sorterKind() *deploy.Kind {
	return d.codeKind(state.Sorters, func(c state.Code) error {
		return query.CheckSorter(d.r.HTTP.Context(), d.server.Scripts(), c.Name, c.Code)
	})
}

// codeKind returns the deploy.Kind for the analyzers or for the sorters of the database. It covers
// only the database's own, not the server-wide ones. check validates the code of one analyzer or
// sorter.
func (d deployment) codeKind(analyzersOrSorters state.CodeKind, check func(state.Code) error) *deploy.Kind {
	parse := func(text []byte) (c state.Code, err error) {
		if json.Unmarshal(text, &c) != nil || c.Code == "" {
			err = &web.InvalidError{What: "property Code", Want: "a string"}
		}
		return c, err
	}
	return &deploy.Kind{
		Name: strings.TrimSuffix(string(analyzersOrSorters), "s"), Folder: unicode15.ToLower(string(analyzersOrSorters)),
		List: func() (list []deploy.Stored, _ error) {
			all, err := d.executor.Code(d.record.Name, analyzersOrSorters)
			definedByDatabase := d.record.OwnCode(analyzersOrSorters)
			for _, c := range all {
				if definedByDatabase[state.Key(c.Name)] {
					list = append(list, deploy.Stored{Name: c.Name, Text: state.MustMarshal(c)})
				}
			}
			return list, err
		},
		Normalize: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			c, err := parse(text)
			if err == nil {
				err = check(c)
			}
			return state.MustMarshal(c), err
		},
		Prepare: func(*deploy.Change, []*deploy.Change) error { return nil },
		Apply: func(c *deploy.Change) error {
			cmd := state.PutCode{Name: d.record.Name, Kind: analyzersOrSorters, Remove: []string{c.Name}}
			if c.Action != deploy.Delete {
				code, _ := parse(c.Text()) // Normalize has already parsed this text
				cmd.Put, cmd.Remove = state.MustMarshal(map[string]state.Code{code.Name: code}), nil
			}
			_, err := d.server.PutCode(d.r.HTTP.Context(), "", cmd)
			return err
		},
	}
}

// indexKind returns the kind for static indexes. Administrators set the lock mode to protect an
// index of one installation, such as production, from deployments. The lock mode is therefore a
// local property (deploy.Kind.LocalProperties): exported files omit it, and an update preserves it.
// A file can set it only for a new index.
func (d deployment) indexKind() *deploy.Kind {
	indexes := d.r.DB.Indexes()
	return &deploy.Kind{
		Name: "Index", Folder: "indexes", OmitZero: true, LocalProperties: []string{"LockMode", "State", "Type", "SourceType"},
		CreateOnlyProperties: []string{"LockMode"},
		Defaults:             map[string]string{"Priority": string(index.PriorityNormal), "DeploymentMode": string(index.DeployParallel)},
		List: func() (list []deploy.Stored, _ error) {
			var all map[string]json.RawMessage
			// A record that a client supplied may contain anything in this field. Whatever is not a
			// valid index definition is left out of the list, without an error.
			_ = json.Unmarshal(d.record.Field("Indexes"), &all)
			for _, text := range all {
				if def, err := index.ParseDefinition(text); err == nil {
					list = append(list, deploy.Stored{Name: def.Name, Text: def.ClientJSON()})
				}
			}
			return list, nil
		},
		Normalize: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			def, err := index.ParseDefinition(text)
			if err != nil {
				return nil, err
			}
			d.r.DB.Indexes().FillDefaults(def)
			return def.ClientJSON(), nil
		},
		Prepare: d.prepareIndex,
		Apply: func(c *deploy.Change) error {
			cmd := state.PutIndexes{Name: d.record.Name, Remove: []string{c.Name}}
			if c.Action != deploy.Delete {
				def, _ := index.ParseDefinition(c.Text()) // Normalize has already parsed this text
				if err := indexes.Check(def); err != nil {
					return &dbdef.CompileError{Name: def.Name, Cause: err}
				}
				cmd.Static, cmd.Remove = index.DefinitionsJSON([]*index.Definition{def}), nil
			}
			_, err := d.server.PutIndexes(d.r.HTTP.Context(), "", cmd)
			return err
		},
	}
}

// prepareIndex validates a change of an index before anything is applied. It honors the lock mode
// of the existing index, and checks that the new definition compiles. The last argument lists all
// changes in the plan.
func (d deployment) prepareIndex(c *deploy.Change, all []*deploy.Change) error {
	var old *index.Definition
	if c.Old != nil {
		old, _ = index.ParseDefinition(c.Old.Text) // List produced this text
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
	def, _ := index.ParseDefinition(c.Text()) // Normalize has already parsed this text
	if old != nil && !old.SameEntries(def) {
		c.Note = "it is built side by side; the old index answers until the new one has caught up"
	}
	// An analyzer that the same plan creates does not exist yet. Validate a field that uses such an
	// analyzer with a built-in analyzer instead.
	for name, field := range def.Fields {
		if slices.ContainsFunc(all, func(other *deploy.Change) bool {
			return other.Kind == "Analyzer" && strings.EqualFold(other.Name, field.Analyzer)
		}) {
			field.Analyzer = "StandardAnalyzer"
			def.Fields[name] = field
		}
	}
	if err := d.r.DB.Indexes().Check(def); err != nil {
		return &dbdef.CompileError{Name: def.Name, Cause: err}
	}
	return nil
}
