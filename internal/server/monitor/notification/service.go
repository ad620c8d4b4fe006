package notification

import (
	"context"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// Node is the part of the server that the service depends on.
type Node interface {
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
}

// Cluster is the part of cluster.Cluster that the service depends on. No method may block.
type Cluster interface {
	Tag() string
	State() *state.State
	PeerStatuses() []cluster.PeerStatus
	ExclusionError() error
}

// Options holds the dependencies of a Service. All are required, except for Root.
type Options struct {
	Node       Node
	Cluster    Cluster
	Config     config.Config
	Sampler    *sampler.Sampler
	Events     *eventlog.Log
	Hints      *alert.Hints
	PageMemory *secret.Arena
	Quarantine *quarantine.Registry // may be nil
	// LastJoinRefusal returns the latest event about a refused join, or nil.
	LastJoinRefusal func() *eventlog.Event
	Root            fs.FS // has /proc; nil means that the address space is not monitored
	Now             func() time.Time
	Logger          *slog.Logger
}

// Service is the notification center of one node. Its methods are safe for concurrent use.
type Service struct {
	opts Options

	// These fields are used only by step.
	tracker alert.Tracker
	tracked []alert.Alert    // the result of tracker.Active from which active was made
	series  []metrics.Series // the series of metrics.AlertActive for active

	active   atomic.Pointer[[]alert.Alert]  // the alerts of this node, the most severe first
	report   atomic.Pointer[[]gossip.Alert] // the same alerts, for Report
	logQueue chan changes
	unlogged atomic.Int64 // changes that did not fit in logQueue
}

// changes holds the alerts that one snapshot has raised and cleared.
type changes struct{ raised, cleared []alert.Alert }

// New returns a Service, and registers it with the sampler. It starts no goroutines.
func New(opts Options) *Service {
	s := &Service{
		opts:     opts,
		tracker:  alert.Tracker{Holds: opts.Config.Alerts.Holds},
		logQueue: make(chan changes, logQueueMax),
	}
	s.publish(nil)
	s.addSources()
	opts.Sampler.BeforePublish(s.step)
	return s
}

// step raises and clears alerts, and adds the active ones to next. It reports whether a warning or
// a critical alert has changed, so that the history records the moment.
func (s *Service) step(h *metrics.History, next *metrics.Snapshot) bool {
	raised, cleared := s.tracker.Step(h)
	if tracked := s.tracker.Active(); !s.isPublished(tracked) {
		s.publish(tracked)
	}
	next.SetSeries(metrics.AlertActive, s.series)
	if len(raised)+len(cleared) == 0 {
		return false
	}
	s.addEvents(cleared, "cleared", eventlog.Good)
	s.addEvents(raised, "raised", eventlog.Warning)
	select {
	case s.logQueue <- changes{raised, cleared}:
	default:
		s.unlogged.Add(int64(len(raised) + len(cleared)))
	}
	return slices.ContainsFunc(slices.Concat(raised, cleared), func(a alert.Alert) bool { return a.Severity != alert.Hint })
}

// isPublished reports whether s.active has the given result of Tracker.Active, with the current
// examples.
func (s *Service) isPublished(tracked []alert.Alert) bool {
	if len(tracked) != len(s.tracked) || len(tracked) > 0 && &tracked[0] != &s.tracked[0] {
		return false
	}
	active := *s.active.Load()
	for i := range active {
		if a := &active[i]; !slices.Equal(a.Examples, s.opts.Hints.Examples(a.Name, a.Database)) {
			return false
		}
	}
	return true
}

// publish replaces s.active, s.report and s.series, given the result of Tracker.Active.
func (s *Service) publish(tracked []alert.Alert) {
	active := slices.Clone(tracked)
	var snapshot metrics.Snapshot
	for i := range active {
		a := &active[i]
		a.Examples = s.opts.Hints.Examples(a.Name, a.Database)
		labels := metrics.Labels{string(a.Name), string(a.Severity), a.Database, a.Subject}
		snapshot.Add(metrics.AlertActive, metrics.Series{Labels: labels, Value: 1, Note: a.Text})
	}
	s.tracked, s.series = tracked, snapshot.Series[metrics.AlertActive]
	s.active.Store(&active)
	s.report.Store(new(toReport(active)))
}

// addEvents writes the events for alerts, in which the alerts of each rule are adjacent.
func (s *Service) addEvents(alerts []alert.Alert, verb string, severity eventlog.Severity) {
	counts := map[alert.Name]int{}
	for i, a := range alerts {
		e := eventlog.Event{Kind: eventlog.AlertEvent, Severity: severity}
		if a.Severity == alert.Hint {
			e.Severity = eventlog.Info
		}
		counts[a.Name]++
		switch extra := counts[a.Name] - eventsPerRuleMax; {
		case extra <= 0:
			e.Node = a.Node
			e.Database = a.Database
			e.Text = fmt.Sprintf("Alert %s %s: %s", a.Name, verb, a.Text)
		case i == len(alerts)-1 || alerts[i+1].Name != a.Name:
			e.Text = fmt.Sprintf("Alert %s %s for %d more: see the server log", a.Name, verb, extra)
		default:
			continue
		}
		s.opts.Events.Add(e)
	}
}

// RunLogger writes a log line for each alert that is raised or cleared, until ctx ends.
func (s *Service) RunLogger(ctx context.Context) {
	for {
		select {
		case c := <-s.logQueue:
			s.logChanges(ctx, c)
		case <-ctx.Done():
			return
		}
	}
}

func (s *Service) logChanges(ctx context.Context, c changes) {
	logger := func(a alert.Alert) *slog.Logger {
		log := s.opts.Logger.With("alert", string(a.Name), "severity", string(a.Severity), "id", a.ID)
		if a.Database != "" {
			log = log.With("db", a.Database)
		}
		if a.Subject != "" {
			log = log.With("subject", a.Subject)
		}
		return log
	}
	for _, a := range c.cleared {
		logger(a).Log(ctx, logLevel(a), "alert cleared", "since", a.Since)
	}
	for _, a := range c.raised {
		logger(a).Log(ctx, logLevel(a), "alert raised", "text", a.Text, "cure", a.Cure)
	}
	if n := s.unlogged.Swap(0); n > 0 {
		s.opts.Logger.WarnContext(ctx, "changes of alerts were not logged because the log was blocked", "count", n)
	}
}

// logLevel returns the level for both raising and clearing, so that a log that shows the start of a
// fault also shows its end.
func logLevel(a alert.Alert) slog.Level {
	if a.Severity == alert.Hint {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}
