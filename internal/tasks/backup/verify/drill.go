package verify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/browse"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// DrillOptions specifies what a drill restores, and where.
type DrillOptions struct {
	Target  objstore.Target
	Key     *archive.Key
	Owner   archive.Owner
	Request plan.Request // the zero value selects the newest point

	DB      *database.DB       // the running database; the copy is encrypted with its key, if it has one
	Cluster clusterdata.Source // if its Cluster is nil, cluster data is read but not compared

	FS      vfs.FS
	TempDir string // the copy is created in ScratchDir below this directory, and always removed

	// BytesPerSecond limits reading and writing the copy. The default is DrillBytesPerSecond; a
	// negative value means no limit.
	BytesPerSecond int64
	// A snapshot whose data file is larger than SampleAboveBytes is not copied in full; the drill
	// compares only a sample of it. 0 means the constant of the same name.
	SampleAboveBytes int64
	// Round selects which sixteenth of the data a sample reads. Increment it for each drill, so
	// that 16 drills cover all data.
	Round int

	Now      func() time.Time   // default time.Now
	Progress func(stage string) // may be nil
}

// Compared counts the items that are equal in the restored copy and the running database.
type Compared struct {
	Documents int64
	// revisions, tombstones, conflicts, attachments, counters and time series: stored rows for a
	// snapshot, items for a logical backup
	Other       int64
	Attachments int64 // attachment contents that were read and match their hash
	Values      int   // compare-exchange values
	Identities  int
}

// DrillResult is the outcome of a drill.
type DrillResult struct {
	// Proven is set if the point was restored and everything that was compared is equal. It is
	// false after an error, and if nothing could be compared.
	Proven  bool
	Sampled bool   // only a sixteenth of the data was read
	Summary string // human-readable: what was proven, or why nothing was

	Backup   archive.ID // the last backup that the point builds on
	FileName string     // file name of that backup
	Point    plan.Point

	Compared Compared
	// ChangedSince counts the items that were changed or deleted after the point, and so were not
	// compared. It includes compare-exchange values and identities. For a logical backup it omits
	// document extensions.
	ChangedSince int64
	// Notes are remarks for the user, for example that a point earlier than requested was restored.
	Notes []string

	Started  time.Time
	Duration time.Duration
}

// drill holds the state of one call to Drill.
type drill struct {
	DrillOptions
	DrillResult
	restorePath plan.RestorePath
	// copyOptions are the options with which the restored copy is opened.
	copyOptions    database.Options
	limiter        *objstore.Limiter
	restoredDB     *database.DB
	verifiedHashes map[[32]byte]bool // hashes of the attachment contents verified so far
	unprovenReason string            // why nothing could be compared
}

// Drill restores a point to a scratch directory, checks it, and compares it with the running
// database, which may be written to concurrently. Errors are *MismatchError, *NoSpaceError, and the
// errors of the packages plan, archive and objstore.
func Drill(ctx context.Context, o DrillOptions) (DrillResult, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	d := &drill{DrillOptions: o, limiter: objstore.NewLimiter(cmp.Or(o.BytesPerSecond, DrillBytesPerSecond)), verifiedHashes: map[[32]byte]bool{}}
	d.Started = o.Now()
	err := d.run(ctx)
	if err != nil && ctx.Err() != nil { // a canceled read looks like damage
		err = context.Cause(ctx)
	}
	d.Duration = o.Now().Sub(d.Started)
	if err != nil {
		err = fmt.Errorf("restore drill from %s: %w", o.Target.Location(), err)
	}
	d.summarize(err)
	return d.DrillResult, err
}

// run performs the steps of a drill, and removes the copy afterwards.
//
// The copy is opened without memory mapping, so that its reads go through throttledFS. Throttled
// I/O is slow on purpose, so it is not reported as slow (SlowIOAfter). An invalid journal fails the
// drill, even if the running database is configured to ignore one.
func (d *drill) run(ctx context.Context) (err error) {
	if err := d.findPath(ctx); err != nil {
		return err
	}
	scratchDir, err := openScratch(d.FS, ScratchDir(d.TempDir, d.Owner))
	if err != nil {
		return err
	}
	defer func() {
		if d.restoredDB != nil {
			_ = d.restoredDB.Close() // errors of the scratch copy no longer matter
		}
		err = errors.Join(err, scratchDir.close())
	}()
	d.copyOptions = d.DB.CopyOptions(throttledFS{d.FS, func(n int) error { return d.limiter.Wait(ctx, n) }}, scratchDir.copyDir())
	d.copyOptions.Storage.NoMmap, d.copyOptions.Storage.IgnoreInvalidJournal, d.copyOptions.Storage.SlowIOAfter = true, false, time.Hour
	if err := d.decideSampling(scratchDir.dir); err != nil {
		return err
	}
	d.reportStage("Restoring")
	if err := d.restore(ctx); err != nil {
		return err
	}
	d.reportStage("Checking")
	if err := d.checkAllPages(); err != nil {
		return err
	}
	d.reportStage("Comparing")
	if err := d.compareCluster(ctx); err != nil {
		return err
	}
	return d.compareDatabase(ctx)
}

