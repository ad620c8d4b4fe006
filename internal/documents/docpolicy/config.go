package docpolicy

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// Config holds all rules for the writes of one database. It is immutable once a store has it. The
// zero value describes a sole replica without policies.
type Config struct {
	Revisions         *RevisionConfig // nil disables revisions
	ConflictRevisions *Revisions      // nil selects the default; see ConflictPolicy
	KeptConflicts     *KeptConflicts  // nil keeps none
	Compression       *Compression    // nil compresses only revisions with dictionaries
	Schemas           validation.Set
	// HasArchival is true if data archival is configured, even if it is disabled. Otherwise
	// @archived and an invalid @archive-at are ordinary metadata.
	HasArchival bool

	HasOtherReplicas bool // other replicas of the database also accept writes
	HasExternalPeers bool // the database replicates with databases outside its group
	IsStrict         bool // the log orders the writes of all replicas

	// StoresOrigins is true from cluster version 6 on. Earlier builds cannot read rows with origins.
	StoresOrigins bool
	// ReplicatesRetention is true from cluster version 10 on. A replica then tells the others which
	// revisions its policy has removed. In earlier builds, each replica applies the policy itself.
	ReplicatesRetention bool
	// StoresCompactBodies is true if the node can use cluster version 10. Earlier builds cannot read them.
	StoresCompactBodies bool
}

// HasPeers reports whether other replicas or external databases receive this replica's writes and
// accept writes of their own.
func (c *Config) HasPeers() bool { return c.HasOtherReplicas || c.HasExternalPeers }

// HasConcurrentWriters reports whether a version can arrive that is concurrent with a local write.
func (c *Config) HasConcurrentWriters() bool {
	return c.HasExternalPeers || c.HasOtherReplicas && !c.IsStrict
}

// RevisionPolicy returns the active policy of a collection, or nil if it keeps no revisions. Like
// all methods of Config, it takes a collection key: the lower-case name and a zero byte.
func (c *Config) RevisionPolicy(key []byte) *Revisions { return c.ConfiguredPolicy(key).IfEnabled() }

// ConfiguredPolicy returns the revision policy of a collection even if it is disabled, or nil if
// there is none.
func (c *Config) ConfiguredPolicy(key []byte) *Revisions {
	if c.Revisions == nil {
		return nil
	}
	name := bytes.TrimSuffix(key, []byte{0})
	if policy, ok := c.Revisions.Collections[string(name)]; ok {
		return new(policy)
	}
	if string(name) == HiLoCollection || IsBookkeepingKey(key) || bytes.HasPrefix(name, []byte(EmbeddingsCollectionPrefix)) {
		return nil
	}
	return c.Revisions.Default
}

// PurgesOnDelete reports whether a delete in a collection removes the document's revisions.
func (c *Config) PurgesOnDelete(key []byte) bool {
	policy := c.RevisionPolicy(key)
	return policy != nil && policy.PurgeOnDelete
}

// conflictRevisionsKept is the default number of conflict revisions that a document keeps. There is
// no minimum age, because a burst of conflicts could fill the disk within it.
const conflictRevisionsKept = 1024

// ConflictPolicy returns the policy for the revisions that are saved from conflicts. It is never nil.
func (c *Config) ConflictPolicy() *Revisions {
	if c.ConflictRevisions == nil {
		return &Revisions{Keep: new(int64(conflictRevisionsKept))}
	}
	return c.ConflictRevisions
}

// ConflictRetention returns the policy that limits a history after a conflict has added to it: the
// policy of the collection, or else ConflictPolicy.
func (c *Config) ConflictRetention(key []byte) *Revisions {
	return cmp.Or(c.RevisionPolicy(key), c.ConflictPolicy())
}

// CompressesDocuments reports whether the documents of a collection are compressed with a dictionary.
func (c *Config) CompressesDocuments(key []byte) bool {
	return c.Compression != nil && c.Compression.Compresses(key)
}

// CompressesRevisions reports whether revisions are compressed with a dictionary. They are by
// default, because they are numerous, similar and rarely read.
func (c *Config) CompressesRevisions() bool { return c.Compression == nil || c.Compression.Revisions }

// Schema returns the schema of a collection, or nil.
func (c *Config) Schema(key []byte) *validation.Schema { return c.Schemas[string(key[:len(key)-1])] }

// KeptConflicts selects the documents that go into conflict when another replica sends a concurrent
// version. For all other documents, the latest version wins.
type KeptConflicts struct {
	All         bool
	Collections []string // case-insensitive
}

// KeepsConflicts reports whether concurrent versions in a collection are kept as a conflict.
func (c *Config) KeepsConflicts(key []byte) bool {
	matches := func(name string) bool { return bytes.Equal(docrow.KeyPrefix(name), key) }
	return c.KeptConflicts != nil && (c.KeptConflicts.All || slices.ContainsFunc(c.KeptConflicts.Collections, matches))
}
