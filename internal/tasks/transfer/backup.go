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

// Position records where a backup ends, with everything that the next incremental backup needs to
// know. The zero value is the position before a full backup.
type Position struct {
	Replica string // ID of the replica that Etag refers to
	Etag    int64
	Values  uint64 `json:",omitempty"` // Raft index up to which compare-exchange values were backed up
	// Revisions is set if the database had revisions. A revision can be deleted without leaving a
	// tombstone, so the next incremental backup must then list which of them remain (see
	// exportKeptRevisions).
	Revisions bool `json:",omitempty"`
	// Hidden lists the lower-case IDs of deleted documents that still had counters, time series or
	// attachments. No backup contains those extensions. If such a document is recreated, they
	// become visible again without a new etag, so the next incremental backup needs this list to
	// find them. Overflow indicates that there were too many IDs to list; the next backup must then
	// be a full one.
	Hidden   []string `json:",omitempty"`
	Overflow bool     `json:",omitempty"`
}

// IsZero reports whether p is the position before a full backup.
func (p *Position) IsZero() bool { return p.Replica == "" }

// headerName is the property of the database record that marks a dump as a backup.
const headerName = "@backup"

// headerVersion is the version of the backup format, which a restore must support.
const headerVersion = 1

// Header describes the database state that a backup contains. See also
// docs/internals/format/dump.md.
type Header struct {
	Version     int
	Replica     string
	Incremental bool  `json:",omitempty"`
	After       int64 `json:",omitempty"` // Etag of the previous backup; this one has the changes after it
	Etag        int64
	Known       string // change vector of all writes that the replica had
	// DecisionID is the ID under which the database's cluster-wide transactions appear in change
	// vectors. It is empty if there were none. The names DecisionID and Decision are part of the
	// file format.
	DecisionID string `json:",omitempty"`
	Decision   int64  `json:",omitempty"` // Raft index of the last cluster-wide transaction

	// Totals of the whole database, even in an incremental backup. Versions counts conflicting
	// versions.
	Documents, Revisions, Versions int64
}

// BackupOptions configures Backup.
type BackupOptions struct {
	After         Position // position of the previous backup; zero for a full backup
	Compression   dump.Compression
	Subscriptions Subscriptions // nil if there are none
	// Begin is called once the snapshot is chosen, and returns the writer for the file. If it
	// fails, Backup returns its error.
	Begin func(tx *storage.ReadTx, h *Header) (io.Writer, error)
}

// SnapshotLostError reports that a backup had to give up its snapshot, because writes needed the
// memory or disk space. The partial output is unusable.
type SnapshotLostError struct{}

func (*SnapshotLostError) Kind() fault.Kind { return fault.Unavailable }

func (*SnapshotLostError) Error() string {
	return "the database changed too fast for the backup to keep reading one snapshot"
}

// backupState is the additional state of an exporter that writes a backup.
type backupState struct {
	// where the previous backup ended, and where this one ends
	after, position Position
	header          Header
	// the IDs of after.Hidden, as a set
	wasHidden map[string]bool
	// the IDs for position.Hidden that have been found so far
	hidden map[string]bool
}

// Backup writes one snapshot of a database, or the changes that lead from an earlier backup to that
// snapshot. The caller must ensure that the tombstones and other deletion markers since the earlier
// backup have not been purged. Backup returns a *SnapshotLostError if it loses its snapshot.
func Backup(ctx context.Context, db *database.DB, cluster Cluster, o BackupOptions, report func(Report)) (Position, Report, error) {
	record, err := cluster.Record()
	if err != nil {
		return Position{}, Report{}, err
	}
	e := newExporter(ctx, db, cluster, ExportOptions{Options: allItems(), Form: dump.Dump, Subscriptions: o.Subscriptions}, report)
	e.options.CompressionAlgorithm = o.Compression
	backup := &backupState{after: o.After, wasHidden: map[string]bool{}, hidden: map[string]bool{}}
	for _, id := range o.After.Hidden {
		backup.wasHidden[id] = true
	}
	defer e.memory.close()
	if err := e.memory.open(ctx, db); err != nil {
		return Position{}, Report{}, err
	}
	if e.longRead, err = db.BeginLongRead(); err != nil {
		return Position{}, Report{}, err
	}
	defer e.longRead.Close()
	var w io.Writer
	if err := e.longRead.View(func(tx *storage.ReadTx) (err error) {
		if err = backup.begin(tx, db, record.Topology.ClusterTransactionID); err == nil {
			w, err = o.Begin(tx, &backup.header)
		}
		return err
	}); err != nil {
		return Position{}, Report{}, err
	}
	e.backup, e.lastEtag = backup, backup.header.Etag
	result, err := e.run(w, e.backupSources())
	if backup.position.Overflow = len(backup.hidden) > hiddenMax; !backup.position.Overflow {
		backup.position.Hidden = slices.Sorted(maps.Keys(backup.hidden))
	}
	return backup.position, result, err
}

