package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// secretMembers are those of definitions that are sealed, and shown as masks. Sinks have them.
var secretMembers = []string{"CertificateWithPrivateKey", "CertificatePassword"}

// members are those of a JSON object.
type members map[string]json.RawMessage

// membersOf reads a definition that the cluster has checked.
func membersOf(text []byte) members {
	var m members
	if json.Unmarshal(text, &m) != nil || m == nil {
		return members{}
	}
	return m
}

// take removes a member in any case, as encoding/json would find it in any, and reads it into value.
func (m members) take(name string, value any) error {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if !strings.EqualFold(key, name) {
			continue
		}
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(m[key], value)); ok {
			got, _, _ := strings.Cut(wrong.Value, " ") // the rest would be the value
			return &state.InvalidCommandError{Field: name, Why: "cannot be this " + got}
		}
		delete(m, key)
	}
	return nil
}

func (m members) set(name string, value any) { m[name] = state.MustMarshal(value) }

func parseMembers(text []byte) (members, error) {
	var m members
	err := json.Unmarshal(text, &m)
	if broken, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, &state.InvalidCommandError{Field: "Definition", Why: fmt.Sprintf("is not valid JSON at byte %d", broken.Offset)}
	}
	if err != nil || m == nil {
		return nil, &state.InvalidCommandError{Field: "Definition", Why: "must be a JSON object"}
	}
	return m, nil
}

// ParseOngoing reads a task of a kind as official clients send it, without an envelope such as "Watcher". Members that it does not know stay in the definition.
// The error is a *state.InvalidCommandError.
func ParseOngoing(kind string, text []byte) (OngoingChange, error) {
	known, ok := state.FindOngoingKind(kind)
	if !ok {
		return OngoingChange{}, &state.InvalidCommandError{Field: "Kind", Why: fmt.Sprintf("%q is no kind of ongoing task", kind)}
	}
	m, err := parseMembers(text)
	if err != nil {
		return OngoingChange{}, err
	}
	c := OngoingChange{Kind: known.Name, Secrets: map[string]string{}}
	err = errors.Join(m.take("TaskId", &c.ID), m.take("Name", &c.Name), m.take("ConnectionStringName", &c.ConnectionString), m.take("Disabled", &c.Disabled),
		m.take("MentorNode", &c.Mentor), m.take("PinToMentorNode", &c.Pinned))
	for _, name := range secretMembers {
		var secret string
		if err = errors.Join(err, m.take(name, &secret)); secret != "" {
			c.Secrets[name] = secret
			m.set(name, hidden.Mask)
		}
	}
	if known.IsEtl {
		var etlType string
		if err = errors.Join(err, m.take("EtlType", &etlType)); etlType != "" && !strings.EqualFold(etlType, known.Connection) {
			err = errors.Join(err, &state.InvalidCommandError{Field: "EtlType", Why: fmt.Sprintf("is %q in a task of the type %s", etlType, known.Name)})
		}
		m.set("EtlType", known.Connection)
	}
	c.Definition = state.MustMarshal(m)
	return c, err
}

// EtlKind returns the kind of the ETL task in a text: by its EtlType, or else by the connection string that it names.
func EtlKind(d *state.Database, text []byte) (string, error) {
	m, err := parseMembers(text)
	var etlType, name string
	if err == nil {
		err = errors.Join(m.take("EtlType", &etlType), m.take("ConnectionStringName", &name))
	}
	if err != nil {
		return "", err
	}
	for _, kind := range state.OngoingKinds {
		_, has := d.ConnectionString(state.ConnectionName{Type: kind.Connection, Name: name})
		if kind.IsEtl && (strings.EqualFold(etlType, kind.Connection) || etlType == "" && has) {
			return kind.Name, nil
		}
	}
	if etlType == "" {
		return state.RavenEtlKind, nil // the only one that older clients leave it out for
	}
	return "", &state.InvalidCommandError{Field: "EtlType", Why: fmt.Sprintf("is %q: use Raven, Sql, Olap, ElasticSearch or Queue", etlType)}
}

// OngoingJSON returns a task as clients read it in the record, with masks for its secrets. ParseOngoing reads that.
func OngoingJSON(d *state.Database, t state.OngoingTask) json.RawMessage {
	m, task := membersOf(t.Definition), d.Task(t.Task())
	m.setCommon(t, task.Paused, state.Assignment{Mentor: task.Mentor, Pinned: task.Pinned})
	if t.ConnectionString.Type != "" {
		m.set("ConnectionStringName", t.ConnectionString.Name)
	}
	if t.ServerWide {
		m.set("Database", d.Name)
	}
	return state.MustMarshal(m)
}

// OngoingAsStored returns what OngoingJSON would after c was put: the check of a kind may complete a definition. One that it refuses comes back as it is.
func (s *Server) OngoingAsStored(d *state.Database, c OngoingChange) json.RawMessage {
	cmd, err := s.prepareOngoing(d, c)
	if err != nil {
		kind, _ := state.FindOngoingKind(c.Kind)
		cmd.Task = state.OngoingTask{Kind: c.Kind, Name: c.Name, Definition: c.Definition, ConnectionString: state.ConnectionName{Type: kind.Connection, Name: c.ConnectionString}}
	}
	return OngoingJSON(d, cmd.Task)
}

// PastOngoingJSON returns an earlier definition of a task, without what says whether and where it runs.
func PastOngoingJSON(p state.PastDefinition) json.RawMessage {
	m := membersOf(p.Definition)
	if m.set("Name", p.Name); p.ConnectionString != "" {
		m.set("ConnectionStringName", p.ConnectionString)
	}
	return state.MustMarshal(m)
}

func (m members) setCommon(t state.OngoingTask, paused bool, to state.Assignment) {
	m.set("TaskId", t.ID)
	m.set("Name", t.Name)
	m.set("Disabled", paused)
	m.set("PinToMentorNode", to.Pinned)
	if m.set("MentorNode", nil); to.Mentor != "" {
		m.set("MentorNode", to.Mentor)
	}
}

// ShownConnection returns a connection string of d as callers see it: with masks for its secrets.
func ShownConnection(d *state.Database, stored state.ConnectionString) connection.String {
	c, _ := connection.Parse(stored.Definition) // one that cannot be read says so when it is used
	if c.Name = stored.Name; stored.ServerWide && d != nil {
		c.Database = d.Name
	}
	return c
}
