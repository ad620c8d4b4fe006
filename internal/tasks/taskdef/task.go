package taskdef

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// SecretProperties lists the properties of definitions that are stored encrypted and shown masked.
// They occur in replication sinks.
var SecretProperties = []string{"CertificateWithPrivateKey", "CertificatePassword"}

// Task is the parsed form of an ongoing task as a client sent it.
type Task struct {
	Kind, Name       string
	ID               uint64
	Definition       json.RawMessage   // see state.OngoingTask
	Secrets          map[string]string // by property name
	ConnectionString string
	Disabled         bool
	Mentor           string
	Pinned           bool
}

// Parse parses a task of the given kind as official clients send it, without an envelope such as
// "Watcher". Unknown properties remain in the definition. Any error is a
// *state.InvalidCommandError.
func Parse(kind string, text []byte) (Task, error) {
	known, ok := state.FindOngoingKind(kind)
	if !ok {
		return Task{}, &state.InvalidCommandError{Field: "Kind", Why: fmt.Sprintf("%q is no kind of ongoing task", kind)}
	}
	m, err := ParseProperties(text)
	if err != nil {
		return Task{}, err
	}
	c := Task{Kind: known.Name, Secrets: map[string]string{}}
	err = errors.Join(m.Take("TaskId", &c.ID), m.Take("Name", &c.Name),
		m.Take("ConnectionStringName", &c.ConnectionString), m.Take("Disabled", &c.Disabled),
		m.Take("MentorNode", &c.Mentor), m.Take("PinToMentorNode", &c.Pinned))
	for _, name := range SecretProperties {
		var secret string
		if err = errors.Join(err, m.Take(name, &secret)); secret != "" {
			c.Secrets[name] = secret
			m.Set(name, redact.Mask)
		}
	}
	if known.IsEtl {
		var etlType string
		if err = errors.Join(err, m.Take("EtlType", &etlType)); etlType != "" && !strings.EqualFold(etlType, known.Connection) {
			err = errors.Join(err, &state.InvalidCommandError{
				Field: "EtlType", Why: fmt.Sprintf("is %q in a task of the type %s", etlType, known.Name),
			})
		}
		m.Set("EtlType", known.Connection)
	}
	c.Definition = state.MustMarshal(m)
	return c, err
}

// JSON returns a task as clients see it in the database record, with its secrets masked. Parse
// accepts the result.
func JSON(d *state.Database, t state.OngoingTask) json.RawMessage {
	m, task := PropertiesOf(t.Definition), d.Task(t.Task())
	m.SetCommon(t, task.Paused, state.Assignment{Mentor: task.Mentor, Pinned: task.Pinned})
	if t.ConnectionString.Type != "" {
		m.Set("ConnectionStringName", t.ConnectionString.Name)
	}
	if t.ServerWide {
		m.Set("Database", d.Name)
	}
	return state.MustMarshal(m)
}

// PastJSON returns an earlier definition of a task, without the properties that control whether and
// where it runs.
func PastJSON(p state.PastDefinition) json.RawMessage {
	m := PropertiesOf(p.Definition)
	if m.Set("Name", p.Name); p.ConnectionString != "" {
		m.Set("ConnectionStringName", p.ConnectionString)
	}
	return state.MustMarshal(m)
}

// SetCommon sets the properties that identify the task and control whether and where it runs.
func (p Properties) SetCommon(t state.OngoingTask, paused bool, to state.Assignment) {
	p.Set("TaskId", t.ID)
	p.Set("Name", t.Name)
	p.Set("Disabled", paused)
	p.Set("PinToMentorNode", to.Pinned)
	if p.Set("MentorNode", nil); to.Mentor != "" {
		p.Set("MentorNode", to.Mentor)
	}
}
