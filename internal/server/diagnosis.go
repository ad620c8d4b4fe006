package server

import (
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// Diagnosis returns the service for profiles and debug packages.
func (s *Server) Diagnosis() *diagnosis.Service { return s.diagnosis }

// newDiagnosis creates the service, and adds its notes to the metrics. It must precede the alerts,
// whose texts quote the notes.
func (s *Server) newDiagnosis(o Options) *diagnosis.Service {
	// A server without a Machine shares its process with a test or another program.
	ownsProcess := o.Machine != nil
	opts := diagnosis.Options{
		FS:         s.fs,
		Profiling:  ownsProcess,
		Metrics:    s.sampler.History,
		AlertHolds: s.config.Alerts.Holds,
		Dialer:     s.cluster,
		Logger:     s.log,
	}
	// On a simulated disk, the file would only take 8 MiB of memory.
	if !s.config.RunInMemory && (ownsProcess || o.FS == vfs.OS()) {
		opts.RingPath = s.layout.metrics()
		opts.Events, _ = s.events.List(eventlog.Query{OldestFirst: true})
	}
	service := diagnosis.New(opts)
	s.sampler.BeforePublish(service.Annotate)
	return service
}
