package backup

import (
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Stage says what a backup is doing.
type Stage string

// The stages, in their order.
const (
	StagePreparing Stage = "Preparing"
	StageIndexes   Stage = "Indexes"
	StageDocuments Stage = "Documents"
	StageUploading Stage = "Uploading"
	StageDrill     Stage = "Drill"
	StageRetention Stage = "Retention"
)

// Progress says how far a backup is.
type Progress struct {
	Stage      Stage
	Full       bool
	Round      int   // of a snapshot, from 1; later rounds copy what changed meanwhile
	ReadBytes  int64 // of the database, in this stage and round
	TotalBytes int64 // of which ReadBytes is a part; an estimate
	SentBytes  int64 // written and read back, in all targets together
}

// Result says what a backup did.
type Result struct {
	Full     bool // in at least one target
	Started  time.Time
	Duration time.Duration
	Targets  []TargetResult // in the order of Config.Destinations
}

// Method says how a backup got into a target.
type Method string

// The methods.
const (
	MethodFull        Method = "Full"
	MethodIncremental Method = "Incremental"
	MethodLog         Method = "Log"       // an increment for which the continuous log was enough
	MethodUnchanged   Method = "Unchanged" // an increment for which there was nothing to write
)

// TargetResult says what a backup did in one target.
type TargetResult struct {
	Target   string // the kind of destination: Local, S3, Azure, Sftp
	Location string
	Summary
	Error string `json:",omitempty"` // empty: the backup is complete there, and was read back

	Removed        int      // files that retention removed
	Refused        []string `json:",omitempty"` // the first refusals to remove: what, and why
	RefusedCount   int      // files that stay because of them
	RetentionNotes []string `json:",omitempty"` // on what stays although the rule might let it go
	RetentionError string   `json:",omitempty"` // does not fail the backup
}

// Summary describes one backup in one target.
type Summary struct {
	Method    Method
	Folder    string // of its chain
	File      string // the name that a restore takes as the last file, without Folder
	Time      time.Time
	Duration  time.Duration
	Tx        storage.TxID // the last transaction in it; snapshots only
	Etag      int64        // the database's last etag when it began
	SentBytes int64
	Resumed   bool `json:",omitempty"` // it went on from an attempt that was interrupted
}

// Status is what a Runner knows of its task at one moment.
type Status struct {
	Timeline string    `json:",omitempty"`
	Running  *Progress `json:",omitempty"`
	Targets  []TargetStatus
}

// TargetStatus is what a Runner knows of one target.
type TargetStatus struct {
	Target   string // the kind of destination: Local, S3, Azure, Sftp
	Location string

	LastFull        *Summary `json:",omitempty"`
	LastIncremental *Summary `json:",omitempty"`
	Error           *Failure `json:",omitempty"` // of the last backup
	SentBytes       int64    // since the Runner was made

	Log *LogStatus `json:",omitempty"` // nil unless the task is continuous

	LastDrill        *Drill        `json:",omitempty"`
	LastProven       time.Time     `json:",omitzero"` // when a drill last passed
	LastVerification *Verification `json:",omitempty"`
	Damaged          []string      `json:",omitempty"` // the newest of the files that were found damaged or missing
}

// LogStatus says how far the continuous log is in one target.
type LogStatus struct {
	Tx   storage.TxID // the newest transaction that can be restored; 0 if there is none
	Time time.Time    `json:",omitzero"` // all commits before it can be restored
	// UnprotectedFor is the age of the oldest commit that could not be restored from the target; 0 when there is none.
	UnprotectedFor time.Duration
	HeldBytes      int64    // of journals that stay on the node's disk for the target
	Gaps           []Gap    `json:",omitempty"` // the newest, oldest first
	Error          *Failure `json:",omitempty"`
}

// Gap is a time to which the database cannot be restored from a target.
type Gap struct {
	AfterTx storage.TxID // the last transaction before it
	From    time.Time
	To      time.Time `json:",omitzero"` // zero: no backup has closed it yet
	Reason  string
}

// Failure is an error, and since when things fail.
type Failure struct {
	Message string
	Since   time.Time
}

// Drill is the outcome of a restore drill.
type Drill struct {
	Time     time.Time
	Duration time.Duration
	Summary  string `json:",omitempty"` // what was restored and compared
	Error    string `json:",omitempty"` // empty: it passed
}

// Verification is the outcome of reading files again.
type Verification struct {
	Time     time.Time
	Files    int
	Bytes    int64
	Damaged  []string `json:",omitempty"` // the first of them
	Warnings []string `json:",omitempty"` // on what could not be verified
	Error    string   `json:",omitempty"` // empty: all that was read is as it was written
}
