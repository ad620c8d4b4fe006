package backup

import (
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Stage is the current phase of a backup.
type Stage string

// The stages, in order. A snapshot uploads its pages already in StageIndexes and StageDocuments,
// which leaves only the last files for StageUploading. A logical backup exports the database in
// StageDocuments, and uploads everything in StageUploading.
const (
	StagePreparing Stage = "Preparing"
	StageIndexes   Stage = "Indexes"
	StageDocuments Stage = "Documents"
	StageUploading Stage = "Uploading"
	StageDrill     Stage = "Drill"
	StageRetention Stage = "Retention"
)

// Progress describes the progress of a running backup.
type Progress struct {
	Stage Stage
	Full  bool
	// Round counts the passes of a snapshot over a data file, from 1; later rounds copy the pages
	// that changed in the meantime. It is 0 while no pages are being copied.
	Round      int
	ReadBytes  int64 // bytes read from the database in this stage and round
	TotalBytes int64 // estimated final value of ReadBytes; 0 if unknown
	SentBytes  int64 // size of the files that were uploaded and verified, summed over all targets
}

// Result is the outcome of a backup.
type Result struct {
	Full     bool // at least one target got a full backup
	Started  time.Time
	Duration time.Duration
	Targets  []TargetResult // in the order of Config.Destinations
}

// Method is the way in which a backup was stored in a target.
type Method string

// The methods.
const (
	MethodFull        Method = "Full"
	MethodIncremental Method = "Incremental"
	MethodLog         Method = "Log"       // an incremental backup for which the continuous log sufficed
	MethodUnchanged   Method = "Unchanged" // an incremental backup that had nothing to write
)

// TargetResult is the outcome of a backup in one target.
type TargetResult struct {
	Target   string // the kind of destination: Local, S3, Azure, Sftp
	Location string
	Summary
	Error string `json:",omitempty"` // empty if the backup is complete in this target and was read back

	Removed int // number of files that retention deleted
	// the first reportedNamesMax deletions that the target refused, each with its reason
	Refused      []string `json:",omitempty"`
	RefusedCount int      // number of files that remain because of refused deletions
	// RetentionNotes explain why retention kept files that its rule might have deleted.
	RetentionNotes []string `json:",omitempty"`
	RetentionError string   `json:",omitempty"` // why retention failed; this does not fail the backup
}

// Summary describes one backup in one target. Time is when the database was in the state that the
// backup contains.
//
// MethodLog and MethodUnchanged write no manifest. For them, Folder and File name the existing
// backup that they build on, and Time is when the run began.
type Summary struct {
	Method    Method
	Folder    string // the folder of the backup's chain
	File      string // the manifest's name without Folder; a restore selects this backup by it
	Time      time.Time
	Duration  time.Duration
	Tx        storage.TxID // the last transaction in the backup; snapshots only
	Etag      int64        // the database's last etag when the backup began
	SentBytes int64
	Resumed   bool `json:",omitempty"` // the backup continued an interrupted attempt
}

// Status is the status of a Runner's task at one point in time.
type Status struct {
	Timeline string    `json:",omitempty"`
	Running  *Progress `json:",omitempty"`
	Targets  []TargetStatus
}

// TargetStatus is the status of one target.
type TargetStatus struct {
	Target   string // the kind of destination: Local, S3, Azure, Sftp
	Location string

	LastFull        *Summary `json:",omitempty"`
	LastIncremental *Summary `json:",omitempty"`
	Error           *Failure `json:",omitempty"` // set if the last backup failed
	SentBytes       int64    // since the Runner was created

	// LockError is why the target did not confirm object locks before the last backup. It is empty
	// if the target did or the task needs none, and nil if this Runner has not checked yet.
	LockError *string `json:",omitempty"`

	Log *LogStatus `json:",omitempty"` // nil unless the task is continuous

	LastDrill *Drill `json:",omitempty"`
	// when a drill last compared restored data with the database and found it equal
	LastProven       time.Time     `json:",omitzero"`
	LastVerification *Verification `json:",omitempty"`
	Damaged          []string      `json:",omitempty"` // the newest files that were found damaged or missing
}

// LogStatus is the status of the continuous log in one target.
type LogStatus struct {
	Tx   storage.TxID // the newest transaction that can be restored; 0 if there is none
	Time time.Time    `json:",omitzero"` // all commits before this time can be restored
	// UnprotectedFor is the age of the oldest commit that cannot be restored from the target, or 0
	// if there is none.
	UnprotectedFor time.Duration
	HeldBytes      int64    // size of the journals retained on the node's disk for this target
	Gaps           []Gap    `json:",omitempty"` // the most recent gaps, oldest first
	Error          *Failure `json:",omitempty"`
}

// Gap is a period for which a target has no restore points.
type Gap struct {
	AfterTx storage.TxID // the last transaction before the gap; 0 if the gap is caused by a damaged chain
	From    time.Time
	To      time.Time `json:",omitzero"` // zero until a backup closes the gap
	Reason  string
}

// Failure is the latest error of a series of failures, and the time at which the series began.
type Failure struct {
	Message string
	Since   time.Time
}

// Drill is the outcome of a restore drill.
type Drill struct {
	Time     time.Time
	Duration time.Duration
	Summary  string `json:",omitempty"` // what was restored and compared
	Error    string `json:",omitempty"` // empty if the drill passed
}

// Verification is the outcome of reading stored files and comparing them with their hashes.
type Verification struct {
	Time     time.Time
	Files    int
	Bytes    int64
	Damaged  []string `json:",omitempty"` // names of damaged or missing files, at most reportedNamesMax per target
	Warnings []string `json:",omitempty"` // descriptions of what could not be verified
	Error    string   `json:",omitempty"` // empty if all files that were read are intact
}
