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
	Kind, Name string
	ID         uint64
	Definition json.RawMessage   // the remaining properties, with secrets masked; see state.OngoingTask
	Secrets    map[string]string // the values of the SecretProperties, by property name
	// ConnectionString is the name of the task's connection string.
	ConnectionString string
	Disabled         bool
	// Mentor is the tag of the node on which the task should run; empty means any member. Clients
	// call it MentorNode. It is unrelated to the mentor of a replica.
	Mentor string
	// Pinned means that the task runs only on the mentor node.
	Pinned bool
}

// Parse parses a task of the given kind as official clients send it. Some requests wrap the task in
// another object, for example under the property "Watcher"; the caller must remove that wrapper.
// Unknown properties remain in the definition. Any error is a *state.InvalidCommandError.
func Parse(kind string, text []byte) (Task, error) {
	kindInfo, ok := state.FindOngoingKind(kind)
	if !ok {
		return Task{}, &state.InvalidCommandError{Field: "Kind", Reason: fmt.Sprintf("%q is not a kind of ongoing task", kind)}
	}
	props, err := ParseProperties(text)
	if err != nil {
		return Task{}, err
	}
	task := Task{Kind: kindInfo.Name, Secrets: map[string]string{}}
	err = errors.Join(props.Take("TaskId", &task.ID), props.Take("Name", &task.Name),
		props.Take("ConnectionStringName", &task.ConnectionString), props.Take("Disabled", &task.Disabled),
		props.Take("MentorNode", &task.Mentor), props.Take("PinToMentorNode", &task.Pinned))
	for _, name := range SecretProperties {
		var secret string
		if err = errors.Join(err, props.Take(name, &secret)); secret != "" {
			task.Secrets[name] = secret
			props.Set(name, redact.Mask)
		}
	}
	if kindInfo.IsEtl {
		var etlType string
		if err = errors.Join(err, props.Take("EtlType", &etlType)); etlType != "" && !strings.EqualFold(etlType, kindInfo.EtlType()) {
			err = errors.Join(err, &state.InvalidCommandError{
				Field: "EtlType", Reason: fmt.Sprintf("is %q in a task of the type %s", etlType, kindInfo.Name),
			})
		}
		props.Set("EtlType", kindInfo.EtlType())
	}
	task.Definition = state.MustMarshal(props)
	return task, err
}

// JSON returns a task as clients see it in the database record, with its secrets masked. Parse
// accepts the result.
func JSON(d *state.Database, t state.OngoingTask) json.RawMessage {
	props, task := DecodeProperties(t.Definition), d.Task(t.Task())
	props.SetCommon(t, task.Paused, state.Assignment{Mentor: task.Mentor, Pinned: task.Pinned})
	if t.ConnectionString.Type != "" {
		props.Set("ConnectionStringName", t.ConnectionString.Name)
	}
	if t.ServerWide {
		props.Set("Database", d.Name)
	}
	return state.MustMarshal(props)
}

// PastJSON returns the JSON of an earlier definition of a task, without the properties that control
// whether and where it runs.
func PastJSON(p state.PastDefinition) json.RawMessage {
	props := DecodeProperties(p.Definition)
	if props.Set("Name", p.Name); p.ConnectionString != "" {
		props.Set("ConnectionStringName", p.ConnectionString)
	}
	return state.MustMarshal(props)
}

// SetCommon sets the properties that identify the task and control whether and where it runs.
func (p Properties) SetCommon(t state.OngoingTask, paused bool, assignment state.Assignment) {
	p.Set("TaskId", t.ID)
	p.Set("Name", t.Name)
	p.Set("Disabled", paused)
	p.Set("PinToMentorNode", assignment.Pinned)
	if p.Set("MentorNode", nil); assignment.Mentor != "" {
		p.Set("MentorNode", assignment.Mentor)
	}
}
