package restore

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Progress counts the files of a backup that have been read, and their size in the target.
type Progress struct {
	Files, TotalFiles int
	Bytes, TotalBytes int64
}

// Result describes what Copy.Run wrote.
type Result struct {
	Progress
	Point storage.LogPoint // the last transaction
	Notes []string         // for the user
}

// Copy restores the files of a database from a snapshot.
type Copy struct {
	Target   objstore.Target
	Key      *archive.Key
	FS       vfs.FS
	Dir      string
	Progress func(Progress) // may be nil; calls are serialized
	// DropDamagedIndexes skips an index whose files are damaged, and adds a note. The index will be
	// rebuilt from the documents.
	DropDamagedIndexes bool
}

// Run writes a snapshot and its log, up to the point of p, into c.Dir. storage.Open or
// database.Open can then open c.Dir with the original's key. To skip the indexes, clear p.Indexes.
//
// Each file is verified against its hash before any of it is used, and an *archive.DamagedError
// names a file that is damaged or missing. After an error or a crash, c.Dir has no data file. The
// caller removes any other leftovers.
func (c Copy) Run(ctx context.Context, p plan.RestorePath) (Result, error) {
	if len(p.Backups) == 0 || p.Last().Kind != archive.Snapshot {
		return Result{}, Invalidf("only a snapshot has the files of a database")
	}
	if err := CheckFormat(p); err != nil {
		return Result{}, err
	}
	if !p.Last().Encrypted {
		c.Key = nil
	}
	run := &copier{Copy: c}
	run.addToTotal(p.Documents.Parts, p.Log.Files)
	for _, e := range p.Indexes {
		run.addToTotal(e.Parts, e.Tail)
	}
	buffers := backpressure.NewPeak(memory.FromContext(ctx))
	defer buffers.Release()
	if err := buffers.Raise(ctx, min(run.counts.TotalBytes, concurrentFetchesMax*run.fileBytesMax)); err != nil {
		return Result{}, err
	}
	var notes []string
	// Write the indexes first. The data file of the documents is then the last file to get its
	// final name, so its presence means that the restore is complete.
	for _, e := range p.Indexes {
		dir := database.IndexDir(c.Dir, e.Name)
		_, err := run.writeEnvironment(ctx, dir, e, e.TailLog(p.Last().Encrypted))
		if _, damaged := errors.AsType[*archive.DamagedError](err); damaged && c.DropDamagedIndexes {
			notes, err = append(notes, fmt.Sprintf("An index will be rebuilt, because %v.", err)), c.FS.RemoveAll(dir)
		}
		if err != nil {
			return Result{}, err
		}
	}
	point, err := run.writeEnvironment(ctx, c.Dir, p.Documents, p.Log)
	if err != nil {
		return Result{}, err
	}
	return Result{Progress: run.counts, Point: point, Notes: notes}, nil
}

// CheckFormat returns a *storage.NewerFormatError for a snapshot that was written by a later
// version.
func CheckFormat(p plan.RestorePath) error {
	err := p.Documents.Identity.Check()
	for i := 0; err == nil && i < len(p.Indexes); i++ {
		err = p.Indexes[i].Identity.Check()
	}
	return err
}

// RequiredBytes returns the minimum disk space that a restore of p needs. For a logical backup,
// only the compressed size is known.
func RequiredBytes(p plan.RestorePath) (bytes int64) {
	for _, b := range p.Backups {
		if b.Export != nil && b.Full() {
			bytes += b.Export.Size
		}
	}
	for _, f := range p.Log.Files {
		bytes += f.Size
	}
	for _, e := range p.Indexes {
		bytes += e.DataBytes
	}
	return bytes + p.Documents.DataBytes
}

// copier holds the state of one call to Copy.Run.
type copier struct {
	Copy
	readers      [concurrentFetchesMax]archive.PartReader
	fileBytesMax int64 // the size of the largest file to read

	mu     sync.Mutex // guards counts, and serializes the calls to Copy.Progress
	counts Progress
}

func (c *copier) addToTotal(parts []archive.Part, log []archive.LogFile) {
	c.counts.TotalFiles += len(parts) + len(log)
	for _, p := range parts {
		c.counts.TotalBytes += p.Size
		c.fileBytesMax = max(c.fileBytesMax, p.Size)
	}
	for _, f := range log {
		c.counts.TotalBytes += f.Size
		c.fileBytesMax = max(c.fileBytesMax, f.Size)
	}
}

func (c *copier) addDone(o archive.Object) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.Files++
	c.counts.Bytes += o.Size
	if c.Progress != nil {
		c.Progress(c.counts)
	}
}

// writeEnvironment assembles one environment, and returns its last transaction. One goroutine
// writes the journal records while others write the pages. Parts that overlap are written one after
// the other, so that the later copy of a page wins.
func (c *copier) writeEnvironment(
	ctx context.Context, dir string, e archive.Environment, log archive.Log,
) (last storage.LogPoint, err error) {
	assembly, err := storage.NewAssembly(c.FS, dir)
	if err != nil {
		return last, err
	}
	defer assembly.Abort()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var records sync.WaitGroup
	records.Go(func() {
		var err error
		if last, err = c.writeRecords(ctx, assembly, log); err != nil {
			fail(err)
		}
	})
	for _, parts := range archive.GroupDisjointParts(e.Parts) {
		c.writePages(ctx, fail, assembly, parts)
	}
	records.Wait()
	if err := context.Cause(ctx); err != nil { // the first error; later ones only report the cancellation
		return last, err
	}
	return last, assembly.Finish(e.Header)
}

// writePages concurrently writes parts that have no page in common.
func (c *copier) writePages(ctx context.Context, fail func(error), assembly *storage.Assembly, parts []archive.Part) {
	queue := make(chan archive.Part, len(parts)) // filled before the workers start
	for _, p := range parts {
		queue <- p
	}
	close(queue)
	var workers sync.WaitGroup
	for i := range min(concurrentFetchesMax, len(parts)) {
		workers.Go(func() {
			for p := range queue {
				err := ctx.Err()
				if err == nil {
					err = c.readers[i].Read(ctx, c.Target, c.Key, p, assembly.WritePages)
				}
				if err != nil {
					fail(err)
					return
				}
				c.addDone(p.Object)
			}
		})
	}
	workers.Wait()
}

func (c *copier) writeRecords(ctx context.Context, assembly *storage.Assembly, log archive.Log) (storage.LogPoint, error) {
	last, remaining := log.After, log.Files
	for r, err := range log.Records(ctx, c.Target, c.Key) {
		if err == nil {
			err = assembly.AddRecord(r.Bytes)
		}
		if err != nil {
			return last, err
		}
		for last = r.LogPoint; len(remaining) > 0 && remaining[0].Last <= last.Tx; remaining = remaining[1:] {
			c.addDone(remaining[0].Object)
		}
	}
	for _, f := range remaining { // the restore point is inside this log file, so its last record was never reached
		c.addDone(f.Object)
	}
	return last, nil
}
