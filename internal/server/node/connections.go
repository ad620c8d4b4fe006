package node

import (
	"net"
	"net/http"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/server/metrics"
	"github.com/rookerydb/rookery/internal/server/sampler"
)

// countConnections adds the HTTP connections and TCP workers to the metrics of the node. It returns
// the function for http.Server.ConnState.
func (n *Node) countConnections() func(net.Conn, http.ConnState) {
	var open atomic.Int64
	n.Server.Monitor().Sampler().AddSource(sampler.Source{Name: "connections", Read: func(out *metrics.Snapshot) {
		out.AddValue(metrics.Connections, metrics.Labels{"http"}, float64(open.Load()))
		out.AddValue(metrics.Connections, metrics.Labels{"worker"}, float64(n.workers.SessionCount()))
	}})
	return func(_ net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			open.Add(1)
		case http.StateClosed, http.StateHijacked:
			open.Add(-1)
		case http.StateActive, http.StateIdle:
		}
	}
}
