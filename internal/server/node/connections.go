package node

import (
	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
)

// newConnLimiter returns the limiter for all ports of the node, and adds the HTTP connections and
// TCP workers to the metrics.
func (n *Node) newConnLimiter() *admission.ConnLimiter {
	limiter := admission.NewConnLimiter(n.Server.Monitor().MemoryLimit().Bytes)
	n.Server.Monitor().Sampler().AddSource(sampler.Source{Name: "connections", Read: func(out *metrics.Snapshot) {
		limiter.RestoreFileReserve() // The sampler runs each second, so the limiter needs no goroutine.
		out.AddValue(metrics.Connections, metrics.Labels{"http"}, float64(limiter.Open()))
		out.AddValue(metrics.Connections, metrics.Labels{"worker"}, float64(n.workers.SessionCount()))
	}})
	return limiter
}
