package ringbuffer_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/ringbuffer"
)

// A polling reader gets every element exactly once and in order, or learns how many it has missed.
func TestLog_ReturnsEachElementOnceOrCountsItLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		capacity := rapid.IntRange(1, 5).Draw(t, "capacity")
		l := ringbuffer.New[uint64](capacity)
		var added, read uint64
		t.Repeat(map[string]func(*rapid.T){
			"add": func(*rapid.T) { added++; l.Add(added) },
			"read": func(t *rapid.T) {
				limit := rapid.IntRange(1, 4).Draw(t, "limit")
				list, lost := l.Since(read, limit, nil)
				if want := max(added, read+uint64(capacity)) - uint64(capacity) - read; lost != want || len(list) != min(limit, int(added-read-lost)) {
					t.Fatalf("Since(%d) with %d added = %v, %d lost; want %d lost and the remaining elements up to the limit", read, added, list, lost, want)
				}
				read += lost
				for _, v := range list {
					if read++; v != read {
						t.Fatalf("got element %d, want %d", v, read)
					}
				}
			},
			"": func(t *rapid.T) {
				if l.Last() != added {
					t.Fatalf("Last() = %d, want %d", l.Last(), added)
				}
			},
		})
	})
}
