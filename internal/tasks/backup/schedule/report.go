package schedule

import (
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// The types in this file are the results of operations and the responses of the API. Unlike the
// saved Status, their JSON omits no property: a value that is absent is null.

// Result is the outcome of a backup.
type Result struct {
	Kind         Kind
	DurationInMs int64
	Targets      []TargetReport
	// Drill is the newest drill that finished since the backup began, or nil if there was none.
	Drill       *DrillResult
	LocalBackup *LocalFile // the backup's location in the form that RavenDB's clients read
}

// LocalFile is the location of a backup in a local folder of the node.
type LocalFile struct{ BackupDirectory, FileName string }

// TargetReport is the status of one target. Its field Target is the kind of the target, such as
// Local or S3.
type TargetReport struct {
	Target, Location                           string
	Folder, FileName                           *string // location of the last backup
	LastFull, LastIncremental, RestorableUntil *time.Time
	UnprotectedSec                             *float64 // nil without a continuous log
	Gaps                                       []GapReport
	Bytes                                      int64 // bytes sent since the owner started the task
	Error                                      *string
}

// GapReport is a period that has no restore points.
type GapReport struct {
	From   time.Time
	To     *time.Time
	Reason string
}

// Report returns the status of each target.
func (s *Status) Report() []TargetReport {
	list := make([]TargetReport, len(s.Targets))
	for i, t := range s.Targets {
		r := TargetReport{
			Target: t.Target, Location: t.Location, LastFull: nilIfZero(BackupTime(t.LastFull)),
			LastIncremental: nilIfZero(BackupTime(t.LastIncremental)), RestorableUntil: nilIfZero(t.RestorableUntil),
			Gaps: []GapReport{}, Bytes: t.SentBytes, Error: nilIfZero(t.Error),
		}
		if last := t.NewestBackup(); last != nil {
			r.Folder, r.FileName = nilIfZero(last.Folder), nilIfZero(last.File)
		}
		if t.Continuous {
			r.UnprotectedSec = new(t.UnprotectedFor.Round(time.Millisecond).Seconds())
		}
		for _, g := range t.Gaps {
			r.Gaps = append(r.Gaps, GapReport{From: g.From, To: nilIfZero(g.To), Reason: g.Reason})
		}
		list[i] = r
	}
	return list
}

// LocalFile returns the location of the last backup, or nil if t is not a local folder or has no
// backup.
func (t *Target) LocalFile() *LocalFile {
	last := t.NewestBackup()
	if t.Target != string(objstore.Local) || last == nil {
		return nil
	}
	return &LocalFile{BackupDirectory: path.Join(t.Location, last.Folder), FileName: last.File}
}

func newResult(result backup.Result, s Status) Result {
	r := Result{Kind: Incremental, DurationInMs: result.Duration.Milliseconds(), Targets: s.Report(), Drill: newestDrill(s, result.Started)}
	if result.Full {
		r.Kind = Full
	}
	if len(s.Targets) > 0 { // a local folder is always the first target
		r.LocalBackup = s.Targets[0].LocalFile()
	}
	return r
}

func newestDrill(s Status, since time.Time) *DrillResult {
	if len(s.Drills) == 0 || s.Drills[0].At.Before(since) {
		return nil
	}
	return &s.Drills[0]
}

func convertProgress(p backup.Progress) Progress {
	return Progress{Phase: string(p.Stage), DoneBytes: p.ReadBytes, TotalBytes: p.TotalBytes, SentBytes: p.SentBytes}
}

func nilIfZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}
