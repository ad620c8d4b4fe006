package server

import (
	"os"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/monitor/notification"
)

// Alerts returns the notification center.
func (s *Server) Alerts() *notification.Service { return s.alerts }

// Hints returns the collector of this node's performance hints.
func (s *Server) Hints() *alert.Hints { return &s.hints }

// newAlerts creates the notification center. s.sampler and s.membership must exist.
func (s *Server) newAlerts(o Options) *notification.Service {
	opts := notification.Options{
		Node: s, Config: s.config, Cluster: s.cluster, Now: s.now, Logger: s.log,
		Sampler:         s.sampler,
		Events:          s.events,
		Quarantine:      s.quarantine,
		Hints:           &s.hints,
		PageMemory:      s.pageMemory,
		LastJoinRefusal: s.membership.LastJoinRefusal,
	}
	if o.Machine != nil {
		opts.Root = os.DirFS("/")
	}
	return notification.New(opts)
}
