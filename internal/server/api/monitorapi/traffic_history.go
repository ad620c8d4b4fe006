package monitorapi

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/tail"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// requestGroup is what requests have in common that are added up. It has nothing that a caller can make up, so there are only so many.
type requestGroup struct {
	route    *web.Route // nil when there is none
	database string     // empty unless it exists
	status   int
}

// requestSum is of the requests of a group that ended in one second.
type requestSum struct {
	requestGroup
	second                int64 // since 1970
	count, received, sent int64
	time                  time.Duration
}

// requestHistory has the sums of the last seconds in which there were requests. Its owner guards it.
type requestHistory struct {
	second  int64
	current []requestSum         // of that second
	places  map[requestGroup]int // in current
	past    *tail.Log[requestSum]
}

func newRequestHistory() requestHistory {
	return requestHistory{places: map[requestGroup]int{}, past: tail.New[requestSum](requestSumsMax)}
}

// add counts a request that has ended.
func (h *requestHistory) add(r *web.Request, ended time.Time, took time.Duration) {
	// A request may get the lock after one that ended in the next second. Only a clock that was set back goes back further.
	if second := ended.Unix(); second > h.second || second < h.second-1 {
		for _, sum := range h.current {
			h.past.Add(sum)
		}
		h.second, h.current = second, h.current[:0]
		clear(h.places)
	}
	group := requestGroup{route: r.Route, status: r.SentStatus()}
	if r.DB != nil {
		group.database = r.DB.Name()
	}
	i, ok := h.places[group]
	if !ok {
		i = len(h.current)
		h.places[group], h.current = i, append(h.current, requestSum{requestGroup: group, second: h.second})
	}
	sum := &h.current[i]
	sum.count++
	sum.received += max(0, r.ContentLength)
	sum.sent += r.SentBytes
	if !r.Hijacked {
		sum.time += took
	}
}

// sums returns all that are kept, oldest first, and the first second of which none was dropped; 0 if none was at all.
func (h *requestHistory) sums() (list []requestSum, whole int64) {
	list, lost := h.past.Since(0, requestSumsMax, nil)
	if lost > 0 {
		whole = list[0].second + 1
	}
	return append(list, h.current...), whole
}

// history returns the sums, and the ID of the last request that they include.
func (t *Traffic) history() (list []requestSum, whole int64, last uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	list, whole = t.seconds.sums()
	return list, whole, t.totals.count
}

// toldSum has the names of exchange for what both have.
type toldSum struct {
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

// getTrafficHistory tells how many requests ended in each of the last seconds: of one database when its name is given as resourceName.
func (h *handler) getTrafficHistory(r *web.Request) error {
	seconds, err := r.IntParam("seconds", requestHistorySeconds)
	if err != nil {
		return err
	}
	only, now := r.Params.Get("resourceName"), time.Now()
	list, whole, last := h.traffic.history()
	from := max(whole, h.startedAt.Unix(), now.Unix()-int64(min(seconds, requestHistorySeconds)))
	results := []toldSum{}
	for _, s := range list {
		if s.second < from || only != "" && !strings.EqualFold(only, s.database) {
			continue
		}
		told := toldSum{
			Time: time.Unix(s.second, 0).UTC(), DatabaseName: s.database, ResponseStatusCode: s.status,
			Count: s.count, RequestSizeInBytes: s.received, ResponseSizeInBytes: s.sent, ElapsedMilliseconds: web.Milliseconds(s.time),
		}
		if s.route != nil {
			told.HTTPMethod, told.Route = s.route.Method, s.route.Path
		}
		results = append(results, told)
	}
	return r.JSON(struct {
		From, To      time.Time
		LastRequestID uint64 `json:"LastRequestId"`
		Results       []toldSum
	}{time.Unix(from, 0).UTC(), now.UTC(), last, results})
}
