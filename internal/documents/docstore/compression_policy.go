package docstore

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CompressionPolicy says whose bodies are compressed with dictionaries that are trained on them. All others are only compressed when they are
// long. The zero policy compresses none.
type CompressionPolicy struct {
	All         bool            // documents of all collections
	Collections map[string]bool // by lower-case name
	Revisions   bool            // of all collections
}

// defaultCompression is in force where nothing was configured: revisions are many, alike, and seldom read.
var defaultCompression = CompressionPolicy{Revisions: true}

// SetCompressionPolicy puts another policy into force, for all writes that begin after it; nil is the default. What is stored stays as it is, and
// can be read, until it is written again. p must not be changed any more.
func (s *Store) SetCompressionPolicy(p *CompressionPolicy) {
	if p == nil {
		p = &defaultCompression
	}
	s.packing.Store(p)
}

// packs says whether documents of a collection are compressed with a dictionary. key has the zero byte behind.
func (p *CompressionPolicy) packs(key []byte) bool {
	return p.All || len(p.Collections) > 0 && p.Collections[string(key[:len(key)-1])]
}

// ParseCompressionPolicy reads a configuration as clients put it. Empty and null are none: nil. fault.Invalid.
func ParseCompressionPolicy(text []byte) (*CompressionPolicy, error) {
	var in *struct {
		Collections                               []string
		CompressRevisions, CompressAllCollections bool
	}
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, fault.Errorf(fault.Invalid, "configuration of compression: %s", Misfit(err))
	}
	if in == nil {
		return nil, nil
	}
	p := &CompressionPolicy{All: in.CompressAllCollections, Revisions: in.CompressRevisions, Collections: make(map[string]bool, len(in.Collections))}
	for _, name := range in.Collections {
		if name == "" {
			return nil, fault.Errorf(fault.Invalid, "configuration of compression: a collection has no name")
		}
		p.Collections[string(appendFolded(nil, name))] = true
	}
	return p, nil
}
