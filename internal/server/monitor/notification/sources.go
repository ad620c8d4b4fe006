package notification

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// addSources registers the sources of the metrics that only alert rules use.
func (s *Service) addSources() {
	const slowInterval = 5 * time.Second
	s.opts.Sampler.AddSource(sampler.Source{Name: "cluster alerts", Read: s.readCluster})
	s.opts.Sampler.AddSource(sampler.Source{Name: "planned absences", Read: s.plannedAbsencesReader()})
	s.opts.Sampler.AddSource(sampler.Source{Name: "hints", Read: s.readHints})
	s.opts.Sampler.AddSource(sampler.Source{Name: "node alerts", Interval: slowInterval, Read: s.readNode})
	s.opts.Sampler.AddSource(sampler.Source{Name: "unclean starts", Interval: slowInterval, Read: s.uncleanStartsReader()})
	s.opts.Sampler.AddDatabaseSource(sampler.DatabaseSource{
		Name: "alerts", Interval: slowInterval, SkipIdle: sampler.AlwaysSkipIdle, Open: s.databaseReader,
	})
}

func (s *Service) readCluster(out *metrics.Snapshot) {
	c := s.opts.Cluster
	for _, peer := range c.PeerStatuses() {
		if peer.Tag != c.Tag() {
			out.AddValue(metrics.PeerLastReport, metrics.Labels{peer.Tag}, float64(peer.At.UnixMilli())/1000)
		}
	}
	if err := c.ExclusionError(); err != nil {
		out.Add(metrics.NodeRefused, metrics.Series{Value: 1, Note: err.Error()})
	}
	if e := s.opts.LastJoinRefusal(); e != nil && out.At.Sub(e.At) < joinRefusalAgeMax {
		out.Add(metrics.JoinRefused, metrics.Series{Value: 1, Note: e.Text})
	}
}

// plannedAbsencesReader visits the databases only when the cluster's state has changed.
func (s *Service) plannedAbsencesReader() sampler.ReadFunc {
	var counted *state.State
	var counts metrics.Snapshot
	return func(out *metrics.Snapshot) {
		if st := s.opts.Cluster.State(); st != counted {
			counted = st
			counts.Reset(out.At)
			for d := range st.AllDatabases() {
				if n := plannedAbsences(st, &d.Topology); n > 0 {
					counts.AddValue(metrics.DatabasePlannedAbsences, metrics.Labels{d.Name}, float64(n))
				}
			}
		}
		out.AddAll(&counts)
	}
}

// plannedAbsences counts the replicas that are not members because of an operator's action: added
// replicas that are catching up, and replicas on drained nodes. A replica that takes the place of
// another one does not count, because it has not raised the replication factor.
func plannedAbsences(st *state.State, t *state.Topology) int {
	count := 0
	for _, tag := range slices.Concat(t.Promotables, t.Rehabs) {
		if t.Replacements[tag] != "" || slices.Contains(slices.Collect(maps.Values(t.Moves)), tag) {
			continue
		}
		node, _ := st.Node(tag)
		if node.Draining || !node.IsAway() && slices.Contains(t.Promotables, tag) {
			count++
		}
	}
	return count
}

func (s *Service) readHints(out *metrics.Snapshot) {
	st := s.opts.Cluster.State()
	s.opts.Hints.Expire(out.At, func(database string) bool {
		_, ok := st.Database(database)
		return ok
	})
	s.opts.Hints.AddTo(out)
}

// readQuarantine adds a series for each index or task with quarantined items, which its note names.
func (s *Service) readQuarantine(out *metrics.Snapshot) {
	st := s.opts.Cluster.State()
	ids := map[metrics.Labels][]string{}
	for _, e := range s.opts.Quarantine.List() {
		if _, ok := st.Database(e.Work.Database); !ok {
			continue
		}
		if e.Work.IsEncrypted && e.Item.Version != 0 {
			e.Item.ID = withhold.Placeholder
		}
		labels := metrics.Labels{e.Work.Database, e.Work.Name}
		ids[labels] = append(ids[labels], e.Item.ID)
	}
	for labels, list := range ids {
		out.Add(metrics.QuarantinedItems, metrics.Series{Labels: labels, Value: float64(len(list)), Note: strings.Join(list, ", ")})
	}
}

func (s *Service) readNode(out *metrics.Snapshot) {
	s.readQuarantine(out)
	c := &s.opts.Config
	for _, setting := range c.UnsafeSettings() {
		out.Add(metrics.UnsafeSetting, metrics.Series{Labels: metrics.Labels{setting.Key}, Value: 1, Note: setting.Danger})
	}
	if c.Backup.WarnUnprovenAfter > 0 && !c.RunInMemory {
		out.AddValue(metrics.BackupRequired, metrics.Labels{}, metrics.Bool(c.Production))
	}
	if stats := s.opts.PageMemory.Stats(); stats.LockedBytes < stats.Bytes {
		if stats.LockFailures > 0 && !memory.CanSwap() { // Locking protects only against swapping.
			stats.LockFailures = 0
		}
		out.AddValue(metrics.MemoryLockFailures, metrics.Labels{}, float64(stats.LockFailures))
	}
	if s.opts.Root == nil {
		return
	}
	if space := memory.ReadAddressSpace(s.opts.Root); space.LimitBytes > 0 {
		out.AddValue(metrics.AddressSpaceRatio, metrics.Labels{}, float64(space.UsedBytes)/float64(space.LimitBytes))
	}
}

// uncleanStartsReader searches the event log only once, at the first read. By then the server has
// recorded its own start.
func (s *Service) uncleanStartsReader() sampler.ReadFunc {
	var starts []eventlog.Event
	loaded := false
	return func(out *metrics.Snapshot) {
		if !loaded {
			starts, _ = s.opts.Events.List(eventlog.Query{Kinds: []eventlog.Kind{eventlog.NodeEvent}, Text: "after an unclean shutdown"})
			loaded = true
		}
		starts = slices.DeleteFunc(starts, func(e eventlog.Event) bool { return out.At.Sub(e.At).Abs() > alert.CrashWindow })
		out.AddValue(metrics.RecentUncleanStarts, metrics.Labels{}, float64(len(starts)))
	}
}

func (s *Service) databaseReader(r *replica.Replica) sampler.ReadFunc {
	limit := s.opts.Config.Storage.RetainedBytesMax
	if len(r.Record.Settings) > 0 {
		c, _ := s.opts.Config.ForDatabase(r.Record.Settings) // invalid settings were logged when the database opened
		limit = c.Storage.RetainedBytesMax
	}
	var lastStall time.Time
	return func(out *metrics.Snapshot) {
		out.AddValue(metrics.DatabaseHeldBackLimit, metrics.Labels{r.Record.Name}, float64(limit))
		lastStall = s.recordStalls(r.Record.Name, r.DB.Stalls(), lastStall)
	}
}
