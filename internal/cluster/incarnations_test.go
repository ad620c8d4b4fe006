package cluster_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage"
)

// wantStopped waits until n has stopped its Raft loop because its data cannot be trusted: it is a
// copy, or has lost part of its log. incarnations.go explains how peers detect a copy.
func wantStopped(t *testing.T, n *node) {
	t.Helper()
	select {
	case <-n.Done():
		if err := n.LoopError(); err == nil || !strings.Contains(err.Error(), "'rookery cluster remove URL ") {
			t.Errorf("Failed() = %v, want an error that suggests 'rookery cluster remove'", err)
		}
	case <-time.After(time.Minute):
		t.Errorf("node %s still runs its Raft loop after a minute, want it stopped because its data cannot be trusted", n.Tag())
	}
}

// diskImage returns a copy of the synced contents of the node's disk.
func (n *node) diskImage() *memfs.FS { return n.disk.AfterCrash(memfs.SyncedOnly, 1) }

// A copy of a data directory never acts as the original node, and does not disturb the original,
// which keeps running. One copy is taken while the original is stopped, and one while it runs.
func TestCluster_RefusesACopyOfANode(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		original := tc.nodes[2]
		tc.stop(original)
		stoppedImage := original.diskImage()
		tc.start(original)
		tc.mustPropose(original, state.CreateDatabase{Name: "b"})
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		for _, disk := range []*memfs.FS{stoppedImage, original.diskImage()} {
			copied := &node{address: "x", disk: disk}
			tc.start(copied)
			wantStopped(t, copied)
			time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
			if lead := copied.Leadership(); lead.Leader == copied.Tag() || original.LoopError() != nil {
				t.Errorf("leadership on the copy = %+v, Failed() on the original = %v; want another leader and nil", lead, original.LoopError())
			}
			tc.stop(copied)
		}
		tc.mustPropose(original, state.CreateDatabase{Name: "c"})
		tc.wantConverged()
	})
}

// A node that was restored from an old copy has lost its later votes. It is refused no matter how
// often it restarts, until it is removed and joins again.
func TestCluster_RefusesAnOldCopy(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		restored := tc.nodes[2]
		oldImage := restored.diskImage()
		for range 2 {
			tc.stop(restored)
			tc.start(restored)
			time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		}
		tc.stop(restored)
		restored.disk = oldImage
		for range 4 {
			tc.start(restored)
			wantStopped(t, restored)
			tc.stop(restored)
		}
		first := tc.nodes[0]
		if _, err := first.ChangeMembers(t.Context(), cluster.MemberChange{Remove: restored.Tag()}); err != nil {
			t.Fatal(err)
		}
		tc.start(restored)
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		if _, err := first.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: restored.address}}); err != nil {
			t.Fatal(err)
		}
		tc.wantConverged()
	})
}

// A node that has lost entries which it acknowledged during its last incarnation fails its Raft
// loop, and does not crash the process.
func TestCluster_DetectsLostLogTail(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		follower := tc.nodesExcept(tc.waitForLeader(tc.nodes...))[0]
		oldImage := follower.diskImage()
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "confirmed"})
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		tc.stop(follower)
		follower.disk = oldImage
		tc.start(follower)
		wantStopped(t, follower)
	})
}

// corruptJournal returns a copy of image whose log opens only if the end of its journal is
// discarded. It flips one bit at each tenth of the used part of the journals in turn, until Open
// reports an invalid journal.
func corruptJournal(t *testing.T, image *memfs.FS) *memfs.FS {
	t.Helper()
	for tenth := range 10 {
		disk := image.AfterCrash(memfs.SyncedOnly, 1)
		for _, name := range disk.Files() {
			if strings.Contains(name, "journals/") {
				disk.Corrupt(name, func(b []byte) []byte {
					if used := len(bytes.TrimRight(b, "\x00")); used > 0 {
						b[used*tenth/10] ^= 1
					}
					return b
				})
			}
		}
		c, err := cluster.Open(testOptions(disk.AfterCrash(memfs.SyncedOnly, 1)))
		if storage.IsInvalidJournal(err) {
			return disk
		}
		if err == nil {
			_ = c.Close() // the corrupted record was no longer needed
		}
	}
	t.Fatal("no corruption was detected")
	return nil
}

// A node that discards the corrupt end of its log may have lost votes, so its peers treat it as a
// copy.
func TestOpen_TruncatedLogIsTreatedAsCopy(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		damaged := tc.nodes[2]
		time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		for i := range 40 {
			tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: fmt.Sprint("db", i)})
		}
		image := damaged.diskImage()
		tc.stop(damaged)
		damaged.disk, damaged.ignoreInvalidJournal = corruptJournal(t, image), true
		tc.start(damaged)
		wantStopped(t, damaged)
	})
}

// Joining or leaving a cluster does not start a new incarnation. Otherwise the node's existing
// connections would make two incarnations overlap, and peers would refuse the later one.
func TestCluster_JoiningKeepsIncarnation(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		first := tc.nodes[0]
		n := tc.newNode("newcomer", memfs.New())
		tc.start(n)
		join := cluster.MemberChange{Add: &cluster.NewNode{Address: n.address, Tag: "D"}}
		for _, change := range []cluster.MemberChange{join, {Remove: "D"}, join} {
			before := n.Incarnation()
			if err := tc.changeMembers(first, change); err != nil {
				tc.t.Fatal(err)
			}
			time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
			if len(n.State().Nodes) == 1 != (change.Add == nil) || n.Incarnation() != before {
				tc.t.Errorf("after %+v: %d nodes, incarnation %d; want incarnation %d, and 1 node only after the removal", change, len(n.State().Nodes), n.Incarnation(), before)
			}
		}
	})
}

// The connections of a crashed process are closed as soon as its node is back, without waiting for
// the idle timeout.
func TestCluster_ClosesConnectionsOfOlderIncarnations(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		first, last := tc.nodes[0], tc.nodes[2]
		// Any service would do; every node offers "members" (membersService).
		conn, err := first.Dial(tc.t.Context(), last.Tag(), "members")
		if err != nil {
			tc.t.Fatal(err)
		}
		last.port.Crash()
		tc.stop(last)
		tc.start(last)
		start := time.Now()
		if _, _, err := conn.Receive(); err == nil || time.Since(start) > time.Second {
			tc.t.Errorf("Receive returned after %v with %v, want an error within 1s", time.Since(start), err)
		}
	})
}

// A dial that hangs because the other node is partitioned is retried when that node makes contact
// again.
func TestDial_RetriesWhenTheNodeIsBack(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		first, last := tc.nodes[0], tc.nodes[2]
		tc.network.Cut(last.address)
		heal := time.AfterFunc(2*time.Second, func() { tc.network.Heal(last.address) })
		defer heal.Stop()
		conn, err := first.Dial(tc.t.Context(), last.Tag(), "members")
		if err != nil {
			tc.t.Fatal(err)
		}
		if err := conn.Close(); err != nil {
			tc.t.Error(err)
		}
	})
}
