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
func (r *backupRound) snapshots(s *backupDatabase) error {
	if !r.config.wantsOtherThan(BackupLogical, RestoreLogical, SizeLogical) {
		return nil
	}
	folder := filepath.Join(r.dir, "snapshot")
	if err := r.rate(CopyFiles, func() error { return copyFile(s.dataFile(), filepath.Join(r.dir, "copy")) }); err != nil {
		return err
	}
	if err := r.rate(BackupSnapshot, func() error { return s.backup("Snapshot", folder) }); err != nil {
		return err
	}
	if err := r.rate(RestoreSnapshot, func() error { return s.RestoreDump(folder, r.count) }); err != nil {
		return err
	}
	if err := errors.Join(r.size(SizeData, s.dataFile()), r.size(SizeSnapshot, folder)); err != nil {
		return err
	}
	if !r.config.wants(BackupP99Alone, BackupP99During, BackupP99Log, BackupBusy) {
		return nil
	}
	return r.clientLatency(s)
}

// copyFile copies a file as cp does, and syncs the copy.
func copyFile(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	copied, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, source)
	return errors.Join(err, copied.Sync(), copied.Close())
}

// measureClientLatency measures the latency of clients in four phases: without a backup, during a
// snapshot, without a backup again, and during log shipping.
func (r *backupRound) clientLatency(s *backupDatabase) error {
	clients, span := &steadyClients{count: r.count}, r.config.span()
	for range steadyConns {
		conn, err := s.Connect()
		if err != nil {
			return err
		}
		defer conn.Close()
		clients.conns = append(clients.conns, conn)
	}
	syncDisks()
	var before, during, after, shipping latencies
	var busy time.Duration
	snapshot := func() error {
		began := time.Now()
		defer func() { busy = time.Since(began) }()
		return s.backup("Snapshot", filepath.Join(r.dir, "busy"))
	}
	for _, step := range []func() error{
		func() error { return clients.serve(span, &latencies{}) },
		func() error { return clients.serve(2*span, &before) },
		func() error { return clients.runDuring(snapshot, &during) },
		func() error { return clients.serve(2*span, &after) },
		func() error { return s.startLogShipping(filepath.Join(r.dir, "log")) },
		func() error { syncDisks(); return clients.serve(4*span, &shipping) },
		func() error { return s.awaitShipped(time.Now().Add(-span)) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("clients beside a backup: %w", err)
		}
	}
	// Use the lower baseline, so that a stall of the machine does not favor the backup.
	alone := min(before.percentile(99), after.percentile(99))
	r.results.add(BackupP99Alone, "µs", float64(alone.Microseconds()))
	r.results.add(BackupP99During, "µs", float64(during.percentile(99).Microseconds()))
	r.results.add(BackupP99Log, "µs", float64(shipping.percentile(99).Microseconds()))
	r.results.add(BackupBusy, "1/s", float64(r.count)/busy.Seconds())
	return nil
}
