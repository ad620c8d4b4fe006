package version

import (
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Source identifies the kind of a write, and selects its rules.
type Source uint8

// The sources.
const (
	User               Source = iota // a put, patch or delete
	Import                           // a document from a dump or another file
	Revert                           // an earlier body from a revision
	Recovery                         // a single document that a user takes from a backup
	Metadata                         // a user schedules an archival, or unarchives
	Job                              // an expiration, a refresh, or the retry of a dead letter
	Archival                         // the job that archives documents
	Resolution                       // the server resolves a conflict
	IndexOutput                      // the result of a map-reduce index
	Extension                        // a change to the lists of attachments, counters or time series
	ImportedExtension                // the same, for extensions that an imported document already had
	RestoredExtension                // the same, for extensions from a backup or another replica
	ForcedRevision                   // a user asks for the first revision of a document
	ClusterWide                      // a cluster-wide write, on the node that proposes it
	OrderedClusterTx                 // a cluster-wide write in a strict database, which a write set orders
	CommittedClusterTx               // a cluster-wide write whose log entry holds no version
	Backup                           // the restore of a whole database
	sourceCount
)

// The columns of the table of rules. Their zero values are invalid, so that a test finds empty cells.
type (
	schemaRule   uint8
	archivedRule uint8
	rankRule     uint8
	timeRule     uint8
	revisionRule uint8
)

const (
	schemaChecked schemaRule = iota + 1
	schemaExempt
)

const (
	archivedKept      archivedRule = iota + 1
	archivedRequested              // Request.Archive decides
	archivedPrepared               // the same, and the proposer has already removed a stray @archived
	archivedSet
	archivedGiven // the flag and the body stay as they are
)

const (
	rankNew         rankRule = iota + 1 // a user's write, which outranks all that it has seen
	rankAboveOrigin                     // just above the version that it replaces
	rankOfOrigin                        // equal to the version that it replaces
	rankLowest                          // loses to any other version, and is not replicated
	rankByLog                           // by the Raft index, which the caller adds
	rankGiven                           // no new write: the change vector stays as it is
)

const (
	timeNow  timeRule = iota + 1 // or Request.At, if that is set
	timeKept                     // the time of the stored version
)

const (
	revisionByPolicy revisionRule = iota + 1
	revisionForced
	revisionNone
)

const (
	// inheritedFlags are the flags that every write takes from the document that it replaces.
	inheritedFlags = docrow.HasRevisions | docrow.HasExtensions | docrow.Archived
	outputFlags    = docrow.Artificial | docrow.FromIndex
)

// rule holds the rules for the writes of one Source.
type rule struct {
	schema    schemaRule
	archived  archivedRule
	rank      rankRule
	time      timeRule
	revision  revisionRule
	setFlags  docrow.Flags
	keptFlags docrow.Flags // in addition to inheritedFlags
}

var rules = [sourceCount]rule{
	User:               {schemaChecked, archivedKept, rankNew, timeNow, revisionByPolicy, 0, 0},
	Import:             {schemaChecked, archivedRequested, rankNew, timeNow, revisionByPolicy, 0, 0},
	Revert:             {schemaChecked, archivedKept, rankNew, timeNow, revisionByPolicy, docrow.Reverted | docrow.HasRevisions, 0},
	Recovery:           {schemaExempt, archivedRequested, rankNew, timeNow, revisionByPolicy, 0, 0},
	Metadata:           {schemaExempt, archivedRequested, rankNew, timeNow, revisionByPolicy, 0, 0},
	Job:                {schemaExempt, archivedKept, rankAboveOrigin, timeNow, revisionByPolicy, 0, 0},
	Archival:           {schemaExempt, archivedSet, rankAboveOrigin, timeNow, revisionNone, 0, outputFlags},
	Resolution:         {schemaExempt, archivedKept, rankAboveOrigin, timeNow, revisionByPolicy, 0, 0},
	IndexOutput:        {schemaExempt, archivedKept, rankLowest, timeNow, revisionNone, outputFlags, 0},
	Extension:          {schemaExempt, archivedGiven, rankOfOrigin, timeNow, revisionByPolicy, 0, 0},
	ImportedExtension:  {schemaExempt, archivedGiven, rankOfOrigin, timeKept, revisionNone, 0, 0},
	RestoredExtension:  {schemaExempt, archivedGiven, rankGiven, timeKept, revisionNone, 0, 0},
	ForcedRevision:     {schemaExempt, archivedGiven, rankOfOrigin, timeNow, revisionForced, docrow.HasRevisions, 0},
	ClusterWide:        {schemaChecked, archivedKept, rankByLog, timeNow, revisionByPolicy, docrow.FromClusterTransaction, 0},
	OrderedClusterTx:   {schemaChecked, archivedKept, rankNew, timeNow, revisionByPolicy, docrow.FromClusterTransaction, 0},
	CommittedClusterTx: {schemaExempt, archivedPrepared, rankByLog, timeNow, revisionByPolicy, docrow.FromClusterTransaction, 0},
	Backup:             {schemaExempt, archivedGiven, rankGiven, timeKept, revisionNone, 0, 0},
}

// ChecksSchema reports whether documents from the source must satisfy their collection's schema.
func (s Source) ChecksSchema() bool {
	return rules[s].schema == schemaChecked && !(s == Revert && mutation.Is(mutation.RevertSkipsSchema))
}

// FollowsRevisionPolicy reports whether the policy decides on revisions for writes from the source.
func (s Source) FollowsRevisionPolicy() bool { return rules[s].revision == revisionByPolicy }
