package monitor

import "github.com/rookerydb/rookery/internal/server/metrics"

// Metrics returns the latest snapshot of this node's metrics with their history. It never blocks.
func (s *Service) Metrics() *metrics.History {
	if h := s.history.Load(); h != nil {
		return h
	}
	return new(metrics.History)
}
