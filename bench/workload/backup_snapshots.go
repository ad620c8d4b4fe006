package workload

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// measureSnapshots runs the workloads that only Rookery supports. It compares snapshots with a copy
// of the data file, and measures their effect on clients.
func (r *backupRound) measureSnapshots(db *backupDatabase) error {
	if !r.config.wantsOtherThan(BackupLogical, RestoreLogical, SizeLogical) {
		return nil
	}
	folder := filepath.Join(r.dir, "snapshot")
	if err := r.measureRate(CopyFiles, func() error { return copyFile(db.dataFile(), filepath.Join(r.dir, "copy")) }); err != nil {
		return err
	}
	if err := r.measureRate(BackupSnapshot, func() error { return db.backup("Snapshot", folder) }); err != nil {
		return err
	}
	if err := r.measureRate(RestoreSnapshot, func() error { return db.RestoreDump(folder, r.count) }); err != nil {
		return err
	}
	if err := errors.Join(r.recordSize(SizeData, db.dataFile()), r.recordSize(SizeSnapshot, folder)); err != nil {
		return err
	}
	if !r.config.wants(BackupP99Baseline, BackupP99During, BackupP99Log, BackupBusy) {
		return nil
	}
	return r.measureClientLatency(db)
}

// copyFile copies a file as cp does, and syncs the copy.
func copyFile(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer src.Close()
	dst, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(dst, src)
	return errors.Join(err, dst.Sync(), dst.Close())
}

// measureClientLatency measures the latency of clients in four phases: without a backup, during a
// snapshot, without a backup again, and during log shipping. A warm-up, whose latencies are
// discarded, comes first. At the end, it checks that log shipping kept up with the clients.
func (r *backupRound) measureClientLatency(db *backupDatabase) error {
	clients, duration := &steadyClients{orderCount: r.count}, r.config.duration()
	for range steadyConns {
		conn, err := db.Connect()
		if err != nil {
			return err
		}
		defer conn.Close()
		clients.conns = append(clients.conns, conn)
	}
	syncDisks()
	var before, during, after, shipping latencies
	var snapshotTime time.Duration
	snapshot := func() error {
		began := time.Now()
		defer func() { snapshotTime = time.Since(began) }()
		return db.backup("Snapshot", filepath.Join(r.dir, "busy"))
	}
	for _, action := range []func() error{
		func() error { return clients.generateLoad(duration, &latencies{}) },
		func() error { return clients.generateLoad(2*duration, &before) },
		func() error { return clients.runDuring(snapshot, &during) },
		func() error { return clients.generateLoad(2*duration, &after) },
		func() error { return db.startLogShipping(filepath.Join(r.dir, "log")) },
		func() error { syncDisks(); return clients.generateLoad(4*duration, &shipping) },
		func() error { return db.awaitShipped(time.Now().Add(-duration)) },
	} {
		if err := action(); err != nil {
			return fmt.Errorf("client load during a backup: %w", err)
		}
	}
	// Of the two phases without a backup, use the one with the lower p99. A stall of the machine
	// would otherwise raise the baseline, and make the backup look better.
	baseline := min(before.percentile(99), after.percentile(99))
	r.results.add(BackupP99Baseline, "µs", float64(baseline.Microseconds()))
	r.results.add(BackupP99During, "µs", float64(during.percentile(99).Microseconds()))
	r.results.add(BackupP99Log, "µs", float64(shipping.percentile(99).Microseconds()))
	r.results.add(BackupBusy, "1/s", float64(r.count)/snapshotTime.Seconds())
	return nil
}
