package monitorapi

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// add(second, statuses...) records one request for each status, all ending at the Unix time second.
// The loop creates three sums per second, one for each status, so the history keeps
// requestSumsMax/3 whole seconds before the current one, and a part of the second before those.
// That partial second must not be reported as complete.
func TestRequestHistory_ReportsDroppedSums(t *testing.T) {
	t.Parallel()
	h := newRequestHistory()
	add := func(second int64, statuses ...int) {
		for _, status := range statuses {
			h.add(&web.Request{Response: &web.Response{Status: status}}, time.Unix(second, 0), time.Millisecond)
		}
	}
	add(100, 200, 200)
	add(99, 200) // a request that acquired the lock late
	if list, completeFrom := h.sums(); len(list) != 1 || list[0].count != 3 || list[0].second != 100 || completeFrom != 0 {
		t.Errorf("sums() = %+v, %d; want one sum of 3 requests in second 100, and 0", list, completeFrom)
	}
	const last = 100 + requestSumsMax
	for second := int64(101); second <= last; second++ {
		add(second, 200, 404, 500)
	}
	list, completeFrom := h.sums()
	if want := int64(last - requestSumsMax/3); len(list) != requestSumsMax+3 || completeFrom != want {
		t.Errorf("%d sums, complete from %d; want %d, from %d", len(list), completeFrom, requestSumsMax+3, want)
	}
}

func BenchmarkRequestHistory_Add(b *testing.B) {
	h, r, now := newRequestHistory(), &web.Request{Response: &web.Response{}, Route: &web.Route{}}, time.Now()
	b.ReportAllocs()
	for b.Loop() {
		h.add(r, now, time.Millisecond)
	}
}
