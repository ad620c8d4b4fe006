package node

import (
	"net"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/metrics"
	"github.com/rookerydb/rookery/internal/server/sampler"
)

// countConnections adds the HTTP connections and TCP workers to the metrics of the node. It returns
// the function for http.Server.ConnState, which also limits the connections.
func (n *Node) countConnections() func(net.Conn, http.ConnState) {
	limiter := admission.NewConnLimiter(n.Server.Monitor().MemoryLimit().Bytes)
	n.Server.Monitor().Sampler().AddSource(sampler.Source{Name: "connections", Read: func(out *metrics.Snapshot) {
		out.AddValue(metrics.Connections, metrics.Labels{"http"}, float64(limiter.Open()))
		out.AddValue(metrics.Connections, metrics.Labels{"worker"}, float64(n.workers.SessionCount()))
	}})
	return limiter.ConnState
}
