package gossip

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Record is the status that a node publishes about itself. Fields may be added: older nodes relay
// them without reading them.
type Record struct {
	Format int // set to recordFormat by Encode
	// PublishedAt is the time by the clock of the node. Older builds omit it.
	PublishedAt time.Time `json:",omitzero"`
	Started     time.Time
	Version     string // product version
	Problems    []Problem
	Unreached   []string `json:",omitempty"` // tags of live nodes that this node cannot reach
	Load        Load
	Databases   []Database
	// CatchingUp describes the replicas on the node that are not members of their groups.
	CatchingUp []CatchUp `json:",omitempty"`
	// Omitted is the number of databases that Encode dropped to stay within PayloadBytesMax.
	// Databases with replication problems are dropped last.
	Omitted int `json:",omitempty"`
	// Alerts lists the alerts of the node, the most severe first. OmittedAlerts is the number of
	// alerts that Encode dropped.
	Alerts        []Alert `json:",omitempty"`
	OmittedAlerts int     `json:",omitempty"`
}

// Problem describes a condition that needs an operator's attention.
type Problem struct {
	Kind     ProblemKind
	Database string `json:",omitempty"` // empty if the problem affects the whole node
	Text     string
	// Hangs is set for SlowDisk if the disk is so slow that the node effectively accepts no writes.
	Hangs bool `json:",omitempty"`
}

// ProblemKind classifies a Problem.
type ProblemKind string

// The kinds of problems.
const (
	DiskFull       ProblemKind = "DiskFull"
	SlowDisk       ProblemKind = "SlowDisk"
	LowMemory      ProblemKind = "LowMemory"
	SettingDiffers ProblemKind = "SettingDiffers" // a setting differs from most other nodes; the node still works
	LogFailed      ProblemKind = "LogFailed"      // the node's Raft loop has failed
	Excluded       ProblemKind = "Excluded"       // the cluster refuses the node, which accepts no writes
	DatabaseFailed ProblemKind = "DatabaseFailed" // the database failed to open, or no longer accepts writes
	Incomplete     ProblemKind = "Incomplete"     // a replica lacks acknowledged writes
	Damaged        ProblemKind = "Damaged"        // a replica that still works has corrupt files
	Abstaining     ProblemKind = "Abstaining"     // the node does not vote, because its files are a copy
	LogStuck       ProblemKind = "LogStuck"       // a strict database waits, because the node cannot store the log
)

// StopsReplica reports whether p keeps its database, or all databases of the node, from serving clients.
func (p Problem) StopsReplica() bool {
	return p.Hangs || slices.Contains([]ProblemKind{DatabaseFailed, DiskFull, Incomplete, Damaged, LogStuck}, p.Kind)
}

// Stops reports whether p keeps the node's replica of the named database from serving clients.
func (p Problem) Stops(database string) bool {
	return (p.Database == database || p.Database == "") && p.StopsReplica()
}

// BackupKindPrefix starts every ProblemKind that concerns a backup task.
const BackupKindPrefix ProblemKind = "Backup"

// IsBackupProblem reports whether p is a problem of a backup task. Such a problem does not keep a
// database from working.
func (p Problem) IsBackupProblem() bool {
	return strings.HasPrefix(string(p.Kind), string(BackupKindPrefix))
}

// Load describes how busy a node is. CPU usage is a fraction of all cores, from 0 to 1, or nil if
// the system does not report it.
type Load struct {
	CPU *float64 `json:",omitempty"` // usage of this process
	// MachineCPU is the usage of all processes on the machine.
	MachineCPU        *float64 `json:",omitempty"`
	MemoryBytes       int64
	AvailableBytes    int64 // available memory on the machine
	RequestsPerSecond float64
	// PendingWrites is the number of writes in the queues of all databases.
	PendingWrites int
	DiskFreeBytes *int64 `json:",omitempty"` // nil if it is unknown
}

// Database describes a replica on the node.
type Database struct {
	Name      string
	Etag      int64 // the latest etag
	Documents int64
	Links     []Link `json:",omitempty"`
}

// Link describes the replication from this replica to another one.
type Link struct {
	To     string // tag of the destination node
	IsDown bool   `json:",omitempty"`
	// number of changes, such as document writes, that the destination lacks
	Items int64         `json:",omitempty"`
	Bytes int64         `json:",omitempty"` // approximate size of those changes
	Lag   time.Duration `json:",omitempty"` // how long the destination has lacked the oldest of them
	Error string        `json:",omitempty"` // why replication makes no progress
	// Relays reports that the link also forwards the changes that other replicas have made, and
	// does so without much delay.
	Relays bool `json:",omitempty"`
}

