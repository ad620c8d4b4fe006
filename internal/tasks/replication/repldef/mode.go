package repldef

import (
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Mode is a bit set of the directions in which changes flow between a hub and a sink.
type Mode uint8

// The directions of a Mode.
const (
	HubToSink Mode = 1 << iota
	SinkToHub
)

// ParseMode parses "None", "HubToSink", "SinkToHub", or both directions separated by a comma. The
// error is of kind fault.Invalid.
func ParseMode(text string) (m Mode, err error) {
	for part := range strings.SplitSeq(text, ",") {
		switch unicode15.ToLower(strings.TrimSpace(part)) {
		case "hubtosink":
			m |= HubToSink
		case "sinktohub":
			m |= SinkToHub
		case "none":
		default:
			return 0, invalidf(`Mode is %.40q: use "HubToSink", "SinkToHub" or "HubToSink,SinkToHub"`, text)
		}
	}
	return m, nil
}

// Has reports whether m includes a direction.
func (m Mode) Has(direction Mode) bool { return m&direction != 0 }

func (m Mode) String() string {
	return [...]string{"None", "HubToSink", "SinkToHub", "HubToSink,SinkToHub"}[m&(HubToSink|SinkToHub)]
}

// MarshalText encodes m in the form that ParseMode accepts.
func (m Mode) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalJSON decodes a mode with ParseMode. It leaves m unchanged for null. Any other value that
// is not a string is passed to ParseMode as JSON text, so that the error quotes it.
func (m *Mode) UnmarshalJSON(data []byte) (err error) {
	if string(data) == "null" {
		return nil
	}
	var text string
	if json.Unmarshal(data, &text) != nil {
		text = string(data)
	}
	*m, err = ParseMode(text)
	return err
}
