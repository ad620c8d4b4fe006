package monitorapi

import (
	"net/http"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
)

// statusClasses has the values of the label "code".
var statusClasses = [...]string{"2xx", "3xx", "4xx", "5xx"}

// requestCounters counts the requests of a node without a lock.
type requestCounters struct {
	classes                  [web.ClassPending]classCounters
	receivedBytes, sentBytes atomic.Int64
}

type classCounters struct {
	running   atomic.Int64
	completed [len(statusClasses)]atomic.Uint64
	durations measure.Histogram
}

// end counts a finished request. An aborted response counts as 5xx, and a WebSocket as 2xx.
func (c *requestCounters) end(r *web.Request, elapsed time.Duration, completed bool) {
	class := &c.classes[web.ClassOther]
	if r.Class != web.ClassPending {
		class = &c.classes[r.Class]
		class.running.Add(-1)
	}
	status := min(max(r.SentStatus(), http.StatusOK), http.StatusInternalServerError)
	if !completed {
		status = http.StatusInternalServerError
	}
	class.completed[(status-http.StatusOK)/100].Add(1)
	if !r.Hijacked { // a WebSocket's lifetime is up to the client and is not a latency
		class.durations.Observe(elapsed)
	}
	if r.ContentLength > 0 {
		c.receivedBytes.Add(r.ContentLength)
	}
	c.sentBytes.Add(r.SentBytes)
}

// MetricsSource returns the source of the metrics about HTTP requests and the WebSockets of env.
func (t *Traffic) MetricsSource(env *web.Env) sampler.Source {
	return sampler.Source{Name: "requests", Read: func(out *metrics.Snapshot) {
		t.counters.read(out)
		out.AddValue(metrics.Connections, metrics.Labels{"websocket"}, float64(env.OpenSockets()))
	}}
}

func (c *requestCounters) read(out *metrics.Snapshot) {
	for class := web.ClassRead; class <= web.ClassOther; class++ {
		counters, name := &c.classes[class], class.String()
		for i, code := range &statusClasses {
			out.AddValue(metrics.RequestsTotal, metrics.Labels{name, code}, float64(counters.completed[i].Load()))
		}
		out.AddValue(metrics.RequestsRunning, metrics.Labels{name}, float64(counters.running.Load()))
		out.AddHistogram(metrics.RequestDurationSeconds, metrics.Labels{name}, new(counters.durations.Distribution()))
	}
	out.AddValue(metrics.RequestBytesTotal, metrics.Labels{"received"}, float64(c.receivedBytes.Load()))
	out.AddValue(metrics.RequestBytesTotal, metrics.Labels{"sent"}, float64(c.sentBytes.Load()))
}
