package monitor

import (
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
)

// Metrics returns the latest snapshot of this node's metrics with their history. It never blocks.
func (s *Service) Metrics() *metrics.History { return s.sampler.History() }

// Sampler returns the sampler of this node's metrics, to which other packages add their sources.
func (s *Service) Sampler() *sampler.Sampler { return s.sampler }

// CountAuthRefusal records that a caller was refused for its credentials or permissions.
func (s *Service) CountAuthRefusal() { s.authRefusals.Add(1) }

// addSources adds the sources for the node and its databases to the sampler.
func (s *Service) addSources() {
	uncleanStarts := countUncleanStarts(s.events)
	s.sampler.AddSource(sampler.Source{Name: "node", Read: func(out *metrics.Snapshot) {
		out.AddValue(metrics.UncleanStartsTotal, metrics.Labels{}, float64(uncleanStarts))
		out.AddValue(metrics.AuthRefusalsTotal, metrics.Labels{}, float64(s.authRefusals.Load()))
	}})
	s.sampler.AddSource(sampler.Source{Name: "cluster", Read: (&clusterSource{service: s}).read})
	s.sampler.AddSource(sampler.Source{Name: "disk operations", Read: (&ioSource{service: s}).read})
	s.sampler.AddSource(sampler.Source{Name: "database states", Read: (&stateSource{service: s}).read})
	s.sampler.AddSource(sampler.Source{Name: "disk space", Read: s.readDiskSpace})
	if s.machine != nil {
		s.sampler.AddSource(sampler.Source{Name: "open files", Interval: openFilesInterval, Read: new(openFilesSource).read})
	}
	s.sampler.AddDatabaseSource(sampler.DatabaseSource{
		Name: "documents", ForHealth: true, SkipIdle: sampler.AlwaysSkipIdle, Open: openDatabaseSource,
	})
	s.sampler.AddDatabaseSource(sampler.DatabaseSource{
		Name: "indexes", SkipIdle: sampler.AlwaysSkipIdle, Open: openIndexSource,
	})
	s.sampler.AddDatabaseSource(sampler.DatabaseSource{Name: "tasks", SkipIdle: hasNoUserTasks, Open: s.openTaskSource})
	s.reportChangedProblems()
}
