package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
)

// SetRevisionPolicies sets the policies for all writes that start afterwards. nil disables
// revisions. The caller must not modify p afterwards.
func (s *Store) SetRevisionPolicies(p *docpolicy.RevisionConfig) { s.revisionPolicies.Store(p) }

// SetConflictRevisionPolicy sets the policy for the revisions that are saved from conflicts,
// starting with the next resolution. nil selects the default, which saves all versions and keeps up
// to 1024 per document.
func (s *Store) SetConflictRevisionPolicy(p *docpolicy.Revisions) {
	if p == nil {
		keep := int64(conflictRevisionsKept)
		p = &docpolicy.Revisions{Keep: &keep}
	}
	s.conflictPolicy.Store(p)
}

// EmbeddingsCollectionPrefix starts the names of the collections that embeddings tasks write. The
// default policy does not apply to them, because a revert would bring back outdated vectors.
const EmbeddingsCollectionPrefix = "@embeddings/"

// hiLoKey is the collection key of the HiLo documents.
var hiLoKey = []byte("@hilo\x00")

// revisionPolicy returns the active policy of a collection, or nil if it keeps no revisions. key
// includes the trailing zero byte.
func (s *Store) revisionPolicy(key []byte) *docpolicy.Revisions {
	return s.configuredPolicy(key).IfEnabled()
}

// configuredPolicy returns the policy of a collection even if it is disabled, or nil if there is
// none. key includes the trailing zero byte.
func (s *Store) configuredPolicy(key []byte) *docpolicy.Revisions {
	p := s.revisionPolicies.Load()
	if p == nil {
		return nil
	}
	if policy, ok := p.Collections[string(bytes.TrimSuffix(key, []byte{0}))]; ok {
		return &policy
	}
	if bytes.Equal(key, hiLoKey) || isBookkeepingKey(key) || bytes.HasPrefix(key, []byte(EmbeddingsCollectionPrefix)) {
		return nil
	}
	return p.Default
}
