package monitorapi

import (
	"encoding/json"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/ringbuffer"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

// Traffic counts all requests of a node. It records individual requests only while a client watches
// them, or while the request log is on.
type Traffic struct {
	counters  requestCounters
	watchers  atomic.Int64
	Unsecured atomic.Uint64 // requests that reached a secured node without TLS
	// the latest requests that finished while a client was watching
	recent *ringbuffer.Log[requestRecord]

	logs      *logbuffer.Handler
	logFilter atomic.Pointer[requestFilter] // never nil

	mu        sync.Mutex // guards the fields below
	lastID    uint64
	perSecond requestHistory
}

// requestRecord describes a finished request and its response. The JSON properties have the names
// that tools for RavenDB's traffic watch expect.
type requestRecord struct {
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

// NewTraffic returns a Traffic with all counters at zero. It writes the requests that settings
// selects to logs.
func NewTraffic(settings config.TrafficWatch, logs *logbuffer.Handler) *Traffic {
	t := &Traffic{recent: ringbuffer.New[requestRecord](watchedRequestsMax), perSecond: newRequestHistory(), logs: logs}
	filter, err := newRequestFilter(settings)
	if err != nil { // Earlier releases accepted any text in these settings, so the node must start.
		slog.New(logs).Warn("request log is off because a TrafficWatch setting is invalid", "err", err)
		filter, _ = newRequestFilter(config.TrafficWatch{})
	}
	t.logFilter.Store(filter)
	return t
}

// Watchers returns the number of clients that are watching requests.
func (t *Traffic) Watchers() int64 { return t.watchers.Load() }

// Begin marks r as a request that is counted, and returns its start time.
func (t *Traffic) Begin(r *web.Request) time.Time {
	r.Class = web.ClassPending
	return time.Now()
}

// Classify counts r as running in the class of its route. It ignores a request without a route, and
// a request that is part of another one.
func (t *Traffic) Classify(r *web.Request) {
	if r.Class == web.ClassPending && r.Route != nil {
		r.Class = r.Route.Class
		t.counters.classes[r.Class].running.Add(1)
	}
}

// End records a finished request. completed is false if its response was aborted.
func (t *Traffic) End(r *web.Request, start time.Time, completed bool) {
	elapsed := time.Since(start)
	t.counters.end(r, elapsed, completed)
	id := t.addToHistory(r, start.Add(elapsed), elapsed)
	isLogged := t.logFilter.Load().matches(r, elapsed)
	if !isLogged && t.watchers.Load() == 0 {
		return
	}
	uri := r.Path
	if r.RawQuery != "" {
		uri += "?" + redactQuery(r.RawQuery)
	}
	record := requestRecord{
		TimeStamp: start.UTC(), RequestID: id, HTTPMethod: r.Method,
		ElapsedMilliseconds: float64(elapsed) / float64(time.Millisecond), ResponseStatusCode: r.SentStatus(),
		RequestURI: truncateUTF8(uri, watchedTextBytesMax), DatabaseName: r.DBName,
		CustomInfo: truncateUTF8(r.QueryText, watchedTextBytesMax), ClientIP: r.ClientIP(),
		IsCut:              max(len(uri), len(r.QueryText)) > watchedTextBytesMax,
		RequestSizeInBytes: max(0, r.ContentLength), ResponseSizeInBytes: r.SentBytes,
	}
	t.recent.Add(record)
	if isLogged {
		t.logRequest(r, &record)
	}
}

// redactQuery masks the secrets in a query string: parameters whose names mark them as secret, and
// export options that contain an encryption key. No route accepts such parameters, but clients send
// them anyway.
func redactQuery(query string) string {
	parts := strings.Split(query, "&")
	for i, part := range parts {
		name, value, _ := strings.Cut(part, "=")
		if config.Redact(web.Unescape(name), value) != value || name == "options" && strings.Contains(value, "EncryptionKey") {
			parts[i] = name + "=" + redact.Mask
		}
	}
	return strings.Join(parts, "&")
}

// addToHistory adds a finished request to the per-second history. It returns the ID of the request,
// which is the number of requests finished so far.
func (t *Traffic) addToHistory(r *web.Request, ended time.Time, elapsed time.Duration) (id uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.perSecond.add(r, ended, elapsed)
	t.lastID++
	return t.lastID
}

// truncateUTF8 returns at most the first maxBytes bytes of s, cut at a character boundary.
func truncateUTF8(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxBytes], "")
}

// getTrafficWatch streams a record of every request that finishes from now on over a WebSocket. The
// parameter "resourceName" restricts the stream to one database.
func (h *handler) getTrafficWatch(r *web.Request) error {
	dbName := r.Params.Get("resourceName")
	traffic := h.traffic
	lastSeen := traffic.recent.Last()
	traffic.watchers.Add(1)
	defer traffic.watchers.Add(-1)
	var list []requestRecord
	return h.env.ServeFeed(r, &web.Feed{Done: h.server.Closing(), CloseReason: web.ServerClosing, Poll: func(send web.SendFunc) error {
		for {
			var lost uint64
			list, lost = traffic.recent.Since(lastSeen, watchedBatchMax, list[:0])
			if len(list) == 0 {
				return nil
			}
			lastSeen += lost + uint64(len(list))
			matching := make([]*requestRecord, 0, len(list))
			for i := range list {
				if dbName == "" || strings.EqualFold(dbName, list[i].DatabaseName) {
					matching = append(matching, &list[i])
				}
			}
			if len(matching) == 0 && lost == 0 {
				continue
			}
			if err := sendJSON(send, struct {
				Lost     uint64
				Requests []*requestRecord
			}{lost, matching}); err != nil {
				return err
			}
		}
	}})
}

// sendJSON sends the JSON encoding of value as one message.
func sendJSON(send web.SendFunc, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return send(text)
}
