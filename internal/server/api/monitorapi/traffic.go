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
	Unsecured atomic.Uint64 // requests that came to a secured node without TLS
	watched   *tail.Log[exchange]

	mu      sync.Mutex // guards what follows
	totals  requestTotals
	seconds requestHistory
}

// requestTotals are figures of requests that have ended.
type requestTotals struct {
	count, failed  uint64 // failed: with a status from 500 on, or broken off
	received, sent int64  // bytes of bodies
	time           time.Duration
	histogram      iometrics.Histogram
}

// exchange is a request that has ended, with its answer. Members are named as tools for this protocol know them.
type exchange struct {
	TimeStamp           time.Time
	RequestID           uint64 `json:"RequestId"`
	HTTPMethod          string `json:"HttpMethod"`
	ElapsedMilliseconds float64
	ResponseStatusCode  int
	RequestURI          string `json:"RequestUri"` // path and query
	DatabaseName        string
	CustomInfo          string // the text of a query
	IsCut               bool   `json:",omitempty"` // there is more of RequestURI or CustomInfo
	ClientIP            string
	RequestSizeInBytes  int64 // 0 when it was not announced
	ResponseSizeInBytes int64
}

// NewTraffic returns a Traffic that has counted nothing.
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

// End records a finished request. whole is false if its response was aborted.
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

// withoutSecrets masks the parameters that are secrets by their names, and options of an export that have a key. No route takes these, but clients send them.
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
	if !r.Hijacked { // a WebSocket lasts as long as somebody watches
		t.totals.time += took
		t.totals.histogram.Add(took)
	}
	return t.totals.count
}

// now returns the figures up to now.
func (t *Traffic) now() requestTotals {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.totals
}

// clipTo returns the beginning of s, between characters.
func clipTo(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "")
}

// getTrafficWatch tells on a WebSocket of every request from now on: of one database when its name is given as resourceName.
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

// sendJSON sends a value.
func sendJSON(tell web.SendFunc, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return tell(text)
}
