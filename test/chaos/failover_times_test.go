package chaos_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
)

var timesFlag = flag.Int("times", 0, "how often TestFailoverTimes measures each figure")

// TestFailoverTimes measures failover in real time, with default settings, TCP and a real disk. It
// fails only on errors; test/failover checks the bounds, in virtual time.
func TestFailoverTimes(t *testing.T) {
	if *timesFlag == 0 {
		t.Skip("no -times: see make failover-times")
	}
	c := nodes.Start(t, nodes.Options{})
	measure := func(name string, measureOnce func() time.Duration) {
		var durations []time.Duration
		for range *timesFlag {
			<-time.After(rand.N(500 * time.Millisecond)) // start at a random point between two heartbeats or probes
			durations = append(durations, measureOnce().Round(time.Millisecond))
		}
		slices.Sort(durations)
		t.Logf("%s: median %v, longest %v of %v", name, durations[len(durations)/2], durations[len(durations)-1], durations)
	}
	measure("a new leader after the disk of an idle leader hangs", func() time.Duration { return measureLeaderChange(t, c) })
	measure("slowest save of 4 concurrent writers when their node becomes unreachable", func() time.Duration { return measureLongestSave(t, c) })
}

// measureLeaderChange stalls the leader's disk. It returns the time until both other nodes know a
// new leader, and the old leader has stepped down.
func measureLeaderChange(t *testing.T, c *nodes.Cluster) time.Duration {
	t.Helper()
	stalled := c.Leader()
	heal, start := c.StallDisk(stalled), time.Now()
	c.WaitUntil("another node leads", func() error {
		for node := range nodes.Count {
			if leader := c.LeaderSeenBy(node); leader == nodes.Tag(stalled) || leader == "" && node != stalled {
				return fmt.Errorf("node %s still reports the leader %q", nodes.Tag(node), leader)
			}
		}
		return nil
	})
	took := time.Since(start)
	heal()
	c.WaitUntil("the disk counts as healthy", func() error { return c.Do(t.Context(), stalled, "GET healthcheck", nil, nil) })
	return took
}

type savedDocument struct{ Number int }

// measureLongestSave returns the longest latency of a save during a failover of the Go client. Four
// goroutines save documents through one client for 1.5 s. After 0.5 s, the first node of the
// database's topology, to which the client sends its saves, becomes unreachable.
func measureLongestSave(t *testing.T, c *nodes.Cluster) time.Duration {
	t.Helper()
	store, err := client.Open(t.Context(), client.Config{URLs: c.PublicURLs(), Database: nodes.Database})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(t.Context())
	var group struct{ Nodes []struct{ ClusterTag string } }
	if err := c.Do(t.Context(), 0, "GET /topology?name="+nodes.Database, nil, &group); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var writing sync.WaitGroup
	maxLatencies, until := make([]time.Duration, 4), time.Now().Add(1500*time.Millisecond)
	for i := range maxLatencies {
		writing.Go(func() {
			for n := 0; time.Now().Before(until); n++ {
				s, start := store.Session(), time.Now()
				err := s.Store(ctx, &savedDocument{n}, fmt.Sprintf("entries/%d/%d/%d", until.UnixNano(), i, n))
				if err == nil {
					err = s.SaveChanges(ctx)
				}
				if err != nil {
					t.Error(err)
					return
				}
				maxLatencies[i] = max(maxLatencies[i], time.Since(start))
				<-time.After(5 * time.Millisecond)
			}
		})
	}
	<-time.After(500 * time.Millisecond)
	c.Cut(nodes.Unreachable(int(group.Nodes[0].ClusterTag[0] - 'A'))...)
	writing.Wait()
	c.Heal()
	<-time.After(time.Second) // let the node catch up
	return slices.Max(maxLatencies)
}
