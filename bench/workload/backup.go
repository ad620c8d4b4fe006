package workload

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"
)

// Names of the backup workloads. A logical backup is a dump of the documents, and a snapshot is a
// physical backup of the data file's pages. In log shipping, a continuous backup copies new journal
// records to its target. Rates are in orders per second, measured until the output is durable.
const (
	BackupLogical   = "backup/logical"
	RestoreLogical  = "restore/logical"
	BackupSnapshot  = "backup/snapshot"
	RestoreSnapshot = "restore/snapshot"
	CopyFiles       = "copy"          // baseline for snapshots: copying and syncing the data file
	SizeLogical     = "size/logical"  // size of a full logical backup, in megabytes
	SizeSnapshot    = "size/snapshot" // size of a snapshot, in megabytes
	SizeData        = "size/data"     // size of the data file, in megabytes
	// BackupP99Baseline is the p99 latency in microseconds while no backup runs. The clients send
	// 1,000 requests per second, a fifth of them puts.
	BackupP99Baseline = "p99/without"
	BackupP99During   = "p99/backup"     // the same, during a full snapshot
	BackupP99Log      = "p99/continuous" // the same, during log shipping
	BackupBusy        = "backup/busy"    // rate of a snapshot under this client load
)

func backupWorkloads() []string {
	return []string{
		BackupLogical, RestoreLogical, BackupSnapshot, RestoreSnapshot, CopyFiles, SizeLogical, SizeSnapshot, SizeData,
		BackupP99Baseline, BackupP99During, BackupP99Log, BackupBusy,
	}
}

// Dumper is a Database that supports logical backups.
type Dumper interface {
	Database
	// Dump durably writes all orders to a new folder.
	Dump(folder string) error
	// RestoreDump restores the backup in folder as a new database. It returns an error unless that
	// database has count orders.
	RestoreDump(folder string, count uint64) error
}

// RunBackups measures backups and restores. For each round, it calls open to create a database in a
// new directory.
func RunBackups(c *Config, subject string, open func(dir string, orders OrderGenerator) (Dumper, error)) ([]Result, error) {
	dir, err := c.prepare(backupWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if dir, err = filepath.Abs(dir); err != nil { // servers have a different working directory
		return nil, err
	}
	collected := results{subject: subject}
	for n := range c.Rounds {
		r := &backupRound{config: c, results: &collected, dir: filepath.Join(dir, fmt.Sprint("backups-", n)), count: c.bulkCount() / 2}
		data := filepath.Join(dir, fmt.Sprint("data-", n))
		db, err := open(data, distinctOrder)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(r.run(db), db.Close(), os.RemoveAll(data), os.RemoveAll(r.dir)); err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
	}
	return collected.list, nil
}

// distinctOrder generates every order from scratch. The other workloads reuse templates, which
// would favor a compressor with a large window.
func distinctOrder(dst []byte, order uint64) []byte {
	start := len(dst)
	dst = append(dst, newTemplate(rand.New(rand.NewPCG(seed, order)), orderBytes)...)
	writeHexNumber(dst[start+numberOffset:], order)
	return dst
}

// backupRound is one pass over the backup workloads on one database.
type backupRound struct {
	config  *Config
	results *results
	dir     string // directory for the backups
	count   uint64 // number of orders
}

func (r *backupRound) run(db Dumper) error {
	conn, err := db.Connect()
	if err != nil {
		return err
	}
	err = conn.Load(1, r.count)
	if conn.Close(); err != nil {
		return err
	}
	// Wait until the loaded orders are flushed. Without this pause, Rookery would also throttle the
	// first backup, as it does whenever there were recent commits.
	<-time.After(r.config.duration())
	if err := r.measureLogicalBackups(db); err != nil {
		return err
	}
	if s, ok := db.(*backupDatabase); ok {
		return r.measureSnapshots(s)
	}
	return nil
}

func (r *backupRound) measureLogicalBackups(db Dumper) error {
	if !r.config.wants(BackupLogical, RestoreLogical, SizeLogical) {
		return nil
	}
	folder := filepath.Join(r.dir, "logical")
	if err := r.measureRate(BackupLogical, func() error { return db.Dump(folder) }); err != nil {
		return err
	}
	if err := r.recordSize(SizeLogical, folder); err != nil {
		return err
	}
	return r.measureRate(RestoreLogical, func() error { return db.RestoreDump(folder, r.count) })
}

// measureRate times work, which processes all orders, and records its rate. It first syncs the
// disks, so that earlier writes are not measured.
func (r *backupRound) measureRate(name string, work func() error) error {
	syncDisks()
	began := time.Now()
	if err := work(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.results.add(name, "1/s", float64(r.count)/time.Since(began).Seconds())
	return nil
}

func (r *backupRound) recordSize(name, path string) error {
	bytes, err := AllocatedBytes(path)
	r.results.add(name, "MB", float64(bytes)/1e6)
	return err
}
