package workload

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"
)

// Names of the workloads of backups. Rates are orders per second, until all is durable.
const (
	BackupLogical   = "backup/logical"
	RestoreLogical  = "restore/logical"
	BackupSnapshot  = "backup/snapshot"
	RestoreSnapshot = "restore/snapshot"
	CopyFiles       = "copy"           // the data file, copied and synced
	SizeLogical     = "size/logical"   // megabytes of a full backup
	SizeSnapshot    = "size/snapshot"  // likewise
	SizeData        = "size/data"      // of the data file
	BackupP99Alone  = "p99/without"    // microseconds, of 1,000 requests per second, a fifth of them puts
	BackupP99During = "p99/backup"     // the same during a full snapshot
	BackupP99Log    = "p99/continuous" // and while the log is shipped
	BackupBusy      = "backup/busy"    // the rate of a snapshot beside these clients
)

func backupWorkloads() []string {
	return []string{
		BackupLogical, RestoreLogical, BackupSnapshot, RestoreSnapshot, CopyFiles, SizeLogical, SizeSnapshot, SizeData,
		BackupP99Alone, BackupP99During, BackupP99Log, BackupBusy,
	}
}

// Dumper is a Database that makes logical backups.
type Dumper interface {
	Database
	// Dump writes all orders into a new folder, durably.
	Dump(folder string) error
	// RestoreDump makes another database of that folder, and fails unless it has count orders.
	RestoreDump(folder string, count uint64) error
}

// RunBackups measures the backups of the database that open makes in a new folder for each round.
func RunBackups(c *Config, subject string, open func(dir string, orders Orders) (Dumper, error)) ([]Result, error) {
	dir, err := c.begin(backupWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if dir, err = filepath.Abs(dir); err != nil { // servers have another working directory
		return nil, err
	}
	all := results{subject: subject}
	for n := range c.Rounds {
		r := &backupRound{config: c, results: &all, dir: filepath.Join(dir, fmt.Sprint("backups-", n)), count: c.bulkCount() / 2}
		data := filepath.Join(dir, fmt.Sprint("data-", n))
		db, err := open(data, distinctOrder)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(r.run(db), db.Close(), os.RemoveAll(data), os.RemoveAll(r.dir)); err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
	}
	return all.list, nil
}

// distinctOrder makes each order anew. The orders of other workloads repeat, which would flatter a compressor with a long memory.
func distinctOrder(dst []byte, order uint64) []byte {
	start := len(dst)
	dst = append(dst, newTemplate(rand.New(rand.NewPCG(seed, order)), orderBytes)...)
	putMark(dst[start+markOff:], order)
	return dst
}

type backupRound struct {
	config  *Config
	results *results
	dir     string // for backups
	count   uint64 // of orders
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
	<-time.After(r.config.span()) // the load reaches the data file, and the database counts as idle
	if err := r.dumps(db); err != nil {
		return err
	}
	if s, ok := db.(*snapshotter); ok {
		return r.snapshots(s)
	}
	return nil
}

func (r *backupRound) dumps(db Dumper) error {
	if !r.config.wants(BackupLogical, RestoreLogical, SizeLogical) {
		return nil
	}
	folder := filepath.Join(r.dir, "logical")
	if err := r.rate(BackupLogical, func() error { return db.Dump(folder) }); err != nil {
		return err
	}
	if err := r.size(SizeLogical, folder); err != nil {
		return err
	}
	return r.rate(RestoreLogical, func() error { return db.RestoreDump(folder, r.count) })
}

// rate measures work on all orders, after the disk has written what earlier work left.
func (r *backupRound) rate(name string, work func() error) error {
	syncDisks()
	began := time.Now()
	if err := work(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.results.add(name, "1/s", float64(r.count)/time.Since(began).Seconds())
	return nil
}

func (r *backupRound) size(name, path string) error {
	bytes, err := AllocatedBytes(path)
	r.results.add(name, "MB", float64(bytes)/1e6)
	return err
}
