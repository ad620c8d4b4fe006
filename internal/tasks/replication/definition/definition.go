package definition

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
)

// External sends all changes of a database to the one in its connection string.
type External struct {
	Delay *timespan.Span `json:"DelayReplicationFor"`
}

// Hub lets sinks connect.
type Hub struct {
	Mode          Mode
	Delay         *timespan.Span `json:"DelayReplicationFor"` // of what it sends
	WithFiltering bool           // only registered certificates get in, each with its paths

	PreventDeletionsMode string
	Certificates         map[string]string // how old clients registered sinks
}

// PreventDeletions is the PreventDeletionsMode of a hub that applies no deletes of its sinks.
const PreventDeletions = "PreventSinkToHubDeletions"

// PreventsDeletions tells whether h ignores what its sinks delete.
func (h Hub) PreventsDeletions() bool {
	return strings.EqualFold(h.PreventDeletionsMode, PreventDeletions)
}

// Sink connects to a hub of the database in its connection string.
type Sink struct {
	HubName           string
	HubDefinitionName string // the older name of HubName
	Mode              Mode
	AccessName        string
	Paths             // narrow what the hub allows; none: all of that

	Certificate string `json:"CertificateWithPrivateKey"` // PFX or PEM, in base64
	Password    string `json:"CertificatePassword"`
}

// ParseExternal reads and checks a definition. The error is of kind fault.Invalid, as for the other kinds.
func ParseExternal(text []byte) (e External, err error) { return e, decode(text, &e) }

// ParseHub reads and checks a definition.
func ParseHub(text []byte) (Hub, error) {
	h := Hub{Mode: HubToSink}
	switch err := decode(text, &h); {
	case err != nil:
		return h, err
	case len(h.Certificates) > 0:
		return h, invalid("Certificates is not supported: register each certificate as an access of the hub")
	case h.PreventDeletionsMode != "" && !strings.EqualFold(h.PreventDeletionsMode, "None") && !h.PreventsDeletions():
		return h, invalid(`PreventDeletionsMode is %.40q: use "None" or %q`, h.PreventDeletionsMode, PreventDeletions)
	}
	return h, nil
}

// ParseSink reads and checks a definition. HubName is set whichever name it had.
func ParseSink(text []byte) (Sink, error) {
	s := Sink{Mode: HubToSink}
	if err := decode(text, &s); err != nil {
		return s, err
	}
	if s.HubName = cmp.Or(s.HubName, s.HubDefinitionName); strings.TrimSpace(s.HubName) == "" || len(s.HubName) > hubNameBytesMax {
		return s, invalid("HubName must be the name of a hub in the other database")
	}
	if s.Mode == 0 {
		return s, invalid(`Mode is "None", so nothing would be replicated: use "HubToSink", "SinkToHub" or "HubToSink,SinkToHub", or disable the task`)
	}
	return s, s.Check()
}

func decode(text []byte, into any) error {
	err := json.Unmarshal(text, into)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return invalid("%s must not be of the JSON type %s", cmp.Or(e.Field, "the definition"), e.Value)
	}
	if e, ok := errors.AsType[*json.SyntaxError](err); ok { // its text quotes the definition, which may have a key
		return invalid("the definition is not valid JSON at byte %d", e.Offset)
	}
	if _, ok := errors.AsType[*timespan.SyntaxError](err); ok {
		return invalid("DelayReplicationFor: %v", err)
	}
	return err
}

func invalid(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}