func (d *drill) reportStage(stage string) {
	if d.Progress != nil {
		d.Progress(stage)
	}
}

func (d *drill) findPath(ctx context.Context) error {
	c, err := archive.ListOwn(ctx, d.Target, d.Key, d.Owner)
	if err != nil {
		return err
	}
	if d.restorePath, err = plan.Find(c, d.Request); err != nil {
		return err
	}
	last := d.restorePath.Last()
	d.Backup, d.FileName, d.Point, d.Notes = last.ID, last.FileName(), d.restorePath.Point, d.restorePath.Notes
	if !last.Encrypted {
		d.Key = nil
	}
	if len(last.Faults) > 0 { // a damaged index fails the drill, although a restore could rebuild it
		return last.Faults[0]
	}
	return nil
}

// decideSampling decides between a full copy and a sample, and returns a *NoSpaceError if the disk
// cannot hold the choice. Only a snapshot can be sampled, which happens if it is too large or a
// full copy does not fit. A sample reads its pages directly from the target, and so needs disk
// space only to replay the log.
func (d *drill) decideSampling(dir string) error {
	free, known := vfs.FreeBytes(d.FS, dir)
	withReserve := func(n int64) int64 { return n + n/10 + reserveBytes }
	needed := restore.RequiredBytes(d.restorePath)
	if d.restorePath.Last().Kind == archive.Logical {
		needed = max(needed, d.DB.DiskBytes())
	} else if d.restorePath.Documents.DataBytes > cmp.Or(d.SampleAboveBytes, SampleAboveBytes) || known && free < withReserve(needed) {
		d.Sampled, needed = true, 0
		for _, f := range d.restorePath.Log.Files {
			needed += 8 * f.Size // a rough estimate: the replayed log takes space both as journals and as pages
		}
	}
	if known && free < withReserve(needed) {
		return &NoSpaceError{Dir: d.TempDir, Needed: withReserve(needed), Free: free}
	}
	return nil
}

// restore creates the copy and opens it as d.restoredDB. The copy of a snapshot must end at the
// transaction that the plan names, unless the log was cut off at a time (Log.NotAfter). In that
// case the plan has only an upper bound, and restore records the actual transaction in d.Point.
func (d *drill) restore(ctx context.Context) (err error) {
	switch {
	case d.restorePath.Last().Kind == archive.Logical:
		var files []logical.File
		for _, b := range d.restorePath.Backups {
			files = append(files, func() (io.ReadCloser, error) { return archive.OpenStream(ctx, d.Target, d.Key, *b.Export) })
		}
		if d.restoredDB, err = database.Open(d.copyOptions); err != nil {
			return err
		}
		return logical.Restore(ctx, d.restoredDB, logical.RestoreOptions{}, files...)
	case d.Sampled:
		b, err := browse.Open(ctx, browse.Options{
			Target: objstore.Throttle(d.Target, d.limiter), Key: d.Key, Path: d.restorePath, Database: d.copyOptions,
		})
		if err != nil {
			return err
		}
		d.restoredDB = b.DB
	default:
		files := restore.Copy{Target: d.Target, Key: d.Key, FS: d.copyOptions.FS, Dir: d.copyOptions.Dir}
		if _, err := files.Run(ctx, d.restorePath); err != nil {
			return err
		}
		if d.restoredDB, err = database.OpenReadOnly(d.copyOptions); err != nil {
			return err
		}
	}
	tx := d.restoredDB.Env().LastCommit().Tx
	if tx != d.Point.Tx && d.restorePath.Log.NotAfter.IsZero() {
		return mismatchf("it ends with transaction %d instead of %d", tx, d.Point.Tx)
	}
	d.Point.Tx = tx
	return nil
}

// checkAllPages runs the storage engine's integrity check on the copy and on each of its indexes.
// It does nothing for a sample.
func (d *drill) checkAllPages() error {
	if d.Sampled {
		return nil
	}
	if err := checkPages(d.restoredDB.Env()); err != nil {
		return err
	}
	for _, e := range d.restorePath.Indexes {
		o := &d.copyOptions
		env, err := storage.Open(storage.Options{
			FS: o.FS, Dir: database.IndexDir(o.Dir, e.Name), Logger: o.Logger, Now: o.Now, Rand: o.Rand, Encryption: o.Encryption,
			NoMmap: true, ManualFlush: true, SlowIOAfter: o.Storage.SlowIOAfter, JournalBytesMin: o.Storage.JournalBytesMin,
		})
		if err == nil {
			err = errors.Join(checkPages(env), env.Close())
		}
		if err != nil {
			return fmt.Errorf("index %s: %w", e.Name, err)
		}
	}
	return nil
}

