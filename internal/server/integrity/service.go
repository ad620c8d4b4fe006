package integrity

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// Node is the part of the server that the service uses.
type Node interface {
	// States yields the replicas with their states. The DB of a replica that is not open is nil.
	States() iter.Seq2[*replica.Replica, replica.State]
	// State returns the state of one replica.
	State(*replica.Replica) replica.State
	// Discard closes a damaged replica, moves its files into the returned directory, and opens an empty
	// one that awaits a refill.
	Discard(context.Context, *replica.Replica) (dir string, err error)
}

// Options holds the dependencies of a Service. All are required.
type Options struct {
	Node         Node
	Config       config.Integrity
	Cluster      *cluster.Cluster
	Replicas     replica.Source[*replica.Replica]
	Events       *eventlog.Log
	Sampler      *sampler.Sampler
	FS           vfs.FS
	SystemDir    string
	SchedulePath string // the file with the state of the schedule
	Now          func() time.Time
	Logger       *slog.Logger
}

// Service scrubs, heals and compares the replicas of a node. It is safe for concurrent use.
type Service struct {
	opts         Options
	systemDamage replica.Damage
	scrubSlot    chan struct{} // lets one scrub read at a time
	scrubbedAt   atomic.Int64  // when the last complete scrub ended, in Unix seconds; 0 if unknown
	summaryCount atomic.Int64  // the number of summaries saved
}

// New returns a Service, and registers its metrics.
func New(o Options) *Service {
	s := &Service{opts: o, scrubSlot: make(chan struct{}, 1)}
	s.systemDamage.Load(o.FS, o.SystemDir)
	o.Sampler.AddSource(sampler.Source{Name: "integrity", Read: s.readMetrics})
	o.Sampler.AddSource(sampler.Source{Name: "verifications", Read: s.differencesReader()})
	return s
}

func (s *Service) readMetrics(out *metrics.Snapshot) {
	if at := s.scrubbedAt.Load(); at != 0 {
		out.AddValue(metrics.ScrubCompleted, metrics.Labels{}, float64(at))
	}
	if err := s.systemDamage.Err(); err != nil {
		out.Add(metrics.SystemDamaged, metrics.Series{Value: 1, Note: err.Error()})
	}
	for r, state := range s.opts.Node.States() {
		if state.Condition == replica.Serving {
			continue
		}
		note := state.Cause.Error()
		if state.Condition == replica.Damaged {
			note = s.describeRemedy(r) + ": " + note
		}
		labels := metrics.Labels{r.Record.Name, string(state.Condition)}
		out.Add(metrics.ReplicaState, metrics.Series{Labels: labels, Value: 1, Note: note})
	}
}

// describeRemedy says what becomes of a damaged replica.
func (s *Service) describeRemedy(r *replica.Replica) string {
	record := r.LatestRecord()
	switch {
	case len(s.peers(record)) > 0 && !s.opts.Config.Heals:
		return "healing is turned off, so remove it and add it again"
	case len(s.peers(record)) > 0:
		return "it is filled again as soon as another replica is intact, and the disk has room for a second copy"
	case len(record.Backups) > 0:
		return fmt.Sprintf("it is the only one, so restore the backup %q, or run rookery salvage", record.Backups[0].Name)
	}
	return "it is the only one and has no backup task, so run rookery salvage"
}

// warn adds a warning to the event log. database is empty for the node itself.
func (s *Service) warn(database, format string, args ...any) {
	s.opts.Events.Add(eventlog.Event{
		Kind: eventlog.ReplicaEvent, Severity: eventlog.Warning, Node: s.opts.Cluster.Tag(), Database: database,
		Text: fmt.Sprintf(format, args...),
	})
}

func (s *Service) logger(r *replica.Replica) *slog.Logger {
	return withhold.For(r.Record).Logger(s.opts.Logger).With("db", r.Record.Name)
}
