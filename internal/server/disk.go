package server

import (
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
)

const (
	// diskPatienceMin is how long a durable write may take at least until the disk is said to hang. With a probe every half of it, and an election of up to
	// 0.6 s, a leader is replaced within 2 s.
	diskPatienceMin = 900 * time.Millisecond
	// diskSickFor is how long a disk counts as sick after it has hung: one that is slow does so again with the next write.
	diskSickFor = 5 * time.Second
)

// DiskHangsError reports that a durable write of this node is overdue, or was a moment ago.
type DiskHangsError struct{ After time.Duration }

// Kind implements the fault package's contract.
func (e *DiskHangsError) Kind() fault.Kind { return fault.Unavailable }

func (e *DiskHangsError) Error() string {
	return fmt.Sprintf("the disk of this node takes more than %v for a write: use another node, and check the disk", e.After)
}

// diskPatience is how long a durable write may take. An operator who allows more time for elections has slower machines.
func (s *Server) diskPatience() time.Duration {
	return max(diskPatienceMin, 3*s.config.Cluster.ElectionTimeout)
}

func (s *Server) diskIsSick() bool { return s.disk.HungWithin(diskSickFor) }

// DiskHangs reports whether a durable write is overdue right now.
func (s *Server) DiskHangs() bool { return s.disk.Hangs() }

// DiskProblem returns a *DiskHangsError while clients and tasks are better off on another node. A node that is alone never does.
func (s *Server) DiskProblem() error {
	if !s.diskIsSick() || s.cluster.IsAlone() {
		return nil
	}
	return &DiskHangsError{After: s.diskPatience()}
}

// probeDisk writes a block now and then, until ctx ends. A leader does so because it would not notice a hanging disk while it is idle, and a sick node
// because nobody else sends it writes that show whether it has recovered.
func (s *Server) probeDisk(ctx context.Context) {
	clock := time.NewTicker(s.diskPatience() / 2)
	defer clock.Stop()
	var file vfs.File
	var block []byte
	for {
		select {
		case <-clock.C:
		case <-ctx.Done():
			if file != nil {
				_ = file.Close() // it holds nothing
			}
			return
		}
		if s.cluster.State().Voters() < 2 || s.cluster.Leadership().Role != raft.Leader && !s.diskIsSick() {
			continue
		}
		var err error
		if file == nil {
			block = vfs.AlignedBytes(vfs.AlignBytes)
			file, err = s.fs.Open(s.layout.probe(), vfs.Write|vfs.Create|vfs.WriteThrough)
		}
		if err != nil {
			file = nil
		} else {
			_, err = file.WriteAt(block, 0)
		}
		if err != nil { // such a disk responds, and those who have data for it report its errors
			s.log.Debug("the probe of the disk failed", "err", err)
		}
	}
}
