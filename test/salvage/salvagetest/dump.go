package salvagetest

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// ReadDump returns the JSON text of each document in a dump, by lowercase ID. A duplicate ID fails
// the test.
func ReadDump(t testing.TB, fs vfs.FS, name string) map[string]string {
	t.Helper()
	compressed, err := vfs.ReadFile(fs, name)
	must(t, err)
	gz, err := gzip.NewReader(bytes.NewReader(compressed))
	must(t, err)
	text, err := io.ReadAll(gz)
	must(t, err)
	var dump struct {
		BuildVersion                                              int
		Docs                                                      []json.RawMessage
		Attachments, CounterGroups, TimeSeries, RevisionDocuments json.RawMessage
		TimeSeriesDeletedRanges, Conflicts                        json.RawMessage
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	must(t, decoder.Decode(&dump))
	if dump.BuildVersion == 0 {
		t.Errorf("%s: no BuildVersion", name)
	}
	documents := map[string]string{}
	for _, doc := range dump.Docs {
		var head struct {
			Metadata struct {
				ID string `json:"@id"`
			} `json:"@metadata"`
		}
		must(t, json.Unmarshal(doc, &head))
		id := strings.ToLower(head.Metadata.ID)
		if _, duplicate := documents[id]; duplicate || id == "" {
			t.Errorf("%s: the ID %q is a duplicate or is empty", name, id)
		}
		documents[id] = string(doc)
	}
	return documents
}

// rowDocumentID returns the lowercase document ID in the row of a document or a tombstone.
func rowDocumentID(t testing.TB, b []byte) string {
	t.Helper()
	r, _, err := row.Decode(b)
	must(t, err)
	return string(r.Field(docrow.FieldKey))
}
