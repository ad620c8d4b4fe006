package peers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Record is what a node says of itself. Members may be added: older nodes pass them on, and do not read them.
type Record struct {
	Format     int // recordFormat
	Started    time.Time
	Version    string // of the product
	Problems   []Problem
	Unreached  []string `json:",omitempty"` // tags of the nodes that are up, and that it cannot connect to
	Load       Load
	Databases  []Database
	CatchingUp []CatchUp `json:",omitempty"`
	Omitted    int       `json:",omitempty"` // databases that had no room here; those with problems go first into it
}

// Problem is something that an operator should look into.
type Problem struct {
	Kind     ProblemKind
	Database string `json:",omitempty"` // empty: the whole node
	Text     string
	Hangs    bool `json:",omitempty"` // of a slow disk: so slow that the node is as good as down for writes
}

// ProblemKind says what a problem is about.
type ProblemKind string

// The kinds of problems.
const (
	DiskFull       ProblemKind = "DiskFull"
	SlowDisk       ProblemKind = "SlowDisk"
	LowMemory      ProblemKind = "LowMemory"
	SettingDiffers ProblemKind = "SettingDiffers" // from that of most other nodes; the node works
	LogFailed      ProblemKind = "LogFailed"      // the node takes no part in decisions any more
	Excluded       ProblemKind = "Excluded"       // the cluster refuses the node, which accepts no writes
	DatabaseFailed ProblemKind = "DatabaseFailed" // it could not be opened, or takes no writes any more
)

// OfBackups is how the kinds of all problems of backup tasks begin.
const OfBackups ProblemKind = "Backup"

// IsOfBackups tells whether p is a problem of a backup task, which keeps no database from working.
func (p Problem) IsOfBackups() bool { return strings.HasPrefix(string(p.Kind), string(OfBackups)) }

// Load is how busy a node is. Shares are of all cores, 0 to 1; nil where the system does not tell.
type Load struct {
	CPU               *float64 `json:",omitempty"` // of this process
	MachineCPU        *float64 `json:",omitempty"`
	MemoryBytes       int64
	AvailableBytes    int64 // of memory, on the machine
	RequestsPerSecond float64
	PendingWrites     int
}

// Database is a replica on the node.
type Database struct {
	Name      string
	Etag      int64 // the newest
	Documents int64
	Links     []Link `json:",omitempty"`
}

// Link is the replication from this replica to another one.
type Link struct {
	To     string        // tag of the node
	IsDown bool          `json:",omitempty"`
	Items  int64         `json:",omitempty"` // that the other one lacks
	Bytes  int64         `json:",omitempty"` // their size, about
	Lag    time.Duration `json:",omitempty"` // how long it has lacked the oldest of them
	Error  string        `json:",omitempty"` // why it does not go on
	Relays bool          `json:",omitempty"` // it also passes on the changes of other replicas in time
}

// recordFormat is raised when older nodes would misunderstand a record, not when it only says more.
const recordFormat = 1

// Bounds of what a record tells of one thing. All problems fit into a text, even if JSON takes six bytes for each of theirs.
const (
	problemsMax   = 10
	errorBytesMax = 200
)

// RecordError reports a record that this node cannot read.
type RecordError struct{ Why string }

func (e *RecordError) Error() string { return "what a node says of itself: " + e.Why }

// Encode returns the record as a text for Table.Round. What has no room is left out, and counted.
func (r Record) Encode() ([]byte, error) {
	r.Format = recordFormat
	r.Problems = worstOf(r.Problems)
	r.CatchingUp = r.CatchingUp[:min(len(r.CatchingUp), catchUpsMax)]
	r.Version = clip(r.Version)
	for i := range r.Problems {
		p := &r.Problems[i]
		p.Kind, p.Database, p.Text = ProblemKind(clip(string(p.Kind))), clip(p.Database), clip(p.Text)
	}
	r.Databases = slices.Clone(r.Databases)
	for i := range r.Databases {
		d := &r.Databases[i]
		d.Links = slices.Clone(d.Links)
		for i := range d.Links {
			d.Links[i].Error = clip(d.Links[i].Error)
		}
	}
	text, err := json.Marshal(r)
	if err != nil || len(text) <= TextBytesMax {
		return text, err
	}
	slices.SortStableFunc(r.Databases, func(a, b Database) int { return cmp.Compare(b.worry(), a.worry()) })
	all := r.Databases
	for len(text) > TextBytesMax && len(r.Databases) > 0 {
		r.Databases = all[:len(r.Databases)*9/10] // some tries cost less than counting the bytes of each
		r.Omitted = len(all) - len(r.Databases)
		if text, err = json.Marshal(r); err != nil {
			return nil, err
		}
	}
	return text, nil
}

// worstOf returns a copy of the problems that have room. Those of backups come last: there may be some for each database, and the observer acts on others.
func worstOf(all []Problem) []Problem {
	var worst []Problem
	for _, ofBackups := range [...]bool{false, true} {
		for _, p := range all {
			if p.IsOfBackups() == ofBackups && len(worst) < problemsMax {
				worst = append(worst, p)
			}
		}
	}
	return worst
}

// worry says how much an operator wants to know of the database.
func (d *Database) worry() (items int64) {
	for _, l := range d.Links {
		if l.IsDown {
			items++
		}
		items += l.Items
	}
	return items
}

// clip shortens a text at the border of a character.
func clip(text string) string {
	if len(text) <= errorBytesMax {
		return text
	}
	end := errorBytesMax
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + "…"
}

// DecodeRecord reads what Encode has written, here or on a newer node. The error is a *RecordError.
func DecodeRecord(text []byte) (r Record, err error) {
	if err := json.Unmarshal(text, &r); err != nil {
		return Record{}, &RecordError{Why: err.Error()}
	}
	if r.Format != recordFormat {
		return Record{}, &RecordError{Why: fmt.Sprintf("format %d is unknown: upgrade this node", r.Format)}
	}
	return r, nil
}
