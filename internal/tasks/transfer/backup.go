package transfer

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// Position is where a backup ends, and what the next incremental one has to know of it. The zero value is before a full backup.
type Position struct {
	Replica   string // whose etags are meant
	Etag      int64
	Values    uint64 `json:",omitempty"` // index in the cluster's log up to which compare-exchange values were written
	Revisions bool   `json:",omitempty"` // there were some
	// Hidden are the lower-case IDs of deleted documents of which counters, time series or attachments were left. No backup has those, and they count again, without a new etag, when
	// the document comes back. Overflow says that there were too many to list.
	Hidden   []string `json:",omitempty"`
	Overflow bool     `json:",omitempty"`
}

// IsZero tells the position before a full backup.
func (p *Position) IsZero() bool { return p.Replica == "" }

// headerName is the member of the database record by which a dump is a backup.
const headerName = "@backup"

// headerVersion is that of what a restore has to understand of a backup.
const headerVersion = 1

// Header says which state a backup has. docs/format/dump.md has the same.
type Header struct {
	Version     int
	Replica     string
	Incremental bool  `json:",omitempty"`
	After       int64 `json:",omitempty"` // etag of the backup before
	Etag        int64
	Known       string // change vector of all that the replica had
	DecisionID  string `json:",omitempty"`
	Decision    int64  `json:",omitempty"` // index of the last cluster-wide transaction

	Documents, Revisions, Versions int64 // of the state, also in an incremental backup
}

// BackupOptions say what a backup writes.
type BackupOptions struct {
	After         Position // zero: all
	Compression   dump.Compression
	Subscriptions Subscriptions // nil: there are none
	// Begin is called when the state is chosen, and returns where the file goes. Its error is that of Backup.
	Begin func(tx *storage.ReadTx, h *Header) (io.Writer, error)
}

// MovedError reports a backup that had to give its state up, as writes needed the memory or the disk. What was written is of no use.
type MovedError struct{}

// Kind implements the fault package's contract.
func (*MovedError) Kind() fault.Kind { return fault.Unavailable }

func (*MovedError) Error() string {
	return "the database changed too fast for the backup to keep reading one snapshot"
}

// backup is what an exporter has besides when it writes one.
type backup struct {
	after, position Position
	header          Header
	wasHidden       map[string]bool
	hidden          map[string]bool
}

// Backup writes one state of a database, or what makes that state of an earlier backup. It is the caller's to see that what tells of deletes since then is there. *MovedError.
func Backup(ctx context.Context, db *database.DB, c Cluster, o BackupOptions, report func(Report)) (Position, Report, error) {
	record, err := c.Record()
	if err != nil {
		return Position{}, Report{}, err
	}
	e := newExporter(ctx, db, c, ExportOptions{Options: everything(), Form: dump.Dump, Subscriptions: o.Subscriptions}, report)
	e.options.CompressionAlgorithm = o.Compression
	b := &backup{after: o.After, wasHidden: map[string]bool{}, hidden: map[string]bool{}}
	for _, id := range o.After.Hidden {
		b.wasHidden[id] = true
	}
	if e.read, err = db.BeginLongRead(); err != nil {
		return Position{}, Report{}, err
	}
	defer e.read.Close()
	var w io.Writer
	if err := e.read.View(func(tx *storage.ReadTx) (err error) {
		if err = b.begin(tx, db, record.Topology.ClusterTransactionID); err == nil {
			w, err = o.Begin(tx, &b.header)
		}
		return err
	}); err != nil {
		return Position{}, Report{}, err
	}
	e.backup, e.lastEtag = b, b.header.Etag
	told, err := e.run(w, e.backupSources())
	if b.position.Overflow = len(b.hidden) > hiddenMax; !b.position.Overflow {
		b.position.Hidden = slices.Sorted(maps.Keys(b.hidden))
	}
	return b.position, told, err
}

// everything are the options that leave nothing out.
func everything() dump.Options {
	o := dump.DefaultOptions()
	o.OperateOnTypes, o.IncludeArtificial = dump.KindsAll, true
	return o
}

func (b *backup) begin(tx storage.Tx, db *database.DB, decisionID string) error {
	store := db.Store()
	stats, err := store.Stats(tx)
	if err != nil {
		return err
	}
	known, err := store.Known(tx)
	if err != nil {
		return err
	}
	made, err := changevector.Parse(stats.ChangeVector) // also under the IDs that these files had before
	if err != nil {
		return fmt.Errorf("change vector of the database: %w", err)
	}
	b.position = Position{Replica: db.ID(), Etag: stats.LastEtag, Revisions: stats.Revisions > 0}
	b.header = Header{
		Version: headerVersion, Replica: db.ID(), Incremental: !b.after.IsZero(), After: b.after.Etag, Etag: stats.LastEtag, Known: changevector.Merge(known, made).String(),
		Documents: stats.Documents, Revisions: stats.Revisions, Versions: stats.Versions,
	}
	if b.header.Decision, err = store.LastDecision(tx, decisionID); b.header.Decision > 0 {
		b.header.DecisionID = decisionID
	}
	return err
}

// backupSources differ from those of an export in that they follow etags, and in the place of tombstones: a conflict may be one among deletes.
func (e *exporter) backupSources() []source {
	return []source{
		{dump.DatabaseRecord, e.record},
		{dump.Attachments, func() error { return e.attachments(e.eachChanged) }},
		{dump.Documents, func() error { return e.documents(e.eachChanged) }},
		{dump.Tombstones, e.changedTombstones},
		{dump.CounterGroups, e.changedCounters},
		{dump.TimeSeriesDeletedRanges, e.changedRanges},
		{dump.TimeSeries, e.changedSeries},
		{dump.RevisionsKept, e.keptRevisions},
		{dump.RevisionDocuments, e.revisions},
		{dump.Conflicts, e.conflicts},
		{dump.Identities, e.identities},
		{dump.CompareExchange, e.exchanges},
		{dump.Indexes, e.indexes},
		{dump.Subscriptions, e.subscriptions},
	}
}

// checkState refuses another state than the one that a backup began with. One in which nothing was written since will do.
func (e *exporter) checkState(tx *storage.ReadTx) error {
	if e.backup == nil || e.read.Moves == 0 {
		return nil
	}
	stats, err := e.db.Store().Stats(tx)
	if err == nil && (stats.LastEtag != e.lastEtag || stats.Revisions != e.backup.header.Revisions) { // to remove a revision takes no etag
		return &MovedError{}
	}
	return err
}

// after returns the etag after which things are written.
func (e *exporter) after() int64 {
	if e.backup == nil {
		return 0
	}
	return e.backup.after.Etag
}