func checkPages(env *storage.Env) error {
	return env.View(func(tx *storage.ReadTx) error {
		for problem := range storage.Check(tx) {
			// Do not report the problem itself: it may quote a key of the tree, such as a document
			// ID.
			if env.Identity().Encrypted {
				return mismatchf("its page integrity check failed in %q", problem.Name)
			}
			return mismatchf("%v", problem)
		}
		return nil
	})
}

// compareCluster reads the compare-exchange values and identities of the restore point, and
// compares them with the cluster. They come from the files shipped with the log if the restore path
// has any, and otherwise from the last backup.
func (d *drill) compareCluster(ctx context.Context) error {
	var data clusterdata.Data
	for _, f := range d.restorePath.Cluster {
		b, err := archive.ReadClusterFile(ctx, d.Target, d.Key, f)
		if err == nil {
			err = data.Add(bytes.NewReader(b))
		}
		if err != nil {
			return err
		}
	}
	if backupCluster := d.restorePath.Last().Cluster; len(d.restorePath.Cluster) == 0 {
		if backupCluster == nil {
			return nil
		}
		r, err := archive.OpenStream(ctx, d.Target, d.Key, *backupCluster)
		if err != nil {
			return err
		}
		if err := errors.Join(data.Add(r), r.Close()); err != nil {
			return err
		}
	}
	if d.Cluster.Cluster == nil {
		return nil
	}
	c, err := data.Compare(d.Cluster)
	if err == nil && c.Different > 0 {
		err = mismatchf("%d compare-exchange values differ", c.Different)
	}
	d.Compared.Values, d.Compared.Identities, d.ChangedSince = c.Values, c.Identities, int64(c.Changed)
	return err
}

// compareDatabase compares the copy with the running database, up to the backup's last etag. Etags
// are meaningful only within one replica's history. If the backup is not part of this replica's
// history, compareDatabase only sets d.unprovenReason.
func (d *drill) compareDatabase(ctx context.Context) error {
	last := d.restorePath.Last()
	var backupEnd logical.Point
	var err error
	if last.Kind == archive.Logical {
		err = json.Unmarshal(last.Resume, &backupEnd)
	} else {
		backupEnd.Replica = last.ReplicaID
		backupEnd.Etag, err = lastEtag(d.restoredDB)
	}
	if err != nil {
		return fmt.Errorf("find the last etag of %s: %w", d.FileName, err)
	}
	current, err := lastEtag(d.DB)
	switch {
	case err != nil:
		return err
	case backupEnd.Replica != d.DB.ID():
		d.unprovenReason = "another replica made the backup, so it cannot be compared with this one"
	case current < backupEnd.Etag:
		d.unprovenReason = "the backup is ahead of the database, so they cannot be compared"
	case last.Kind == archive.Logical:
		return d.compareItems(ctx, backupEnd.Etag)
	default:
		return d.compareRows(ctx, backupEnd.Etag)
	}
	return nil
}

func lastEtag(db *database.DB) (etag int64, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		etag, err = db.Store().LastEtag(tx)
		return err
	})
	return etag, err
}

// summarize sets d.Summary and d.Proven. A drill that compared no rows proves nothing if it read
// only a sample, or if items have changed since and no compare-exchange value was compared either.
// Otherwise, as for an empty database, it passes.
func (d *drill) summarize(err error) {
	c := d.Compared
	if d.unprovenReason == "" && c.Documents+c.Other == 0 && (d.Sampled || d.ChangedSince > 0 && c.Values == 0) {
		d.unprovenReason = "everything read from it has changed since, so nothing could be compared"
	}
	switch {
	case err != nil:
		d.Summary = "Failed: " + err.Error()
	case d.unprovenReason != "":
		d.Summary = fmt.Sprintf("Restored %s, but %s.", d.Point, d.unprovenReason)
	default:
		action := "Restored and checked"
		if d.Sampled {
			action = fmt.Sprintf("Read a sample, 1/%d, of", sampleFraction)
		}
		d.Proven = true
		d.Summary = fmt.Sprintf("%s %s. Equal to the database: %d documents, %d other items, %d attachment "+
			"contents, %d compare-exchange values. Changed since, and not compared: %d.",
			action, d.Point, c.Documents, c.Other, c.Attachments, c.Values, d.ChangedSince)
	}
}
