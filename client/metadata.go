package client

import (
	"bytes"
	"encoding/json"
	"maps"
	"strings"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// Names of the @metadata properties that both the client and the server use.
const (
	metaKey          = "@metadata"
	metaCollection   = "@collection"
	metaID           = "@id"
	metaChangeVector = "@change-vector"
	metaLastModified = "@last-modified"
	metaProjection   = "@projection"
)

// Metadata holds the metadata of a document, which is stored in its @metadata property. Changes to
// the metadata of a tracked document are saved by [Session.SaveChanges].
//
// Keys that start with "@" are reserved, but "@collection", "@expires" and "@refresh" may be set.
// Numbers are represented as [json.Number].
type Metadata map[string]any

// serverOwnedMetadata lists the metadata properties that the server maintains. The client does not
// send them.
var serverOwnedMetadata = [...]string{
	metaID, metaChangeVector, metaLastModified, "@flags", "@attachments", "@counters", "@timeseries", "@index-score",
	"@spatial", metaProjection,
}

// A rawDocument is an undecoded document from the server, with the parts of its metadata that the
// client needs.
type rawDocument struct {
	text         []byte // JSON without @metadata
	metadata     Metadata
	id           string
	changeVector string
	projection   bool // computed by a query, not a stored document
}

// parseDocument splits a JSON document into its content and its metadata.
func parseDocument(text json.RawMessage) (rawDocument, error) {
	members, err := jsonedit.ParseObject(text)
	if err != nil {
		return rawDocument{}, err
	}
	members, metadata := members.Without(metaKey)
	d := rawDocument{text: members.Append(make([]byte, 0, len(text))), metadata: Metadata{}}
	if metadata != nil {
		dec := json.NewDecoder(bytes.NewReader(metadata))
		dec.UseNumber()
		if err := dec.Decode(&d.metadata); err != nil {
			return rawDocument{}, err
		}
	}
	d.id = d.metadata.stringValue(metaID)
	d.changeVector = d.metadata.stringValue(metaChangeVector)
	d.projection, _ = d.metadata[metaProjection].(bool)
	return d, nil
}

func (m Metadata) stringValue(name string) string {
	s, _ := m[name].(string)
	return s
}

// Collection returns the name of the document's collection. It is empty for an unsaved document
// that has no collection.
func (m Metadata) Collection() string { return m.stringValue(metaCollection) }

// marshalForSave returns the JSON of the metadata that is sent to the server. Properties are sorted
// by name, so equal JSON means unchanged metadata.
func (m Metadata) marshalForSave() ([]byte, error) {
	writable := maps.Clone(m)
	for _, name := range serverOwnedMetadata {
		delete(writable, name)
	}
	return jsonedit.Marshal(writable)
}

// sameID reports whether a and b identify the same document. IDs are case-insensitive.
func sameID(a, b string) bool { return idKey(a) == idKey(b) }

// idKey returns the normalized form of id that a session uses as a map key.
func idKey(id string) string { return strings.ToLower(id) }
