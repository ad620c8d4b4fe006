package mutation

// A Fault is a deliberate bug that can be enabled. Its string value is the name that selects it on
// the command line and that "make scorecard" prints.
//
// Each constant is named after the mistake that it simulates, and its comment describes the wrong
// behavior while the fault is active. Search for the constant to find the code that it breaks.
type Fault string

// Faults in the storage engine. A journal is retired once recovery no longer needs it, and a run is
// a range of consecutive pages.
const (
	SkipDataSync Fault = "skip-data-sync" // headers refer to pages that are not durable
	// journals are retired before the header that permits it is durable
	SkipHeaderSync Fault = "skip-header-sync"
	// only one of the two headers is written before journals are retired
	WriteOnlyOneHeader Fault = "one-header"
	// a commit is acknowledged although its journal record was not written
	LoseRecord           Fault = "lose-record"
	PublishBeforeDurable Fault = "show-early" // readers see a commit before it is durable
	// a commit succeeds although the commit that it builds on failed
	BuildOnFailed Fault = "build-on-failed"
	// a page changes after it was encoded for the journal, and the outdated encoding is written
	KeepStaleEncoding  Fault = "keep-early"
	RetireJournalEarly Fault = "retire-early"      // one journal too many is retired
	TrustTornRecord    Fault = "trust-torn-record" // record hashes are not verified
	// a corrupt record in the middle of the journals is treated as their end
	AcceptJournalGap Fault = "accept-gap"
	// changes in the last 8 bytes of a page are not written to the journal
	DiffMissesEnd       Fault = "diff-misses-end"
	SkipPageChecksums   Fault = "trust-pages"       // page checksums are not verified
	AcceptMisplacedPage Fault = "trust-place"       // a page at another page's location is accepted
	KeepVerifiedMark    Fault = "trust-old-verdict" // a rewritten page still counts as verified
	// the data file receives pages that are newer than an open reader's snapshot
	FlushPastReader Fault = "flush-past-reader"
	// the buffers of old page versions are reused while a reader still uses them
	FreeTooEarly                 Fault = "free-too-early"
	KeepCacheAfterRollback       Fault = "keep-rolled-back"  // the writer keeps its cached structures after a rollback
	KeepRolledBackFreeSpaceHints Fault = "keep-hints"        // free space hints from a rolled-back transaction are kept
	AllocateShortRun             Fault = "fit-one-short"     // a free run that is one page too short is allocated
	LeakRun                      Fault = "leak-run"          // the pages of a deleted large row are not freed
	SplitLosesEntry              Fault = "split-loses-entry" // a leaf split occasionally loses an entry
	ReuseNonce                   Fault = "reuse-nonce"       // all flushes encrypt with the same nonce
	// encrypted pages are written without first saving the page images that repair torn writes
	SkipPageImages         Fault = "skip-images"
	AcceptPlaintextRecords Fault = "accept-plain" // an encrypted environment accepts plaintext journal records
	SkipWipe               Fault = "keep-clear"   // decrypted pages are not wiped
	// a compaction swaps in the new files before the marker file that records the swap is durable
	UnmarkedSwap Fault = "unmarked-swap"
	// a compression dictionary from a rolled-back transaction is used
	KeepLostDictionary Fault = "keep-lost-dictionary"
)

// Faults in exports (storage.Export) and log holds (storage.LogHold). An export reads the live
// pages of an environment for a backup. A hold keeps the journals that a backup still needs from
// being retired.
const (
	IgnoreHolds Fault = "ignore-holds" // journals that a backup has not read are retired
	ForgetHolds Fault = "forget-holds" // a hold does not survive a restart
	// an export returns the environment's current header, not the header from when the export began
	ExportCurrentHeader Fault = "late-header"
	// an incremental export omits the first transaction after the previous backup
	SkipFirstIncrementalTx Fault = "since-high"
	TruncateRun            Fault = "cut-run" // an export copies only the first page of a run
)