// recordFormat is raised when older nodes would misinterpret a record, but not when fields are
// added.
const recordFormat = 1

// Limits on the number of problems in a record, and on the length of each string in a Problem, of
// Record.Version and of Link.Error. With these limits the problems always fit in a payload, even if
// JSON escaping takes six bytes for each byte.
const (
	problemsMax    = 10
	stringBytesMax = 200
)

// RecordError reports a record that this node cannot decode.
type RecordError struct{ Reason string }

func (e *RecordError) Error() string { return "invalid node status: " + e.Reason }

// Encode returns the record as a payload for Table.Round. It keeps at most problemsMax problems and
// catchUpsMax entries of CatchingUp, and truncates long strings. Databases that still do not fit in
// PayloadBytesMax are dropped, and counted in Omitted.
func (r Record) Encode() ([]byte, error) {
	r.Format = recordFormat
	r.Problems = selectProblems(r.Problems)
	r.CatchingUp = r.CatchingUp[:min(len(r.CatchingUp), catchUpsMax)]
	r.Version = truncate(r.Version)
	for i := range r.Problems {
		p := &r.Problems[i]
		p.Kind, p.Database, p.Text = ProblemKind(truncate(string(p.Kind))), truncate(p.Database), truncate(p.Text)
	}
	r.Databases = slices.Clone(r.Databases)
	for i := range r.Databases {
		d := &r.Databases[i]
		d.Links = slices.Clone(d.Links)
		for i := range d.Links {
			d.Links[i].Error = truncate(d.Links[i].Error)
		}
	}
	r.limitAlerts()
	payload, err := json.Marshal(r)
	if len(payload) > PayloadBytesMax && len(r.Alerts) > 0 {
		payload, err = r.dropAlerts(func(a Alert) bool { return a.Optional })
	}
	if err != nil || len(payload) <= PayloadBytesMax {
		return payload, err
	}
	slices.SortStableFunc(r.Databases, func(a, b Database) int { return cmp.Compare(b.priority(), a.priority()) })
	all := r.Databases
	for len(payload) > PayloadBytesMax && len(r.Databases) > 0 {
		// Keep the share that would fit if all databases had the same size, less a twentieth,
		// and encode again. A few attempts are cheaper than measuring each database.
		share := 0.95 * PayloadBytesMax / float64(len(payload))
		r.Databases = all[:int(float64(len(r.Databases))*share)]
		r.Omitted = len(all) - len(r.Databases)
		if payload, err = json.Marshal(r); err != nil {
			return nil, err
		}
	}
	if len(payload) > PayloadBytesMax {
		return r.dropAlerts(func(Alert) bool { return true })
	}
	return payload, nil
}

// selectProblems returns a copy of up to problemsMax problems. Backup problems come last, because
// there may be some for each database, and they must not crowd out the kinds on which package
// observer acts.
func selectProblems(all []Problem) []Problem {
	var selected []Problem
	for _, wantBackup := range [...]bool{false, true} {
		for _, p := range all {
			if p.IsBackupProblem() == wantBackup && len(selected) < problemsMax {
				selected = append(selected, p)
			}
		}
	}
	return selected
}

// priority returns how important the database is to an operator: its replication backlog plus the
// number of links that are down.
func (d *Database) priority() (items int64) {
	for _, l := range d.Links {
		if l.IsDown {
			items++
		}
		items += l.Items
	}
	return items
}

// truncate shortens text to stringBytesMax at a rune boundary, and appends an ellipsis.
func truncate(text string) string {
	if len(text) <= stringBytesMax {
		return text
	}
	end := stringBytesMax
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + "…"
}

// DecodeRecord decodes the output of Encode, from this build or a newer one. The error is a
// *RecordError.
func DecodeRecord(payload []byte) (r Record, err error) {
	if err := json.Unmarshal(payload, &r); err != nil {
		return Record{}, &RecordError{Reason: err.Error()}
	}
	if r.Format != recordFormat {
		return Record{}, &RecordError{Reason: fmt.Sprintf("format %d is unknown: upgrade this node", r.Format)}
	}
	return r, nil
}
