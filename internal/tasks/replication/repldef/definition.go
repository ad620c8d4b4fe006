package repldef

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
)

// External defines a task that sends all changes of a database to the database in its connection
// string.
type External struct {
	// Delay is how long the task holds back each change before it sends it.
	Delay *timespan.Span `json:"DelayReplicationFor"`
}

// Hub defines a task that accepts connections from sinks.
type Hub struct {
	Mode  Mode
	Delay *timespan.Span `json:"DelayReplicationFor"` // applies to the changes that the hub sends
	// only sinks with a registered certificate may connect, each limited to the Paths registered
	// with it
	WithFiltering bool

	// PreventDeletionsMode is empty, "None" or the constant PreventDeletions.
	PreventDeletionsMode string
	Certificates         map[string]string // how old clients registered sinks; not supported
}

// PreventDeletions is the PreventDeletionsMode of a hub that ignores deletes from its sinks.
const PreventDeletions = "PreventSinkToHubDeletions"

// PreventsDeletions reports whether h ignores deletes from its sinks.
func (h Hub) PreventsDeletions() bool {
	return strings.EqualFold(h.PreventDeletionsMode, PreventDeletions)
}

// Sink defines a task that connects to a hub of the database in its connection string.
type Sink struct {
	HubName           string
	HubDefinitionName string // the older name of HubName
	Mode              Mode
	// AccessName is the name under which the sink's certificate is registered at the hub. It is
	// only shown in the task's status.
	AccessName string
	Paths      // narrows the paths that the hub allows; empty means no further restriction

	Certificate string `json:"CertificateWithPrivateKey"` // PFX or PEM, in base64
	Password    string `json:"CertificatePassword"`
}

// ParseExternal parses and validates the definition of an external replication task. As with
// ParseHub and ParseSink, errors are of kind fault.Invalid.
func ParseExternal(text []byte) (e External, err error) { return e, decode(text, &e) }

// ParseHub parses and validates a hub definition.
func ParseHub(text []byte) (Hub, error) {
	h := Hub{Mode: HubToSink}
	switch err := decode(text, &h); {
	case err != nil:
		return h, err
	case len(h.Certificates) > 0:
		return h, invalidf("Certificates is not supported: register each certificate as an access of the hub")
	case h.PreventDeletionsMode != "" && !strings.EqualFold(h.PreventDeletionsMode, "None") && !h.PreventsDeletions():
		return h, invalidf(`PreventDeletionsMode is %.40q: use "None" or %q`, h.PreventDeletionsMode, PreventDeletions)
	}
	return h, nil
}

// ParseSink parses and validates a sink definition. It sets HubName from either of its two property
// names.
func ParseSink(text []byte) (Sink, error) {
	s := Sink{Mode: HubToSink}
	if err := decode(text, &s); err != nil {
		return s, err
	}
	if s.HubName = cmp.Or(s.HubName, s.HubDefinitionName); strings.TrimSpace(s.HubName) == "" || len(s.HubName) > hubNameBytesMax {
		return s, invalidf("HubName must be the name of a hub in the other database")
	}
	if s.Mode == 0 {
		return s, invalidf(`Mode is "None", so nothing would be replicated: use "HubToSink", "SinkToHub" or "HubToSink,SinkToHub", or disable the task`)
	}
	return s, s.Check()
}

// decode unmarshals a JSON definition, and turns decoding errors into errors of kind fault.Invalid
// that make sense to a user.
func decode(text []byte, into any) error {
	err := json.Unmarshal(text, into)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return invalidf("%s must not be of the JSON type %s", cmp.Or(e.Field, "the definition"), e.Value)
	}
	// Report only the offset. The text of err quotes from the definition, which may contain a
	// private key.
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		return invalidf("the definition is not valid JSON at byte %d", e.Offset)
	}
	if _, ok := errors.AsType[*timespan.SyntaxError](err); ok {
		return invalidf("DelayReplicationFor: %v", err)
	}
	return err
}

func invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}
