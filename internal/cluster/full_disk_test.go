package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// randomLetters returns n random letters, which compress poorly.
func randomLetters(random *rand.Rand, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = 'a' + byte(random.IntN(26))
	}
	return string(text)
}

func hasDatabase(c *cluster.Cluster, name string) bool {
	_, ok := c.State().DatabaseID(name)
	return ok
}

// A command that was rejected on a full disk does not take effect when space becomes available,
// either in the running node or after a restart. The Raft loop gets no ticks here, so the node must
// recover from the full disk without them.
func TestPropose_CommandRejectedOnFullDiskNeverApplies(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk, random := memfs.New(memfs.WithoutCrashTracking()), rand.New(rand.NewPCG(3, 4))
	c := mustOpen(t, testOptions(disk))
	propose(t, c, state.CreateDatabase{Name: "kept"})
	disk.SetSizeBytesMax(disk.UsedBytes())
	tryPropose := func(cmd state.Command) error {
		_, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd})
		return err
	}
	created := 1
	// create ever smaller databases until the preallocated space is used up
	for size := 300_000; size > 30_000; size /= 2 {
		for tryPropose(state.CreateDatabase{Name: fmt.Sprint("db", created), Record: []byte(`{"X":"` + randomLetters(random, size) + `"}`)}) == nil {
			created++
		}
	}
	for range 2 {
		for _, cmd := range []state.Command{
			state.PutSettings{Name: "kept", Settings: []byte(`{"X":"` + randomLetters(random, 300_000) + `"}`)},
			state.CreateDatabase{Name: "refused", Record: []byte(`{"X":"` + randomLetters(random, 300_000) + `"}`)},
			newPut(t, "refused", 0, `"`+randomLetters(random, 300_000)+`"`, ""),
		} {
			if put, ok := cmd.(values.PutCompareExchange); ok {
				put.Name = "kept"
				cmd = put
			}
			err := tryPropose(cmd)
			if !errors.As(err, new(*storage.DiskFullError)) || errors.As(err, new(*cluster.UncertainError)) {
				t.Errorf("%s on a full disk: %v, want a *storage.DiskFullError that is not uncertain", cmd.Type(), err)
			}
		}
	}
	check := func(stage string, extraDatabases int) {
		t.Helper()
		d, _ := c.State().Database("kept")
		if n := c.State().DatabaseCount(); n != created+extraDatabases || d == nil || len(d.Settings) > 0 || hasDatabase(c, "refused") {
			t.Errorf("%s: %d databases, want %d; the rejected PutSettings left %d bytes of settings, want 0", stage, n, created+extraDatabases, len(d.Settings))
		}
		if got := formatValues(t, c, "kept"); got != "" {
			t.Errorf("%s: values = %s, want none", stage, got)
		}
	}
	check("on the full disk", 0)
	// A deletion must succeed, because it frees space. The number of databases stays the same,
	// because a database counts until its deletion is confirmed.
	propose(t, c, state.DeleteDatabases{Names: []string{"db1"}, HardDelete: true})
	check("after a deletion", 0)
	// Remove the disk's size limit.
	disk.SetSizeBytesMax(0)
	propose(t, c, state.CreateDatabase{Name: "later"})
	check("with free space again", 1)
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = mustOpen(t, testOptions(disk))
	check("after a restart", 1)
}

