package docpolicy

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Compression selects the bodies that are compressed with trained dictionaries. Other bodies
// are compressed only if they are long. The zero policy selects none.
type Compression struct {
	All         bool            // the documents of all collections
	Collections map[string]bool // by lower-case name
	Revisions   bool            // the revisions of all collections
}

// Compresses reports whether the documents of a collection are compressed with a dictionary. key
// includes the trailing zero byte.
func (p *Compression) Compresses(key []byte) bool {
	return p.All || len(p.Collections) > 0 && p.Collections[string(key[:len(key)-1])]
}

// ParseCompression parses a compression configuration in the client JSON format. It returns
// nil for empty text and for null. Errors have the kind fault.Invalid.
func ParseCompression(text []byte) (*Compression, error) {
	var in *struct {
		Collections                               []string
		CompressRevisions, CompressAllCollections bool
	}
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, fault.Errorf(fault.Invalid, "compression configuration: %s", jsonerror.Describe(err))
	}
	if in == nil {
		return nil, nil
	}
	p := &Compression{
		All: in.CompressAllCollections, Revisions: in.CompressRevisions, Collections: make(map[string]bool, len(in.Collections)),
	}
	for _, name := range in.Collections {
		if name == "" {
			return nil, fault.Errorf(fault.Invalid, "compression configuration: collection names must not be empty")
		}
		p.Collections[string(docrow.AppendFolded(nil, name))] = true
	}
	return p, nil
}
