package docstore

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CompressionPolicy selects the bodies that are compressed with trained dictionaries. Other bodies
// are compressed only if they are long. The zero policy selects none.
type CompressionPolicy struct {
	All         bool            // the documents of all collections
	Collections map[string]bool // by lower-case name
	Revisions   bool            // the revisions of all collections
}

// defaultCompression applies if nothing is configured. Revisions are numerous, similar and rarely
// read.
var defaultCompression = CompressionPolicy{Revisions: true}

// SetCompressionPolicy sets the policy for all writes that start afterwards. nil selects the
// default. Stored bodies keep their form, and remain readable, until they are written again. The
// caller must not modify p afterwards.
func (s *Store) SetCompressionPolicy(p *CompressionPolicy) {
	if p == nil {
		p = &defaultCompression
	}
	s.compressionPolicy.Store(p)
}

// compresses reports whether the documents of a collection are compressed with a dictionary. key
// includes the trailing zero byte.
func (p *CompressionPolicy) compresses(key []byte) bool {
	return p.All || len(p.Collections) > 0 && p.Collections[string(key[:len(key)-1])]
}

// ParseCompressionPolicy parses a compression configuration in the client JSON format. It returns
// nil for empty text and for null. Errors have the kind fault.Invalid.
func ParseCompressionPolicy(text []byte) (*CompressionPolicy, error) {
	var in *struct {
		Collections                               []string
		CompressRevisions, CompressAllCollections bool
	}
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, fault.Errorf(fault.Invalid, "compression configuration: %s", DescribeJSONError(err))
	}
	if in == nil {
		return nil, nil
	}
	p := &CompressionPolicy{
		All: in.CompressAllCollections, Revisions: in.CompressRevisions, Collections: make(map[string]bool, len(in.Collections)),
	}
	for _, name := range in.Collections {
		if name == "" {
			return nil, fault.Errorf(fault.Invalid, "compression configuration: collection names must not be empty")
		}
		p.Collections[string(appendFolded(nil, name))] = true
	}
	return p, nil
}