// A node that starts on a full disk has applied all committed commands, and accepts new ones once
// there is space. The test frees 16 KiB at a time until Open succeeds, so the disk is as full as
// Open allows.
func TestOpen_RestoresStateOnAFullDisk(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New(memfs.WithoutCrashTracking())
	c := mustOpen(t, testOptions(disk))
	for i := range 5 {
		propose(t, c, state.CreateDatabase{Name: fmt.Sprint("db", i)})
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	for free := int64(0); ; free += 16 << 10 {
		disk.SetSizeBytesMax(disk.UsedBytes() + free)
		var err error
		if c, err = cluster.Open(testOptions(disk)); err == nil {
			break
		}
		if !errors.As(err, new(*storage.DiskFullError)) {
			t.Fatal(err)
		}
	}
	defer func() { _ = c.Close() }()
	if n := c.State().DatabaseCount(); n != 5 {
		t.Errorf("%d databases, want 5", n)
	}
	disk.SetSizeBytesMax(0)
	propose(t, c, state.CreateDatabase{Name: "later"})
}

// In a multi-node cluster, followers may have an entry that the leader failed to save. The proposer
// gets an UncertainError at once. The other nodes continue, and the former leader follows them.
func TestPropose_SignalsUncertaintyWhenLeaderCannotSave(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		leader := tc.waitForLeader(tc.nodes...)
		leader.disk.SetSizeBytesMax(leader.disk.UsedBytes())
		// Free the space soon, so that the test notices if Propose wrongly retries the command. The
		// followers commit the first attempt, so a retry would fail because the database exists.
		freeSpace := time.AfterFunc(time.Millisecond, func() { leader.disk.SetSizeBytesMax(0) })
		defer freeSpace.Stop()
		large := state.CreateDatabase{Name: "large", Record: []byte(`{"X":"` + randomLetters(rand.New(rand.NewPCG(3, 4)), 300_000) + `"}`)}
		_, err := leader.Propose(t.Context(), cluster.Proposal{Command: large})
		if !errors.As(err, new(*cluster.UncertainError)) || !errors.As(err, new(*storage.DiskFullError)) {
			t.Fatalf("Propose = %v, want a *cluster.UncertainError that wraps a *storage.DiskFullError", err)
		}
		tc.mustPropose(tc.nodesExcept(leader)[0], state.CreateDatabase{Name: "other"})
		tc.wantConverged()
		mustDatabase(t, leader.Cluster, "other")
	})
}

// A proposer that stops waiting learns whether the command may still take effect.
func TestPropose_SeparatesUncertainFromWithdrawn(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		leader := tc.waitForLeader(tc.nodes...)
		tc.network.Cut(leader.address)
		ctx, cancel := context.WithCancel(t.Context())
		proposeErr := make(chan error, 1)
		go func() {
			_, err := leader.Propose(ctx, cluster.Proposal{Command: state.CreateDatabase{Name: "open"}})
			proposeErr <- err
		}()
		synctest.Wait()
		cancel()
		if err := <-proposeErr; !errors.As(err, new(*cluster.UncertainError)) || !errors.Is(err, context.Canceled) {
			t.Errorf("a command in the log: %v, want a *cluster.UncertainError", err)
		}
		_, err := leader.Propose(ctx, cluster.Proposal{Command: state.CreateDatabase{Name: "never"}})
		if errors.As(err, new(*cluster.UncertainError)) || !errors.Is(err, context.Canceled) {
			t.Errorf("a command canceled before it reached the log: %v, want only the context's error", err)
		}
		tc.network.Heal(leader.address)
		tc.mustPropose(leader, state.CreateDatabase{Name: "later"})
		if hasDatabase(leader.Cluster, "never") {
			t.Error("a withdrawn command took effect")
		}
	})
}

// If the first attempt may have reached other nodes, a second attempt that finds no leader must not
// report that nothing was changed. The first attempt is uncertain because the leader's disk is
// full; the leader is then partitioned.
func TestPropose_StaysUncertainWithoutALeader(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		leader := tc.waitForLeader(tc.nodes...)
		leader.disk.SetSizeBytesMax(leader.disk.UsedBytes())
		partition := time.AfterFunc(time.Millisecond, func() {
			tc.network.Cut(leader.address)
			leader.disk.SetSizeBytesMax(0)
		})
		defer partition.Stop()
		// For the 7 ms in the timeout, see testCluster.changeMembers.
		ctx, cancel := context.WithTimeout(tc.t.Context(), 2*time.Second+7*time.Millisecond)
		defer cancel()
		large := state.CreateDatabase{Name: "large", Record: []byte(`{"X":"` + randomLetters(rand.New(rand.NewPCG(3, 4)), 300_000) + `"}`)}
		if _, err := leader.Propose(ctx, cluster.Proposal{Command: large, RequestID: "once"}); !errors.As(err, new(*cluster.UncertainError)) {
			tc.t.Errorf("Propose = %v, want a *cluster.UncertainError", err)
		}
	})
}