// Faults in the layers above storage: documents, revisions, attachments, counters, time series and
// group commit.
const (
	KeepCounters Fault = "keep-counters" // deleting a document leaves its counters behind
	// a revision lists attachments without holding references to their contents
	SkipAttachmentRefs  Fault = "hold-nothing"
	LeakAttachmentRefs  Fault = "release-nothing" // a purged revision does not release its attachments
	LoseMergedIncrement Fault = "lose-merged"     // another replica's increment is lost when counters are merged
	// the summary record of a long time series is not updated when the series changes
	KeepStaleSeriesSummary Fault = "stale-record"
	SkipReadSet            Fault = "skip-read-set" // a batch is committed without validating its read set
	// a patch is applied without checking whether its document has changed
	SkipPatchValidation Fault = "trust-plan"
	// a compression dictionary does not count the values that use it, and is deleted too early
	SkipDictionaryTracking Fault = "forget-use"
	NotifyBeforeDurable    Fault = "tell-early" // watchers are notified of a write that is not yet durable
	// the partial effects of a rejected command are committed with the other commands
	CommitRejected Fault = "keep-refused"
	// the content of a deleted attachment is removed while it is being read
	RemoveAttachmentDuringRead Fault = "clean-under-reader"
	ReapplyClusterTx           Fault = "decide-twice"  // a redelivered cluster-wide transaction is applied again
	KeepOldExpiration          Fault = "keep-old-date" // an overwritten document keeps its previous expiration time
	// other replicas' conflicting versions of a document are not kept as revisions
	SkipConflictRevisions Fault = "forget-version"
	// a read that found no document does not detect that the document became conflicted
	MissConflict Fault = "miss-conflict"
	// a time series bucket is rolled up again from its remaining entries, after retention has
	// removed the others
	RollUpPartialBucket Fault = "roll-up-rest"
	// an imported revision that equals the current document does not get that document's change
	// vector, and so counts as an older version
	ImportCurrentAsOld    Fault = "restore-anew"
	ReportImportEarly     Fault = "mark-early"    // an import reports a batch as written before it is
	AdvanceLeasedSnapshot Fault = "lease-moves"   // a leased snapshot shows the latest state
	ForgetWaiter          Fault = "forget-waiter" // a commit does not wake its waiters
	PurgeTombstonesEarly  Fault = "forget-early"  // tombstones are purged before a consumer has seen them
	// a replica that was offline for too long keeps documents that were deleted in the meantime
	KeepDeletedOnStaleReplica Fault = "return-deleted"
	OmitTableFromFeed         Fault = "skip-table" // the change feed omits the changes of one table
	// merging two replicas' counters or time series adds a change vector entry, as if it were a new
	// write
	AddVectorEntryOnMerge Fault = "add-entry"
	// a time series entry that overwrites another does not increment timeseries.Entry.Round, and so
	// loses to the old entry on other replicas
	SkipRoundIncrement Fault = "keep-round"
)

// Faults in the Raft log and cluster membership. test/simulation detects them.
const (
	AckBeforeDurable Fault = "promise-early" // votes and acknowledgments are sent before they are durable
	ForgetVote       Fault = "forget-vote"   // a vote is not persisted unless entries are persisted with it
	// the commit index is not persisted, so a restarted node no longer knows that its applied
	// entries are committed
	ForgetCommit Fault = "forget-commit"
	// a ReadIndex request reuses the ID of an earlier request, whose response may be outdated
	ReuseReadIndexID Fault = "reuse-context"
	ReadUnapplied    Fault = "read-unapplied" // a read does not wait until committed entries are applied
	ReuseRaftID      Fault = "reuse-id"       // a node that rejoins reuses its old Raft ID
	ForgetMembers    Fault = "forget-members" // a snapshot has the membership of the previous snapshot
	// commands on compare-exchange values and identities are applied again after a restart
	ApplyTwice              Fault = "apply-twice"
	ApplyRejectedConfChange Fault = "trust-change"     // a rejected membership change takes effect
	RepeatUncertain         Fault = "repeat-uncertain" // a command with an unknown outcome is proposed again
)

// Faults in the guarantees that a cluster gives its clients. test/histories detects them.
const (
	SkipGuard Fault = "skip-guard" // a cluster-wide transaction does not check its atomic guards, and loses updates
	// a cluster-wide session loads documents without confirming with a quorum that the node is up
	// to date
	StaleLoad Fault = "stale-load"
	// the log accepts a write set whose proposer lacked earlier writes
	SkipWriteSetValidation Fault = "skip-write-set-validation"
	// a strict database serves reads without confirming with a quorum that the node is up to date
	StaleStrictRead Fault = "stale-strict-read"
	// a strict database acknowledges writes whether or not the log accepts them
	AcknowledgeRejectedWriteSet Fault = "acknowledge-early"
)

