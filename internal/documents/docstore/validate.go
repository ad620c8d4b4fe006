package docstore

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// SetSchemas sets the schemas that later writes must satisfy. Any goroutine may call it.
func (s *Store) SetSchemas(schemas validation.Set) { s.schemas.Store(&schemas) }

// Schemas returns the current schemas, which the caller must not modify.
func (s *Store) Schemas() validation.Set { return *s.schemas.Load() }

// Schema returns the schema of a collection, or nil.
func (s *Store) Schema(collection string) *validation.Schema {
	if schemas := s.Schemas(); len(schemas) > 0 {
		return schemas[string(FoldCase(collection))]
	}
	return nil
}

// Validate checks a document against the schema of its collection, outside the writer. It returns
// the value for Put.ValidatedBy, which is nil after an error.
func (s *Store) Validate(id string, data jsondoc.Doc) (*validation.Schema, error) {
	if len(s.Schemas()) == 0 {
		return nil, nil
	}
	input, err := parseInput(id, data)
	if err != nil {
		return nil, err
	}
	schema := s.Schema(string(input.collectionName()))
	if err := input.validate(id, schema); err != nil {
		return nil, err
	}
	return schema, nil
}

func (d *inputDocument) validate(id string, schema *validation.Schema) error {
	if schema == nil {
		return nil
	}
	if violations := schema.Check(d.data); violations != nil {
		return &validation.Error{ID: id, Collection: string(d.collectionName()), Violations: violations}
	}
	return nil
}

// requiredSchema returns the schema against which the writer still has to check the document, or nil.
func (w *write) requiredSchema(in *Put) *validation.Schema {
	if w.err != nil || in.isExemptFromValidation() {
		return nil
	}
	if schema := w.store.Schemas()[string(w.collectionKey[:len(w.collectionKey)-1])]; schema != in.ValidatedBy {
		return schema
	}
	return nil
}

// isExemptFromValidation reports whether the put must succeed whatever the document contains. A
// cluster-wide transaction was validated before it was committed.
func (in *Put) isExemptFromValidation() bool {
	return in.Automatic || in.IndexOutput || in.ClusterTx.Index != 0 || in.SkipValidation
}

// validate rejects a document that violates schema, which may be nil.
func (w *write) validate(schema *validation.Schema) {
	if w.err == nil {
		w.err = w.input.validate(w.id, schema)
	}
}
