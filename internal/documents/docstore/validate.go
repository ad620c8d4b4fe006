package docstore

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/documents/version"
)

// Schema returns the schema of a collection, or nil.
func (s *Store) Schema(collection string) *validation.Schema {
	if schemas := s.Config().Schemas; len(schemas) > 0 {
		return schemas[string(FoldCase(collection))]
	}
	return nil
}

// CheckPut validates a document and its complete ID without consulting the store, for example
// before a cluster-wide transaction is proposed. It returns an *InvalidIDError or an
// *InvalidDocumentError if every store would reject the document.
func CheckPut(id string, data jsondoc.Doc) error {
	if err := checkID(id); err != nil {
		return err
	}
	_, err := version.ParseInput(id, data)
	return err
}

// ReadCollection returns the collection in which Put would store a document, or "" for none.
func ReadCollection(id string, data jsondoc.Doc) (string, error) {
	input, err := version.ParseInput(id, data)
	if name := string(input.CollectionName()); name != EmptyCollection {
		return name, err
	}
	return "", err
}

// CheckID returns an *InvalidIDError if id is not a valid document ID.
func CheckID(id string) error { return checkID(id) }
