package restore

import (
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
)

// Points lists the restore points of a location, in the form that the API returns. No slice is nil.
type Points struct {
	Location  string
	Databases []*DatabasePoints
	Problems  []string
	NeedsKey  bool            // some files are encrypted with a key that was not given
	List      []OfficialPoint // the restorable backups in the form that RavenDB's clients read, newest first
}

// DatabasePoints lists the restore points of one database, oldest first.
type DatabasePoints struct {
	Name string
	ID   string `json:"Id"` // empty for export files
	// Encrypted is set if the database was encrypted, whether or not its backups are.
	Encrypted bool
	Backups   []BackupPoint
	Spans     []Span
	Gaps      []Span
	Timelines []Timeline
}

// BackupPoint is one backup. Chain is the folder of its chain, within the location.
type BackupPoint struct {
	Chain, FileName string
	Kind            archive.Kind
	Full, Encrypted bool
	Time            time.Time
	Timeline        string
	Transaction     uint64
	NodeTag         string
	TaskID          uint64 `json:"TaskId"`
	Bytes           int64
	Problem         string `json:",omitempty"` // why it cannot be restored
}

// Span is the range of transactions of a timeline between two points. In DatabasePoints.Spans, each
// transaction of the range can be restored. In DatabasePoints.Gaps, none between the two ends can.
type Span struct {
	Timeline string
	From, To SpanBound
	Open     bool `json:",omitempty"` // for a gap: no backup has closed it, so To cannot be restored
}

// SpanBound is one end of a Span: a transaction, and a time at which it was the latest.
type SpanBound struct {
	Transaction uint64
	Time        time.Time
}

// Timeline is one history of transactions.
type Timeline struct {
	ID      string `json:"Id"`
	NodeTag string
	Parent  *Branch
}

// Branch is the point from which the database of a timeline was restored.
type Branch struct {
	DatabaseID  string `json:"DatabaseId"`
	Timeline    string
	Transaction uint64
}

// OfficialPoint is a backup in the form of RavenDB's API.
type OfficialPoint struct {
	DateTime                                      time.Time
	Location, FileName, DatabaseName, NodeTag     string
	IsSnapshotRestore, IsIncremental, IsEncrypted bool
	// FilesToRestore is the number of backups from the full backup up to and including this one.
	FilesToRestore int
}

// Points lists the restore points of the Source's database, or of all databases if it names none.
func (loc *Location) Points() *Points {
	p := &Points{Location: loc.Target.Location(), Databases: []*DatabasePoints{}, Problems: []string{}, List: []OfficialPoint{}}
	overview := plan.Points(loc.Catalog)
	for _, err := range overview.Problems {
		_, isKeyError := errors.AsType[*archive.KeyError](err)
		p.Problems, p.NeedsKey = append(p.Problems, err.Error()), p.NeedsKey || isKeyError
	}
	for _, backup := range overview.Backups {
		d := p.findOrAddDatabase(backup.DatabaseID, backup.Database)
		d.Encrypted, d.Backups = backup.DatabaseEncrypted, append(d.Backups, BackupPoint{
			Chain: backup.Folder, FileName: backup.FileName(), Kind: backup.Kind, Full: backup.Full(), Encrypted: backup.Encrypted,
			Time: backup.Point.Time, Timeline: backup.Timeline,
			Transaction: uint64(backup.Point.Tx), NodeTag: backup.Node, TaskID: backup.Task, Bytes: backup.Bytes(), Problem: errorText(backup.Problem),
		})
	}
	p.addTimelines(overview)
	for _, e := range loc.Exports() {
		d := p.findOrAddDatabase("", e.Database)
		d.Backups = append(d.Backups, BackupPoint{
			Chain: e.Folder(), FileName: path.Base(e.Name), Kind: archive.Logical, Full: e.Full, Time: e.Time,
			NodeTag: e.Node, Bytes: e.Size, Problem: errorText(e.Problem()),
		})
	}
	if wanted := loc.source.SourceDatabase; wanted != "" {
		p.Databases = slices.DeleteFunc(p.Databases, func(d *DatabasePoints) bool { return d.ID != wanted && !strings.EqualFold(d.Name, wanted) })
	}
	p.addOfficialPoints()
	return p
}

// findOrAddDatabase returns the entry for a database, adding it if necessary. A database without an
// ID is identified by its name.
func (p *Points) findOrAddDatabase(id, name string) *DatabasePoints {
	for _, d := range p.Databases {
		if d.ID == id && (id != "" || d.Name == name) {
			return d
		}
	}
	d := &DatabasePoints{Name: name, ID: id, Spans: []Span{}, Gaps: []Span{}, Timelines: []Timeline{}}
	p.Databases = append(p.Databases, d)
	return d
}

func (p *Points) addTimelines(overview plan.Overview) {
	for _, s := range overview.Spans {
		d := p.findOrAddDatabase(s.DatabaseID, "")
		d.Spans = append(d.Spans, newSpan(s.From, s.To, false))
	}
	for _, g := range overview.Gaps {
		d := p.findOrAddDatabase(g.DatabaseID, "")
		d.Gaps = append(d.Gaps, newSpan(g.From, g.To, g.Open))
	}
	for _, t := range overview.Timelines {
		timeline := Timeline{ID: t.Name, NodeTag: t.Node}
		if from := t.Parent; from != nil {
			timeline.Parent = &Branch{DatabaseID: from.DatabaseID, Timeline: from.Timeline, Transaction: uint64(from.Point.Tx)}
		}
		d := p.findOrAddDatabase(t.DatabaseID, "")
		d.Timelines = append(d.Timelines, timeline)
	}
}

// addOfficialPoints fills p.List from the restorable backups in p.Databases.
func (p *Points) addOfficialPoints() {
	for _, d := range p.Databases {
		backupCounts := map[string]int{} // for each chain's folder, the number of backups from its last full backup on
		for _, b := range d.Backups {
			if backupCounts[b.Chain]++; b.Full {
				backupCounts[b.Chain] = 1
			}
			if b.Problem == "" {
				p.List = append(p.List, OfficialPoint{
					DateTime: b.Time, Location: strings.TrimSuffix(p.Location+"/"+b.Chain, "/"), FileName: b.FileName,
					DatabaseName: d.Name, NodeTag: b.NodeTag,
					IsSnapshotRestore: b.Kind == archive.Snapshot, IsIncremental: !b.Full, IsEncrypted: b.Encrypted,
					FilesToRestore: backupCounts[b.Chain],
				})
			}
		}
	}
	slices.SortStableFunc(p.List, func(x, y OfficialPoint) int { return y.DateTime.Compare(x.DateTime) })
}

func newSpan(from, to plan.Point, open bool) Span {
	return Span{Timeline: from.Timeline, From: SpanBound{uint64(from.Tx), from.Time}, To: SpanBound{uint64(to.Tx), to.Time}, Open: open}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
