package workload

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Engine is a storage engine under measurement.
//
// Commit is called by one goroutine at a time. Get and Scan may be called by many goroutines,
// concurrently with Commit.
type Engine interface {
	// Commit stores rows atomically and durably: once it returns, they survive a power cut. The
	// caller keeps ownership of rows.
	Commit(rows []Row) error
	// Get opens a snapshot, passes the value of key to the callback without copying it, and closes
	// the snapshot.
	Get(key []byte, found func(value []byte)) error
	// Scan passes every row of one snapshot to the callback, in key order.
	Scan(each func(key, value []byte)) error
	// Settle flushes pending writes to the data files, so that the bytes written and the size of
	// the files can be measured.
	Settle() error
	Close() error
}

// PipelinedEngine is an Engine that can run the next commit while the previous one is being
// written.
type PipelinedEngine interface {
	Engine
	// CommitPipelined commits rows from puts, calling Take at least once. It returns before the
	// rows are durable; wait blocks until they are. It is called by one goroutine at a time,
	// possibly again before the previous wait has been called, and it blocks while too many commits
	// are in flight.
	CommitPipelined(puts PutQueue) (wait func() error, err error)
}

// PutQueue is the queue of puts whose writers are waiting for a commit.
type PutQueue interface {
	// Take moves up to count rows into the current commit and returns them. It returns none if the
	// queue is empty. The rows are valid until the next call.
	Take(count int) []Row
	// Pending returns the number of puts in the queue.
	Pending() int
	// Await blocks until a put is pending or ready returns true. It calls ready again whenever a
	// commit has become durable.
	Await(ready func() bool)
}

// ReadOpener is implemented by engines for which the cost of a read transaction can be measured.
type ReadOpener interface {
	// OpenRead opens a read transaction and closes it.
	OpenRead() error
}

// DataFileLister is implemented by engines that keep their data and their journals in separate
// files.
type DataFileLister interface {
	// DataFiles returns the paths of the data files.
	DataFiles() []string
}

// Checker is implemented by engines that can verify their contents.
type Checker interface {
	// Check reads and verifies all stored data, and returns its size in bytes.
	Check() (bytes int64, err error)
}

// Recoverer is implemented by engines for which the speed of journal recovery can be measured.
type Recoverer interface {
	// Recover calls fill to store rows in a new database in dir, simulates a power cut, and reopens
	// the database. It returns the size of the replayed journal, and how long the recovery took.
	Recover(dir string, fill func(commit func(rows []Row) error) error) (bytes int64, took time.Duration, err error)
}

// Row is a key and its document.
type Row struct {
	Key, Value []byte
}

// Names of the storage engine workloads. Loads, reads, scans and puts are measured in documents per
// second.
const (
	Bulk = "bulk" // 1,000,000 documents with random keys, in durable batches of 1,000
	// write amplification of bulk: bytes written to the disk, including flushes, per byte of keys
	// and documents
	WrittenBulk = "written/bulk"
	// space amplification after bulk: bytes of data files per byte of keys and documents
	FileLoad    = "file/load"
	DiskLoad    = "disk/load"      // the same, including journals and files that await reuse
	BulkInOrder = "bulk/ascending" // bulk with ascending keys, into a separate database
	Read1       = "read/1"         // reads of random keys by one goroutine, each in a new snapshot
	Read8       = "read/8"         // the same with eight goroutines
	Scan        = "scan"           // a scan of all rows in key order
	Open1       = "open/1"         // nanoseconds to open and close a read transaction, in one goroutine
	Open64      = "open/64"        // the same with 64 goroutines, as CPU time per transaction
	OpenAllocs  = "open/allocs"    // allocations to open and close a read transaction
	Check       = "check"          // megabytes of data file per second that one goroutine verifies
	Recovery    = "recovery"       // megabytes of journal per second that are replayed after a crash
	Put1        = "put/1"          // durable puts of new random keys, by one writer
	Put64       = "put/64"         // the same with 64 writers, whose puts are merged by group commit
	Put512      = "put/512"        // the same with 512 writers
	P99Put64    = "p99/64"         // p99 latency of put/64 in milliseconds
	Bytes64     = "bytes/64"       // bytes written to the disk per put of put/64, including flushes
	Memory      = "memory"         // peak anonymous memory of the process during the round, in megabytes
)

// engineWorkloads returns the names in the order in which a round runs them. The puts go into a
// database that is already loaded.
func engineWorkloads() []string {
	return []string{
		Bulk, WrittenBulk, FileLoad, DiskLoad, Open1, Open64, OpenAllocs, Read1, Read8, Scan, Check,
		Put1, Put64, P99Put64, Bytes64, Put512, Memory, BulkInOrder, Recovery,
	}
}

// RunEngine measures an engine, and returns a Result for each workload. It calls open to create the
// engine in an empty directory.
//
// Each round uses a new directory, in which it loads, reads, scans and then puts. The data is
// removed afterwards.
func RunEngine(c *Config, subject string, open func(dir string) (Engine, error)) (_ []Result, err error) {
	dir, err := c.prepare(engineWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	collected := results{subject: subject}
	for n := range c.Rounds {
		r := &engineRound{config: c, open: open, documents: newDocumentGenerator(documentBytes), results: &collected}
		data := filepath.Join(dir, fmt.Sprintf("round-%d", n+1))
		if err := r.run(data); err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
		if err := os.RemoveAll(data); err != nil {
			return nil, err
		}
	}
	return collected.list, nil
}

// engineRound is one pass over the workloads on one engine.
type engineRound struct {
	config      *Config
	open        func(dir string) (Engine, error)
	engine      Engine
	dir         string // directory of engine
	documents   *documentGenerator
	results     *results
	loadedCount uint64 // measureBulk has stored the documents 0 to loadedCount-1
}

// run runs every selected workload once, in subdirectories of dir. Most workloads share one
// database; bulk/ascending and recovery each get their own.
func (r *engineRound) run(dir string) error {
	if r.config.wantsOtherThan(BulkInOrder, Recovery) {
		sampler := startMemorySampler()
		err := r.withEngine(filepath.Join(dir, "random"), r.measureBulk, r.measureDisk, r.measureReadTransactions, r.measureReads, r.measureScan, r.measureCheck, r.measurePuts)
		if bytes, ok := sampler.stop(); ok && err == nil {
			r.add(Memory, "MB", float64(bytes)/1e6)
		}
		if err != nil {
			return err
		}
	}
	if r.config.wants(BulkInOrder) {
		if err := r.withEngine(filepath.Join(dir, "ascending"), r.measureBulkInOrder); err != nil {
			return err
		}
	}
	if r.config.wants(Recovery) {
		return r.withEngine(filepath.Join(dir, "recovery"), r.measureRecovery)
	}
	return nil
}

// withEngine opens an engine in dir, runs the measurements in order, and closes the engine.
func (r *engineRound) withEngine(dir string, measurements ...func() error) (err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if r.engine, err = r.open(dir); err != nil {
		return fmt.Errorf("open: %w", err)
	}
	r.dir, r.loadedCount = dir, 0
	defer func() {
		if closeErr := r.engine.Close(); err == nil && closeErr != nil {
			err = fmt.Errorf("close: %w", closeErr)
		}
	}()
	for _, measurement := range measurements {
		if err := measurement(); err != nil {
			return err
		}
	}
	return nil
}

// add records a result if its workload is selected.
func (r *engineRound) add(name, unit string, value float64) {
	if r.config.wants(name) {
		r.results.add(name, unit, value)
	}
}
