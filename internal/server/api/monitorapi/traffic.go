package monitorapi

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/base/tail"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// Traffic counts all requests of a node. It records individual requests only while a client watches
// them.
type Traffic struct {
	running   atomic.Int64
	watchers  atomic.Int64
	Unsecured atomic.Uint64 // requests that reached a secured node without TLS
	watched   *tail.Log[exchange]

	mu      sync.Mutex // guards the fields below
	totals  requestTotals
	seconds requestHistory
}

// requestTotals holds the cumulative statistics of finished requests.
type requestTotals struct {
	count, failed  uint64 // failed counts 5xx and aborted responses
	received, sent int64  // body bytes
	time           time.Duration
	histogram      iometrics.Histogram
}

// requestRecord describes a finished request and its response. The JSON properties have the names
// that existing tools for this protocol expect.
type exchange struct {
	TimeStamp           time.Time
	RequestID           uint64 `json:"RequestId"`
	HTTPMethod          string `json:"HttpMethod"`
	ElapsedMilliseconds float64
	ResponseStatusCode  int
	RequestURI          string `json:"RequestUri"` // path and query string
	DatabaseName        string
	CustomInfo          string // RQL text, if the request is a query
	IsCut               bool   `json:",omitempty"` // RequestURI or CustomInfo was truncated
	ClientIP            string
	RequestSizeInBytes  int64 // 0 if the request had no Content-Length
	ResponseSizeInBytes int64
}

// NewTraffic returns a Traffic with all counters at zero.
func NewTraffic() *Traffic {
	return &Traffic{watched: tail.New[exchange](watchedRequestsMax), seconds: newRequestHistory()}
}

// Watchers returns the number of clients that are watching requests.
func (t *Traffic) Watchers() int64 { return t.watchers.Load() }

// Begin counts a request as running, and returns its start time.
func (t *Traffic) Begin() time.Time {
	t.running.Add(1)
	return time.Now()
}

// End records a finished request. completed is false if its response was aborted.
func (t *Traffic) End(r *web.Request, begun time.Time, whole bool) {
	took := time.Since(begun)
	t.running.Add(-1)
	id := t.count(r, begun.Add(took), took, whole)
	if t.watchers.Load() == 0 {
		return
	}
	uri := r.Path
	if r.RawQuery != "" {
		uri += "?" + withoutSecrets(r.RawQuery)
	}
	t.watched.Add(exchange{
		TimeStamp: begun.UTC(), RequestID: id, HTTPMethod: r.Method, ElapsedMilliseconds: float64(took) / float64(time.Millisecond), ResponseStatusCode: r.SentStatus(),
		RequestURI: clipTo(uri, watchedTextBytes), DatabaseName: r.DBName, CustomInfo: clipTo(r.QueryText, watchedTextBytes), ClientIP: r.ClientIP(),
		IsCut:              max(len(uri), len(r.QueryText)) > watchedTextBytes,
		RequestSizeInBytes: max(0, r.ContentLength), ResponseSizeInBytes: r.SentBytes,
	})
}

// redactQuery masks the secrets in a query string: parameters whose names mark them as secret, and
// export options that contain an encryption key. No route accepts such parameters, but clients send
// them anyway.
func withoutSecrets(query string) string {
	parts := strings.Split(query, "&")
	for i, part := range parts {
		name, value, _ := strings.Cut(part, "=")
		if config.Shown(web.Unescape(name), value) != value || name == "options" && strings.Contains(value, "EncryptionKey") {
			parts[i] = name + "=" + hidden.Mask
		}
	}
	return strings.Join(parts, "&")
}

// count adds a finished request to the totals and to the per-second history, and returns the ID of
// the request.
func (t *Traffic) count(r *web.Request, ended time.Time, took time.Duration, whole bool) (id uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seconds.add(r, ended, took)
	t.totals.count++
	if !whole || r.SentStatus() >= http.StatusInternalServerError {
		t.totals.failed++
	}
	t.totals.received += max(0, r.ContentLength)
	t.totals.sent += r.SentBytes
	if !r.Hijacked { // a WebSocket's lifetime is up to the client and is not a latency
		t.totals.time += took
		t.totals.histogram.Add(took)
	}
	return t.totals.count
}

// currentTotals returns a copy of the totals.
func (t *Traffic) now() requestTotals {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.totals
}

// truncateUTF8 returns at most the first maxBytes bytes of s, cut at a character boundary.
func clipTo(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "")
}

// getTrafficWatch streams a record of every request that finishes from now on over a WebSocket. The
// parameter "resourceName" restricts the stream to one database.
func (h *handler) getTrafficWatch(r *web.Request) error {
	only := r.Params.Get("resourceName")
	t := h.traffic
	seen := t.watched.Last()
	t.watchers.Add(1)
	defer t.watchers.Add(-1)
	var list []exchange
	return h.env.ServeFeed(r, &web.Feed{Done: h.server.Closing(), CloseReason: web.ServerClosing, Poll: func(tell web.SendFunc) error {
		for {
			var lost uint64
			list, lost = t.watched.Since(seen, watchedBatch, list[:0])
			if len(list) == 0 {
				return nil
			}
			seen += lost + uint64(len(list))
			told := make([]*exchange, 0, len(list))
			for i := range list {
				if only == "" || strings.EqualFold(only, list[i].DatabaseName) {
					told = append(told, &list[i])
				}
			}
			if len(told) == 0 && lost == 0 {
				continue
			}
			if err := sendJSON(tell, struct {
				Lost     uint64
				Requests []*exchange
			}{lost, told}); err != nil {
				return err
			}
		}
	}})
}

// sendJSON sends the JSON encoding of value as one message.
func sendJSON(tell web.SendFunc, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return tell(text)
}
