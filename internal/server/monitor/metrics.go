package monitor

import (
	"github.com/rookerydb/rookery/internal/server/metrics"
	"github.com/rookerydb/rookery/internal/server/sampler"
)

// Metrics returns the latest snapshot of this node's metrics with their history. It never blocks.
func (s *Service) Metrics() *metrics.History { return s.sampler.History() }

// Sampler returns the sampler of this node's metrics, to which other packages add their sources.
func (s *Service) Sampler() *sampler.Sampler { return s.sampler }
