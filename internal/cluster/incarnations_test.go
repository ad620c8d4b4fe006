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

// wantStopped waits until n has detected that it is a copy, and has stopped its Raft loop.
func wantStopped(t *testing.T, n *node) {
	t.Helper()
	select {
	case <-n.Done():
		if err := n.Failed(); err == nil || !strings.Contains(err.Error(), "'rookery cluster remove URL ") {
			t.Errorf("Failed() = %v, want an error that suggests 'rookery cluster remove'", err)
		}
	case <-time.After(time.Minute):
		t.Errorf("a copy of node %s was not detected", n.Tag())
	}
}

// image returns a copy of the synced contents of the node's disk.
func (n *node) image() *memfs.FS { return n.disk.AfterCrash(memfs.SyncedOnly, 1) }

// A copy of a data directory never acts as the original node, whichever of the two starts first.
func TestCluster_RefusesACopyOfANode(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		last := s.nodes[2]
		s.stop(last)
		stopped := last.image()
		s.start(last)
		s.mustPropose(last, state.CreateDatabase{Name: "b"})
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		for _, disk := range []*memfs.FS{stopped, last.image()} {
			copied := &node{address: "x", disk: disk}
			s.start(copied)
			wantStopped(t, copied)
			time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
			if lead := copied.Leadership(); lead.Leader == copied.Tag() || last.Failed() != nil {
				t.Errorf("leadership on the copy = %+v, Failed() on the original = %v; want another leader and nil", lead, last.Failed())
			}
			s.stop(copied)
		}
		s.mustPropose(last, state.CreateDatabase{Name: "c"})
		s.wantConverged()
	})
}

// A node that was restored from an old copy has lost its later votes. It is refused no matter how
// often it restarts, until it is removed and joins again.
func TestCluster_RefusesAnOldCopy(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		last := s.nodes[2]
		old := last.image()
		for range 2 {
			s.stop(last)
			s.start(last)
			time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		}
		s.stop(last)
		last.disk = old
		for range 4 {
			s.start(last)
			wantStopped(t, last)
			s.stop(last)
		}
		first := s.nodes[0]
		if _, err := first.ChangeMembers(t.Context(), cluster.MemberChange{Remove: last.Tag()}); err != nil {
			t.Fatal(err)
		}
		s.start(last)
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		if _, err := first.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: last.address}}); err != nil {
			t.Fatal(err)
		}
		s.wantConverged()
	})
}

// A node that has lost entries which it acknowledged during its last incarnation fails its Raft
// loop, and does not crash the process.
func TestCluster_DetectsLostLogTail(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		last := s.without(s.leader(s.nodes...))[0]
		old := last.image()
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "confirmed"})
		time.Sleep(time.Second) //nolint:forbidigo // virtual time
		s.stop(last)
		last.disk = old
		s.start(last)
		wantStopped(t, last)
	})
}

// corruptJournal returns a copy of image whose log opens only if the end of its journal is
// discarded.
func corruptJournal(t *testing.T, image *memfs.FS) *memfs.FS {
	t.Helper()
	for part := range 10 {
		disk := image.AfterCrash(memfs.SyncedOnly, 1)
		for _, name := range disk.Files() {
			if strings.Contains(name, "journals/") {
				disk.Corrupt(name, func(b []byte) []byte {
					if used := len(bytes.TrimRight(b, "\x00")); used > 0 {
						b[used*part/10] ^= 1
					}
					return b
				})
			}
		}
		c, err := cluster.Open(options(disk.AfterCrash(memfs.SyncedOnly, 1)))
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
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		last := s.nodes[2]
		time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		for i := range 40 {
			s.mustPropose(s.nodes[0], state.CreateDatabase{Name: fmt.Sprint("db", i)})
		}
		left := last.image()
		s.stop(last)
		last.disk, last.ignoreInvalidJournal = corruptJournal(t, left), true
		s.start(last)
		wantStopped(t, last)
	})
}

// Joining or leaving a cluster does not start a new incarnation. Otherwise the node's existing
// connections would make two incarnations overlap, and peers would refuse the later one.
func TestCluster_JoiningKeepsIncarnation(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		first := s.nodes[0]
		n := s.add("newcomer", memfs.New())
		s.start(n)
		joins := cluster.MemberChange{Add: &cluster.NewNode{Address: n.address, Tag: "D"}}
		for _, change := range []cluster.MemberChange{joins, {Remove: "D"}, joins} {
			before := n.Incarnation()
			if err := s.change(first, change); err != nil {
				s.t.Fatal(err)
			}
			time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
			if len(n.State().Nodes) == 1 != (change.Add == nil) || n.Incarnation() != before {
				s.t.Errorf("after %+v: %d nodes, incarnation %d, want %d", change, len(n.State().Nodes), n.Incarnation(), before)
			}
		}
	})
}

// The connections of a crashed process are closed as soon as its node is back, without waiting for
// the idle timeout.
func TestCluster_ClosesConnectionsOfOlderIncarnations(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		first, last := s.nodes[0], s.nodes[2]
		conn, err := first.Dial(s.t.Context(), last.Tag(), "members")
		if err != nil {
			s.t.Fatal(err)
		}
		last.port.Crash()
		s.stop(last)
		s.start(last)
		began := time.Now()
		if _, _, err := conn.Receive(); err == nil || time.Since(began) > time.Second {
			s.t.Errorf("Receive returned after %v with %v, want an error within 1s", time.Since(began), err)
		}
	})
}

// A dial that hangs because the other node was partitioned is retried when that node makes contact.
func TestDial_RetriesWhenTheNodeIsBack(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		first, last := s.nodes[0], s.nodes[2]
		s.network.Cut(last.address)
		heal := time.AfterFunc(2*time.Second, func() { s.network.Heal(last.address) })
		defer heal.Stop()
		conn, err := first.Dial(s.t.Context(), last.Tag(), "members")
		if err != nil {
			s.t.Fatal(err)
		}
		if err := conn.Close(); err != nil {
			s.t.Error(err)
		}
	})
}
