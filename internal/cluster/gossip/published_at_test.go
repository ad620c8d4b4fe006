package gossip_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
)

// No text in a record can pass for its time, also if the record has none.
func FuzzDecodePublishedAt(f *testing.F) {
	f.Add(`","PublishedAt":"2030-01-02T00:00:00Z"`, int64(1))
	f.Fuzz(func(t *testing.T, text string, nanoseconds int64) {
		gossip.DecodePublishedAt([]byte(text)) // must not panic
		for _, want := range []time.Time{{}, time.Unix(0, nanoseconds).UTC()} {
			payload, err := gossip.Record{PublishedAt: want, Version: text}.Encode()
			if got, ok := gossip.DecodePublishedAt(payload); err != nil || ok == want.IsZero() || !got.Equal(want) {
				t.Errorf("DecodePublishedAt(%s) = %v, %v; want %v (encoding: %v)", payload, got, ok, want, err)
			}
		}
	})
}