// allItems returns options that include every item.
func allItems() dump.Options {
	o := dump.DefaultOptions()
	o.OperateOnTypes, o.IncludeArtificial = dump.KindsAll, true
	return o
}

// begin fills in b.position and b.header from the snapshot that is being backed up.
func (b *backupState) begin(tx storage.Tx, db *database.DB, clusterTxID string) error {
	store := db.Store()
	stats, err := store.Stats(tx)
	if err != nil {
		return err
	}
	known, err := store.KnownVector(tx)
	if err != nil {
		return err
	}
	// The database's own change vector is merged into Header.Known, because it also covers the
	// writes that these files received under earlier database IDs.
	authored, err := changevector.Parse(stats.ChangeVector)
	if err != nil {
		return fmt.Errorf("change vector of the database: %w", err)
	}
	b.position = Position{Replica: db.ID(), Etag: stats.LastEtag, Revisions: stats.Revisions > 0}
	b.header = Header{
		Version: headerVersion, Replica: db.ID(), Incremental: !b.after.IsZero(), After: b.after.Etag,
		Etag: stats.LastEtag, Known: changevector.Merge(known, authored).String(),
		Documents: stats.Documents, Revisions: stats.Revisions, Versions: stats.Versions,
	}
	if b.header.Decision, err = store.LastClusterTx(tx, clusterTxID); b.header.Decision > 0 {
		b.header.DecisionID = clusterTxID
	}
	return err
}

// backupSources returns the sources of a backup. Unlike the sources of an export, they read in etag
// order. Tombstones come before conflicts: if a conflict consists only of deletes, the first of
// them is written as a tombstone, and a restore adds the other versions to it.
func (e *exporter) backupSources() []source {
	return []source{
		{dump.DatabaseRecord, e.exportRecord},
		{dump.Attachments, func() error { return e.exportAttachments(e.eachChanged) }},
		{dump.Documents, func() error { return e.exportDocuments(e.eachChanged) }},
		{dump.Tombstones, e.exportChangedTombstones},
		{dump.CounterGroups, e.exportChangedCounters},
		{dump.TimeSeriesDeletedRanges, e.exportChangedRanges},
		{dump.TimeSeries, e.exportChangedSeries},
		{dump.RevisionsKept, e.exportKeptRevisions},
		{dump.RevisionDocuments, e.exportRevisions},
		{dump.Conflicts, e.exportConflicts},
		{dump.Identities, e.exportIdentities},
		{dump.CompareExchange, e.exportCompareExchange},
		{dump.Indexes, e.exportIndexes},
		{dump.Subscriptions, e.exportSubscriptions},
	}
}

// checkSnapshot returns a *SnapshotLostError if tx differs from the snapshot that the backup began
// with. If e.longRead has moved to a newer snapshot, that is acceptable only if nothing was written
// in between. For an ordinary export, which may change snapshots, it always returns nil.
func (e *exporter) checkSnapshot(tx *storage.ReadTx) error {
	if e.backup == nil || e.longRead.SnapshotRenewals == 0 {
		return nil
	}
	stats, err := e.db.Store().Stats(tx)
	// Compare the number of revisions too, because removing a revision does not take an etag.
	if err == nil && (stats.LastEtag != e.lastEtag || stats.Revisions != e.backup.header.Revisions) {
		return &SnapshotLostError{}
	}
	return err
}

// sinceEtag returns the etag after which items are exported. It is 0 except for an incremental
// backup.
func (e *exporter) sinceEtag() int64 {
	if e.backup == nil {
		return 0
	}
	return e.backup.after.Etag
}
