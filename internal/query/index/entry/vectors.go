package entry

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
)

// LoadVectors returns the vectors that an embeddings task has stored, as the value of a vector field.
// If the source collection is empty, it is taken from the source document.
func LoadVectors(c MapContext, stored embedding.Stored) (jsondoc.Doc, error) {
	if stored.SourceCollection == "" {
		metadata, err := c.Metadata(stored.SourceID)
		if err != nil {
			return nil, err
		}
		collection, _ := metadata.Field("@collection")
		stored.SourceCollection = collection.Str()
	}
	load := func(id, collection string) (jsondoc.Value, bool, error) {
		item, ok, err := c.Load(id, collection)
		return item.Value, ok, err
	}
	return stored.Load(embedding.DocumentReader{Document: load, Attachment: c.Attachment})
}
