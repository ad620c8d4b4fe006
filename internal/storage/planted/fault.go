package planted

// Fault is one that can be planted.
type Fault string

// The faults, by what somebody forgot or got wrong.
const (
	SkipDataSync       Fault = "skip-data-sync"       // headers tell of pages that are not durable
	SkipHeaderSync     Fault = "skip-header-sync"     // journals go before the header is durable that lets them
	OneHeader          Fault = "one-header"           // only one header is written before journals go
	LoseRecord         Fault = "lose-record"          // a commit is confirmed whose record was not written
	ShowEarly          Fault = "show-early"           // readers see a commit before it is durable
	BuildOnFailed      Fault = "build-on-failed"      // a commit succeeds although the one it builds on failed
	KeepEarly          Fault = "keep-early"           // what was encoded early stays, though the page was changed again
	RetireEarly        Fault = "retire-early"         // one journal too many goes
	TrustTornRecord    Fault = "trust-torn-record"    // the hash of a record is not compared
	AcceptGap          Fault = "accept-gap"           // a damaged record in the middle counts as the end of the log
	DiffMissesEnd      Fault = "diff-misses-end"      // changes in the last word of a page are not logged
	TrustPages         Fault = "trust-pages"          // checksums of pages are not compared
	TrustPlace         Fault = "trust-place"          // a page in another one's place is accepted
	TrustOldVerdict    Fault = "trust-old-verdict"    // a page that was rewritten counts as verified still
	FlushPastReader    Fault = "flush-past-reader"    // the data file gets pages that are newer than an old reader
	FreeTooEarly       Fault = "free-too-early"       // versions are used again that an old reader has
	KeepRolledBack     Fault = "keep-rolled-back"     // structures of a rolled back transaction stay
	KeepHints          Fault = "keep-hints"           // what a rolled back transaction knew of free space stays
	FitOneShort        Fault = "fit-one-short"        // a free run that is one page too short is given out
	LeakRun            Fault = "leak-run"             // the pages of a deleted long row stay busy
	SplitLosesEntry    Fault = "split-loses-entry"    // a split of a leaf forgets an entry now and then
	ReuseNonce         Fault = "reuse-nonce"          // all flushes encrypt with one nonce
	SkipImages         Fault = "skip-images"          // encrypted pages are written without images
	AcceptPlain        Fault = "accept-plain"         // an encrypted environment takes journal records in clear
	KeepClear          Fault = "keep-clear"           // decrypted pages are not wiped
	UnmarkedSwap       Fault = "unmarked-swap"        // a compaction swaps files before its marker is durable
	KeepLostDictionary Fault = "keep-lost-dictionary" // a dictionary of a rolled back transaction is used
)

// Those of exports and log holds.
const (
	IgnoreHolds Fault = "ignore-holds" // journals go that a backup has not read
	ForgetHolds Fault = "forget-holds" // a hold does not survive a restart
	LateHeader  Fault = "late-header"  // an export gives the header as it is after the pages were read
	SinceHigh   Fault = "since-high"   // an increment leaves out the first transaction after the backup before
	CutRun      Fault = "cut-run"      // an export copies only the first page of a run
)

// Those of the floors above storage: documents, what belongs to them, and the write loop.
const (
	KeepCounters     Fault = "keep-counters"      // a deleted document leaves its counters
	HoldNothing      Fault = "hold-nothing"       // a revision lists attachments whose contents it does not hold
	ReleaseNothing   Fault = "release-nothing"    // a purged revision does not let go of its attachments
	LoseMerged       Fault = "lose-merged"        // an increment of another copy is lost when counters merge
	StaleRecord      Fault = "stale-record"       // what is known of a long time series is not written with it
	SkipReadSet      Fault = "skip-read-set"      // a batch is written on top of what it never read
	TrustPlan        Fault = "trust-plan"         // a patch is applied without looking whether its document has changed
	ForgetUse        Fault = "forget-use"         // a dictionary does not know who was compressed with it, and goes too early
	TellEarly        Fault = "tell-early"         // those who watch hear of a write that is not durable
	KeepRefused      Fault = "keep-refused"       // what a command did until it was refused is committed with the others
	CleanUnderReader Fault = "clean-under-reader" // a deleted content goes while somebody reads it
	DecideTwice      Fault = "decide-twice"       // a cluster-wide transaction that comes again is written again
	KeepOldDate      Fault = "keep-old-date"      // a document that is written anew still expires when it was to expire before
	ForgetVersion    Fault = "forget-version"     // what other copies wrote of a document in conflict does not become a revision
	MissConflict     Fault = "miss-conflict"      // who has read that there is no document is not told that it came into conflict
	RollUpRest       Fault = "roll-up-rest"       // a frame of which entries were removed for being old is rolled up again from those that are left
	RestoreAnew      Fault = "restore-anew"       // the revision that is the present state of an imported document is taken for an old one
	MarkEarly        Fault = "mark-early"         // an import says that a batch was written before it is
	LeaseMoves       Fault = "lease-moves"        // a leased snapshot shows the newest state
	ForgetWaiter     Fault = "forget-waiter"      // a commit does not wake who waits for it
	ForgetEarly      Fault = "forget-early"       // tombstones go that a consumer has not seen
	ReturnDeleted    Fault = "return-deleted"     // a replica that was away for too long keeps documents that were deleted meanwhile
	SkipTable        Fault = "skip-table"         // the change feed leaves out the changes of one table
	AddEntry         Fault = "add-entry"          // a merge of what two replicas have counts as a write of its own
	KeepRound        Fault = "keep-round"         // an entry that is written over another one loses against it elsewhere
)

