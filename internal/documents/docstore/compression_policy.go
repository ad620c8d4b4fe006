package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
)

// defaultCompression applies if nothing is configured. Revisions are numerous, similar and rarely
// read.
var defaultCompression = docpolicy.Compression{Revisions: true}

// SetCompressionPolicy sets the policy for all writes that start afterwards. nil selects the
// default. Stored bodies keep their form, and remain readable, until they are written again. The
// caller must not modify p afterwards.
func (s *Store) SetCompressionPolicy(p *docpolicy.Compression) {
	if p == nil {
		p = &defaultCompression
	}
	s.compressionPolicy.Store(p)
}
