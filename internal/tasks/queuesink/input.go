package queuesink

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// program is a Script that is ready to run.
type program struct {
	*Script
	runner *patch.Runner
	values patch.CompareExchangeReader

	// setsMetadata is true if the script's text contains ['@metadata'. Scripts written for RavenDB
	// assign to this['@metadata'][...] without creating that object, so parseBody adds it for them.
	setsMetadata bool
	// readsMessage is true if the script's text contains "$message" or "arg", so that it may read
	// the message's properties, either as $message or from the script's arguments. messageArgs is
	// called only for such scripts, to save the work for the others.
	readsMessage bool
}

var metadataAccess = regexp.MustCompile("\\[\\s*['\"`]@metadata")

func (o *Options) newProgram(s *Script) *program {
	engine, limits := o.DB.Scripts()
	return &program{
		Script: s, runner: &patch.Runner{Engine: engine, Store: o.DB.Store(), Limits: limits, Now: o.Now}, values: o.Values,
		setsMetadata: metadataAccess.MatchString(s.Script),
		readsMessage: strings.Contains(s.Script, "$message") || strings.Contains(s.Script, "arg"),
	}
}

// MessageError reports a message that cannot be passed to a script.
type MessageError struct{ Reason string }

func (e *MessageError) Kind() fault.Kind { return fault.Invalid }

func (e *MessageError) Error() string { return e.Reason }

// plan runs the script for a message, and returns its writes without applying them.
func (p *program) plan(ctx context.Context, tx storage.Tx, m *consume.Message, planState *patch.PlanState) (*patch.Plan, error) {
	this, err := p.parseBody(m)
	if err != nil {
		return nil, err
	}
	request := &patch.Request{Change: patch.Change{Script: p.Script.Script}, Values: p.values}
	if p.readsMessage {
		if request.Change.Args, err = messageArgs(m); err != nil {
			return nil, err
		}
	}
	return p.runner.PlanScript(ctx, tx, request, this, planState)
}

// parseBody returns the value that the script receives as `this`.
func (p *program) parseBody(m *consume.Message) (jsondoc.Doc, error) {
	body := m.Body
	if m.Tombstone {
		if !p.Tombstones {
			return nil, &MessageError{
				`the record is a tombstone: set "Tombstones": true for the script, and have it look at $message.Tombstone`,
			}
		}
		body = []byte("{}")
	}
	this, err := jsondoc.Parse(body)
	if err != nil {
		return nil, &MessageError{"the message is not JSON: " + err.Error()}
	}
	switch root := this.Root(); {
	case root.Kind() != jsondoc.Object && root.Kind() != jsondoc.Array:
		return nil, &MessageError{"the message is neither a JSON object nor an array"}
	case root.Kind() == jsondoc.Object && p.setsMetadata:
		if _, has := root.Field("@metadata"); !has {
			return jsondoc.Set(this, []string{"@metadata"}, []byte("{}"))
		}
	}
	return this, nil
}

// messageArgs returns the script arguments for m. There is one, named "message", which the script
// sees as $message. It contains the message's ID, key, headers and position, but not its body.
func messageArgs(m *consume.Message) (jsondoc.Doc, error) {
	fields := map[string]any{
		"Queue": m.Queue, "Id": nil, "Key": nil, "Headers": struct{}{}, "Time": nil, "Partition": nil, "Offset": nil,
		"Tombstone": m.Tombstone,
	}
	if m.ID != "" {
		fields["Id"] = m.ID
	}
	if m.Key != "" {
		fields["Key"] = m.Key
	}
	if m.Headers != nil {
		fields["Headers"] = m.Headers
	}
	if !m.Time.IsZero() {
		fields["Time"] = string(timestamp.Append(nil, m.Time))
	}
	if m.Place != nil {
		fields["Partition"], fields["Offset"] = m.Place.Partition, m.Place.Offset
	}
	text, err := json.Marshal(map[string]any{"message": fields})
	if err != nil {
		return nil, err
	}
	return jsondoc.Parse(text)
}

// isMessageFault reports whether err was caused by the message or its script rather than by the
// node. Only such errors create dead letters.
func isMessageFault(err error) bool {
	if memory.IsBusy(err) {
		return false
	}
	if _, limit := errors.AsType[*script.LimitError](err); limit {
		return true
	}
	kind := fault.Of(err)
	return kind == fault.Invalid || kind == fault.NotFound || kind == fault.Conflict || kind == fault.TooLarge
}
