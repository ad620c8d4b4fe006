package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// A partitioned replica lags by the writes made in the meantime, and has no lag after it
// reconnects.
func TestStates_ReportsLag(t *testing.T) {
	tiertest.MediumUnderRace(t)
	withGroup(t, 2, func(g *group) {
		t, a := g.t, g.replicas[0]
		measure := func(seconds int) replication.LinkState {
			t.Helper()
			for range seconds {
				if err := a.set.SampleBacklog(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second) //nolint:forbidigo // virtual time
			}
			return a.set.States()[0]
		}
		write := func(n int) {
			for i := range n {
				a.put(t, fmt.Sprint("docs/", i), fmt.Sprintf(`{"text":%q,"@metadata":{"@collection":"Docs"}}`, strings.Repeat("x", 1000)))
			}
		}
		write(100)
		if got := measure(20); !got.Connected || got.Lag != (replication.Lag{}) {
			t.Errorf("link state = %+v, want connected without lag", got)
		}
		time.Sleep(time.Hour) //nolint:forbidigo // virtual time; an idle period is not lag
		g.network.Cut("B")
		write(10)
		measure(30)
		write(20)
		got := measure(30).Lag
		if got.Items != 30 || got.Bytes < 30_000 || got.Bytes > 40_000 || got.Duration < 59*time.Second || got.Duration > 61*time.Second {
			t.Errorf("lag after a partition of one minute = %+v, want 30 items, 30 to 40 kB and about 60 s", got)
		}
		g.network.Heal("B")
		if got := measure(30); !got.Connected || got.Lag != (replication.Lag{}) {
			t.Errorf("link state after the partition healed = %+v, want connected without lag", got)
		}
	})
}

// The lag estimate stays roughly correct after hours of writes, when older samples have been
// thinned out.
func TestStates_ReportsLongLag(t *testing.T) {
	tiertest.MediumUnderRace(t)
	withGroup(t, 2, func(g *group) {
		t, a := g.t, g.replicas[0]
		g.network.Cut("B")
		for i := range 2000 {
			a.put(t, "docs/1", fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"Docs"}}`, i))
			if err := a.set.SampleBacklog(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
		}
		if got := a.set.States()[0].Lag; got.Items != 2000 || got.Duration < 19_000*time.Second {
			t.Errorf("lag after 20,000 s = %+v, want 2000 items and at least 19,000 s", got)
		}
	})
}
