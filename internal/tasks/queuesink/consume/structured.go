package consume

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// IdentifyStructured sets m.ID and m.Source from the body if contentType denotes a CloudEvent in
// structured mode. In that mode the event's attributes, such as "id" and "source", are properties
// of the JSON body instead of message headers.
func (m *Message) IdentifyStructured(contentType string) {
	if !strings.HasPrefix(unicode15.ToLower(contentType), "application/cloudevents+json") {
		return
	}
	event, err := jsondoc.Parse(m.Body)
	if err != nil {
		return // the sink reports invalid JSON later
	}
	if id, _ := event.Root().Field("id"); id.Kind() == jsondoc.String {
		source, _ := event.Root().Field("source")
		m.ID, m.Source = id.Str(), source.Str()
	}
}