// Faults in a task's feed position: the saved record of the document versions that it has handled.
// The documentation of tasks/feed defines the terms, and its model test detects these faults.
const (
	ResumeFromPreviousOwnerEtag Fault = "foreign-etag" // a new owner resumes from the previous owner's etag
	MergeSentVectors            Fault = "merge-sent"   // the position is the merge of the change vectors of the items sent
	// the position covers everything that the replica has, including what the task has not read
	AdvancePastUnread Fault = "claim-known"
	// two cuts are merged, and the result covers a resolved conflict that no owner has seen
	MergeCuts Fault = "merge-cuts"
	// a version is skipped in favor of a newer one that no other replica has
	SkipForUnreplicated Fault = "claim-uncopied"
	OmitOutOfOrder      Fault = "forget-beyond" // the position omits versions that were handled out of order
	// a cut omits its exceptions, and so covers versions that are still pending under an old change
	// vector
	OmitPending Fault = "forget-owed"
	// a new owner does not wait for its replica to catch up, so it delivers an old version, and
	// skips the newer one when it arrives
	SkipNewerVersion       Fault = "trust-behind"
	MarkUndeliveredHandled Fault = "trust-dropped" // a version that was never delivered is recorded as handled
)

// Faults in the gossip through which nodes exchange their status.
const (
	AcceptOlderStatus     Fault = "take-older"   // an older status of a node replaces a newer one
	KeepRemovedNodeStatus Fault = "keep-removed" // the status of a removed node is kept
	IgnoreRestartedNode   Fault = "keep-life"    // a node whose clock was set back is ignored after a restart
	IgnoreStatusAge       Fault = "forget-age"   // a status relayed by another node counts as current
	// when not all statuses fit in a message, the statuses of the same nodes are omitted every time
	OmitSameStatuses Fault = "send-in-order"
)

// Faults in the queue of a subscription. Its model test detects them.
const (
	IgnoreOrderingKey       Fault = "ignore-key"     // documents with the same ordering key go to several workers
	OvertakeWaitingDocument Fault = "forget-waiting" // a document overtakes an older, waiting document with the same key
	DropUnackedBatch        Fault = "drop-lost"      // the batch of a disconnected worker counts as handled
	// documents that follow a failed one in its batch, with the same ordering key, do not wait for
	// its retry
	OvertakeFailedDocument Fault = "pass-failed"
	ForgetRetry            Fault = "forget-retry" // the position moves past a failed document whose retry is not stored
)

// Faults in writing backups. The tests of tasks/backup detect them.
const (
	StoreManifestEarly Fault = "manifest-early" // a manifest is stored before its last file is safely stored
	// a file of journal records counts as stored in the target although its upload failed
	ShipUnconfirmed        Fault = "ship-unconfirmed"
	RemoveAfterFailedDrill Fault = "retain-unproven" // old backups are removed after a failed restore drill
	// a resumed snapshot backup does not recopy the pages that changed after it was interrupted
	ResumeWithoutRecopy Fault = "resume-blind"
	// a database that was reverted to an earlier state continues its timeline
	KeepTimeline Fault = "keep-timeline"
)

// Faults in replication between database groups. The tests of tasks/replication detect them.
const (
	EchoToSourceGroup Fault = "echo" // a change is sent back to the group that it came from
	// an external change gets no change vector entry from the receiving replica
	ReceiveUnmarked Fault = "receive-unmarked"
	// a document that was deleted, and whose tombstone was purged, is accepted back from another
	// group
	ResurrectPurged           Fault = "revive-own"
	CompareForeignRaftIndexes Fault = "rank-own-decisions" // Raft indexes of different clusters are compared
	// another group's change vectors are not checked against the writes that this group has made
	TrustForeignVectors Fault = "trust-foreign"
	// a destination acknowledges changes that only one of its replicas has
	AckUnreplicated Fault = "confirm-uncopied"
	// the sender reports its own last etag as the position in the feed of each other replica,
	// instead of how far it has received that feed
	UseSenderEtagForReplicas Fault = "hold-on-sender"
	// a sender with restricted access can obtain the content of any stored attachment for its own
	// document, by naming the content's hash
	TrustAttachmentHash Fault = "trust-hash"
)

// The faults that the metamorphic test must find.
const (
	// a cluster-wide delete of a missing document leaves no tombstone
	SkipClusterTombstone Fault = "skip-cluster-tombstone"
	// each replica applies the retention policy itself, to revisions in their order of arrival
	RetainInArrivalOrder Fault = "retain-in-arrival-order"
	// a revert stores a body that violates the collection's schema
	RevertSkipsSchema Fault = "revert-skips-schema"
)
