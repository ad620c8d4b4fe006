package docapi

import (
	"encoding/json"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

var jsonKindNames = [...]string{
	jsondoc.Null: "Null", jsondoc.Bool: "Boolean", jsondoc.Number: "Number", jsondoc.String: "String",
	jsondoc.Array: "Array", jsondoc.Object: "Object",
}

// describeCollection samples a collection, or all documents if name is empty.
func describeCollection(r *web.Request, name string, opts schema.Options) (d *schema.Description, err error) {
	err = r.View(func(tx *storage.ReadTx) error {
		d, err = schema.Describe(r.HTTP.Context(), schema.Collection{Tx: tx, Store: r.DB.Store().Documents(), Name: name}, opts)
		return err
	})
	return d, err
}

// getSchema returns the fields of a collection, with their types, the number of documents that have
// them, and sample values.
func (h *handler) getSchema(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of a collection"}
	}
	sample, err := r.IntParam("sample", schema.SampleDefault)
	if err != nil || sample < 1 || sample > schema.SampleMax {
		return &web.InvalidError{
			What: "parameter sample", Value: r.Params.Get("sample"),
			Want: "a number of documents from 1 to " + strconv.Itoa(schema.SampleMax),
		}
	}
	description, err := describeCollection(r, name, schema.Options{Sample: sample})
	if err != nil {
		return err
	}
	type field struct {
		Path    string
		Count   int
		Types   map[string]int
		Samples []json.RawMessage
	}
	fields := make([]field, len(description.Fields))
	for i, f := range description.Fields {
		fields[i] = field{Path: f.Path, Count: f.Count, Types: map[string]int{}, Samples: f.Samples}
		for _, t := range f.Types {
			fields[i].Types[unicode15.ToLower(jsonKindNames[t.Kind])] = t.Count
		}
	}
	return r.JSON(struct {
		Collection string
		Documents  int64
		Sampled    int
		Truncated  bool
		Fields     []field
	}{description.Collection, description.Documents, description.Sampled, description.Truncated, fields})
}

// getCollectionFields returns the fields of the documents in a collection, or of all documents, for
// autocompletion. It uses a small sample, because the user is waiting while typing.
func (h *handler) getCollectionFields(r *web.Request) error {
	description, err := describeCollection(r, r.Params.Get("collection"), schema.Options{Sample: completionSampleSize, Metadata: true})
	if err != nil {
		return err
	}
	type field struct {
		Name      string
		Types     []string
		Documents int
	}
	fields := make([]field, len(description.Fields))
	for i, f := range description.Fields {
		fields[i] = field{Name: f.Path, Documents: f.Count}
		for _, t := range f.Types {
			fields[i].Types = append(fields[i].Types, jsonKindNames[t.Kind])
		}
	}
	return r.JSON(struct {
		DocumentsSampled int
		Fields           []field
		IsCut            bool // the list of fields is truncated
	}{description.Sampled, fields, description.Truncated})
}
