package monitor

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/watchfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
)

const (
	// stallTimeoutMin is the lower bound for the time after which a durable write counts as
	// stalled. RunDiskProbe writes at half this interval, and an election takes up to 0.6 s, so a
	// leader with a stalled disk is replaced within 2 s.
	stallTimeoutMin = 900 * time.Millisecond
	// stallCooldown is how long a disk is still treated as stalled after a stall has ended, because
	// a slow disk stalls again on the next write.
	stallCooldown = 5 * time.Second
)

// Disk watches the file system of the data directory for durable writes that take too long.
type Disk struct {
	fs         *watchfs.FS
	probePath  string
	stallAfter time.Duration
}

// NewDisk returns a Disk that watches fs. probePath is a file that RunDiskProbe may overwrite. The
// time that a write may take grows with electionTimeout, because a longer election timeout
// indicates slower machines.
func NewDisk(fs vfs.FS, probePath string, electionTimeout time.Duration) *Disk {
	stallAfter := max(stallTimeoutMin, 3*electionTimeout)
	return &Disk{fs: watchfs.New(fs, stallAfter), probePath: probePath, stallAfter: stallAfter}
}

// FS returns the watched file system. Only writes that go through it are timed.
func (d *Disk) FS() vfs.FS { return d.fs }

// StallAfter returns how long a durable write may take before the disk counts as stalled.
func (d *Disk) StallAfter() time.Duration { return d.stallAfter }

// StalledRecently reports whether a durable write is overdue, or was in the last few seconds.
func (d *Disk) StalledRecently() bool { return d.fs.StalledWithin(stallCooldown) }

// DiskStalled reports whether a durable write is overdue right now.
func (s *Service) DiskStalled() bool { return s.disk.fs.Stalled() }

// DiskProblem returns an error of kind fault.Unavailable while the disk is stalled, and for
// stallCooldown afterward, so that clients and tasks prefer another node. It always returns nil in
// a cluster of one node.
func (s *Service) DiskProblem() error {
	if !s.disk.StalledRecently() || s.cluster.IsSingleNode() {
		return nil
	}
	return fault.Errorf(fault.Unavailable,
		"the disk of this node takes more than %v for a write: use another node, and check the disk",
		s.disk.stallAfter)
}

// RunDiskProbe periodically writes a block to the probe file until ctx ends, if the cluster has
// several voters. A leader probes because it would not notice a stalled disk while it is idle. A
// node with a stalled disk probes because it receives no other writes that would show its recovery.
func (s *Service) RunDiskProbe(ctx context.Context) {
	ticker := time.NewTicker(s.disk.stallAfter / 2)
	defer ticker.Stop()
	var file vfs.File
	var block []byte
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			if file != nil {
				_ = file.Close() // the file holds no data worth keeping
			}
			return
		}
		if s.cluster.State().VoterCount() < 2 || s.cluster.Leadership().Role != raft.Leader && !s.disk.StalledRecently() {
			continue
		}
		var err error
		if file == nil {
			block = vfs.AlignedBytes(vfs.AlignBytes)
			file, err = s.disk.fs.Open(s.disk.probePath, vfs.Write|vfs.Create|vfs.WriteThrough)
		}
		if err != nil {
			file = nil
		} else {
			_, err = file.WriteAt(block, 0)
		}
		if err != nil { // a disk that fails is not stalled, and the writers of real data report its errors
			s.log.Debug("disk probe failed", "err", err)
		}
	}
}
