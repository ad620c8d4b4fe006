package bundle

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/documents/version"
)

// Validate checks a document against the schema of its collection. It may wait for memory, so the writer
// must not call it with an account. It returns the value for docstore.Put.Verdict, also together with the
// error that refuses the document. The verdict is nil if there is no schema, or the check was interrupted.
func (s *Store) Validate(ctx context.Context, id string, data jsondoc.Doc) (*validation.Verdict, error) {
	if len(s.Config().Schemas) == 0 {
		return nil, nil
	}
	input, err := version.ParseInput(id, data)
	if err != nil {
		return nil, err
	}
	schema := s.Schema(string(input.CollectionName()))
	if schema == nil {
		return nil, nil
	}
	verdict, err := schema.Check(ctx, data)
	if err != nil {
		return nil, err
	}
	return verdict, input.Validate(id, schema, verdict)
}