// Those of the cluster's log and members. test/simulation finds them.
const (
	PromiseEarly    Fault = "promise-early"    // votes and confirmations go out before they are durable
	ForgetVote      Fault = "forget-vote"      // a vote is not written when no entries are
	ForgetCommit    Fault = "forget-commit"    // after a restart a node does not know what it has acted on
	ReuseContext    Fault = "reuse-context"    // a read asks the leader with the context of an earlier one
	ReadUnapplied   Fault = "read-unapplied"   // a read does not wait until what was decided is applied
	ReuseID         Fault = "reuse-id"         // a node that joins again is the one that it was
	ForgetMembers   Fault = "forget-members"   // a snapshot has the members of the one before
	ApplyTwice      Fault = "apply-twice"      // what was done to values is done again after a restart
	TrustChange     Fault = "trust-change"     // a change of members that was refused takes place
	RepeatUncertain Fault = "repeat-uncertain" // a command whose outcome is open is proposed again
)

// Those of what clients of several nodes are promised. test/histories finds them.
const (
	SkipGuard Fault = "skip-guard" // a cluster-wide transaction does not check its atomic guards, and loses updates
	StaleLoad Fault = "stale-load" // a cluster-wide session loads without asking a majority
)

// Those of the position of a task that follows documents. The model test of tasks/feed finds them.
const (
	ForeignEtag   Fault = "foreign-etag"   // a new owner goes on at the etag of the old one
	MergeSent     Fault = "merge-sent"     // the position is the merge of the vectors of what was sent
	ClaimKnown    Fault = "claim-known"    // the position is all that the replica has, also what it has not read
	MergeCuts     Fault = "merge-cuts"     // what two owners have handled is merged, which covers results of conflicts
	ClaimUncopied Fault = "claim-uncopied" // a version is passed over for a newer one that no other replica has
	ForgetBeyond  Fault = "forget-beyond"  // what was handled out of order is not listed
	ForgetOwed    Fault = "forget-owed"    // what waits under an old vector is not listed
	TrustBehind   Fault = "trust-behind"   // a new owner delivers an old version, and passes over the newer one when it arrives
	TrustDropped  Fault = "trust-dropped"  // a version that was never delivered is listed as handled
)

// Those of what nodes tell each other of themselves.
const (
	TakeOlder   Fault = "take-older"    // an older text of a node replaces a newer one
	KeepRemoved Fault = "keep-removed"  // what a removed node said stays
	KeepLife    Fault = "keep-life"     // a node whose clock was set back is not heard after a restart
	ForgetAge   Fault = "forget-age"    // what another node passes on counts as said just now
	SendInOrder Fault = "send-in-order" // with little room, the same nodes are left out each time
)

// Those of the queue of a subscription. Its model test finds them.
const (
	IgnoreKey     Fault = "ignore-key"     // documents with one ordering key go to several workers
	ForgetWaiting Fault = "forget-waiting" // a document passes an older one of its key that has to wait
	DropLost      Fault = "drop-lost"      // the batch of a lost worker counts as handled
	PassFailed    Fault = "pass-failed"    // what follows a failed document in its batch does not wait for the retry
	ForgetRetry   Fault = "forget-retry"   // the position passes a failed document of which nothing is stored
)

// Those of what writes backups. The tests of tasks/backup find them.
const (
	ManifestEarly   Fault = "manifest-early"   // a manifest is stored before its last file is safe
	ShipUnconfirmed Fault = "ship-unconfirmed" // a log file counts as shipped although its upload failed
	RetainUnproven  Fault = "retain-unproven"  // old backups are removed after a failed drill
	ResumeBlind     Fault = "resume-blind"     // a resumed snapshot does not copy again what has changed since it was interrupted
	KeepTimeline    Fault = "keep-timeline"    // a database that went back continues its timeline
)

// Those of replication between groups. The tests of tasks/replication find them.
const (
	Echo             Fault = "echo"               // a change goes back to the group that it came from
	ReceiveUnmarked  Fault = "receive-unmarked"   // what comes from outside gets no entry of the replica that receives it
	ReviveOwn        Fault = "revive-own"         // a document that was deleted and forgotten is taken back from outside
	RankOwnDecisions Fault = "rank-own-decisions" // the indexes of different clusters' decisions are compared
	TrustForeign     Fault = "trust-foreign"      // another group may claim writes of this one
	ConfirmUncopied  Fault = "confirm-uncopied"   // a destination confirms what only one of its replicas has
	HoldOnSender     Fault = "hold-on-sender"     // the other replicas count as far as their feeds have come, not as the sender has them
	TrustHash        Fault = "trust-hash"         // who names the hash of a content gets it attached
)
