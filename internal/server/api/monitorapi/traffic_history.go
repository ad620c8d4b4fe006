package monitorapi

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/ringbuffer"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// requestGroup is the key by which requests are aggregated. It contains no value that a client can
// choose freely, so the number of groups is bounded.
type requestGroup struct {
	route    *web.Route // nil if no route matched
	database string     // empty unless the database exists
	status   int
}

// requestSum aggregates the requests of one group that finished in the same second.
type requestSum struct {
	requestGroup
	second                          int64 // Unix time
	count, receivedBytes, sentBytes int64
	duration                        time.Duration
}

// requestHistory holds the sums of the most recent seconds in which requests finished. Requests are
// added to the sums of currentSecond, a Unix time. When another second starts, those sums move to
// requestHistory.past, which drops its oldest sums when it is full.
//
// A requestHistory is not safe for concurrent use; Traffic.mu guards it.
type requestHistory struct {
	currentSecond int64
	current       []requestSum         // sums of the current second
	indexByGroup  map[requestGroup]int // index into current
	past          *ringbuffer.Log[requestSum]
}

func newRequestHistory() requestHistory {
	return requestHistory{indexByGroup: map[requestGroup]int{}, past: ringbuffer.New[requestSum](requestSumsMax)}
}

// add counts a finished request.
func (h *requestHistory) add(r *web.Request, ended time.Time, elapsed time.Duration) {
	// Start a new second if this request ended after the current one. A request from the previous
	// second may have acquired the lock late; it is counted in the current second. A larger step
	// backward means that the clock was set back, and also starts a new second.
	if second := ended.Unix(); second > h.currentSecond || second < h.currentSecond-1 {
		for _, sum := range h.current {
			h.past.Add(sum)
		}
		h.currentSecond, h.current = second, h.current[:0]
		clear(h.indexByGroup)
	}
	group := requestGroup{route: r.Route, status: r.SentStatus()}
	if r.DB != nil {
		group.database = r.DB.Name()
	}
	i, ok := h.indexByGroup[group]
	if !ok {
		i = len(h.current)
		h.indexByGroup[group], h.current = i, append(h.current, requestSum{requestGroup: group, second: h.currentSecond})
	}
	sum := &h.current[i]
	sum.count++
	sum.receivedBytes += max(0, r.ContentLength)
	sum.sentBytes += r.SentBytes
	if !r.Hijacked {
		sum.duration += elapsed
	}
}

// sums returns all retained sums, oldest first. If it has dropped sums, completeFrom is the Unix
// time from which the list is complete. Otherwise completeFrom is 0.
func (h *requestHistory) sums() (list []requestSum, completeFrom int64) {
	list, lost := h.past.Since(0, requestSumsMax, nil)
	if lost > 0 {
		completeFrom = list[0].second + 1
	}
	return append(list, h.current...), completeFrom
}

// history returns the results of requestHistory.sums, and the ID of the last request that the sums
// include.
func (t *Traffic) history() (list []requestSum, completeFrom int64, lastID uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	list, completeFrom = t.perSecond.sums()
	return list, completeFrom, t.lastID
}

// requestSumResponse is the JSON form of a requestSum. The properties that it shares with
// requestRecord have the same names, but the sizes and ElapsedMilliseconds are totals over Count
// requests.
type requestSumResponse struct {
	Time                time.Time
	DatabaseName        string
	HTTPMethod          string `json:"HttpMethod"`
	Route               string
	ResponseStatusCode  int
	Count               int64
	RequestSizeInBytes  int64
	ResponseSizeInBytes int64
	ElapsedMilliseconds float64
}

// getTrafficHistory returns the number of requests that finished in each of the most recent
// seconds. The parameter "seconds" specifies how far to go back, and the parameter "resourceName"
// restricts the result to one database.
//
// In the response, From is the first second that is covered. It is later than requested if the
// server started later, or if older sums have been dropped. LastRequestId is the ID of the last
// request that was counted, so a client that also watches the traffic (getTrafficWatch) can avoid
// counting a request twice.
func (h *handler) getTrafficHistory(r *web.Request) error {
	seconds, err := r.IntParam("seconds", requestHistorySeconds)
	if err != nil {
		return err
	}
	dbName, now := r.Params.Get("resourceName"), time.Now()
	list, completeFrom, lastID := h.traffic.history()
	from := max(completeFrom, h.startedAt.Unix(), now.Unix()-int64(min(seconds, requestHistorySeconds)))
	results := []requestSumResponse{}
	for _, s := range list {
		if s.second < from || dbName != "" && !strings.EqualFold(dbName, s.database) {
			continue
		}
		result := requestSumResponse{
			Time: time.Unix(s.second, 0).UTC(), DatabaseName: s.database, ResponseStatusCode: s.status,
			Count: s.count, RequestSizeInBytes: s.receivedBytes, ResponseSizeInBytes: s.sentBytes, ElapsedMilliseconds: web.Milliseconds(s.duration),
		}
		if s.route != nil {
			result.HTTPMethod, result.Route = s.route.Method, s.route.Path
		}
		results = append(results, result)
	}
	return r.JSON(struct {
		From, To      time.Time
		LastRequestID uint64 `json:"LastRequestId"`
		Results       []requestSumResponse
	}{time.Unix(from, 0).UTC(), now.UTC(), lastID, results})
}
