package clustertx

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Every node stores a database's transactions and write sets until its replicas have confirmed them. This
// backlog may take a share of what the fullest disk would have free without it, so any number of databases
// leave room for the cluster's own commands. See ADR 0179.

// BacklogError reports a write that was refused, because the backlog of its database has reached its quota.
type BacklogError struct {
	Name, Node string // the database, and the node with the fullest disk
	QuotaBytes int64
}

func (*BacklogError) Kind() fault.Kind { return fault.Unavailable }

func (e *BacklogError) Error() string {
	return fmt.Sprintf("the writes that wait for replicas of database %q have reached their quota of %d MiB on node %s, "+
		"so nothing was written: start the missing replicas, remove them, or free disk space", e.Name, e.QuotaBytes>>20, e.Node)
}

// backlogMeter holds the last measurement of a backlog.
type backlogMeter struct {
	mu         sync.Mutex // held during a measurement, whose result all writers need
	rows       values.Backlog
	measuredAt time.Time
	usage      backlogUsage
}

type backlogUsage struct {
	isHalfFull bool
	err        error // a *BacklogError if the backlog is full
	fullSince  time.Time
}

// AwaitBacklog delays a write while the backlog is full. It returns a *BacklogError once that has lasted
// for backlogWaitMax.
func (rep *Replica) AwaitBacklog(ctx context.Context) error {
	for {
		usage := rep.measureBacklog()
		if usage.err == nil || rep.service.now().Sub(usage.fullSince) >= backlogWaitMax {
			return usage.err
		}
		if retry.Sleep(ctx, backlogInterval) != nil {
			return usage.err
		}
	}
}

func (rep *Replica) measureBacklog() backlogUsage {
	c, m := rep.service.cluster, &rep.backlog
	if c.Env().UsedBytes() < backlogQuotaMin/2 || c.IsSingleNode() {
		return backlogUsage{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	now := rep.service.now()
	if now.Sub(m.measuredAt).Abs() < backlogInterval {
		return m.usage
	}
	m.measuredAt = now
	var bytes int64
	err := c.ViewValuesOf(rep.Record, func(v *values.View) (err error) {
		bytes, err = m.rows.Measure(v)
		return err
	})
	if err != nil || bytes < backlogQuotaMin/2 { // After an error, the write itself reports it.
		m.usage = backlogUsage{}
		return m.usage
	}
	node, freeBytes := c.FullestDisk()
	quota := max(freeBytes/backlogShare+bytes/backlogShare, backlogQuotaMin)
	if m.usage.err == nil {
		m.usage.fullSince = now
	}
	m.usage.isHalfFull = bytes >= quota/2
	m.usage.err = nil
	if bytes >= quota {
		m.usage.err = &BacklogError{Name: rep.Record.Name, Node: node, QuotaBytes: quota}
	}
	return m.usage
}

// awaitBacklog calls AwaitBacklog for a transaction that writes documents.
func (s *Service) awaitBacklog(ctx context.Context, cmd *values.Transaction) error {
	if record, ok := s.cluster.State().Database(cmd.Name); ok && len(cmd.Documents) > 0 {
		if rep := s.replicas.Find(record.Name, record.ID); rep != nil {
			return rep.AwaitBacklog(ctx)
		}
	}
	return nil
}
