package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/replica"
)

const (
	// initialSyncWaitMax is how long a request for a HiLo range waits for a replica that was just
	// opened to catch up. It covers connecting to the other nodes and a short backlog.
	initialSyncWaitMax = 2 * time.Second

	// hiLoTagLetters is the number of random letters that HiLoTag appends to the node's tag while
	// the replica has not caught up. They give about 37 bits of randomness. IDs are
	// case-insensitive, so lower-case letters would add nothing.
	hiLoTagLetters = 8
)

// HiLoTag returns the suffix for the IDs of the next HiLo range of a database. A HiLo range is a
// block of numbers that a client reserves in order to generate document IDs by itself; in the ID
// orders/17-A, the suffix is A. The caller must allocate the range after this call. Like
// Server.Database, HiLoTag waits while the database is being opened, and returns an error if the
// database is not on this node.
//
// The suffix is normally the node's tag. However, a replica cannot detect whether its files were
// replaced by older ones. Older files lack the latest ranges that were issued under that tag, so
// the replica would issue the same IDs again. Until the replica has caught up with a majority, the
// suffix of each range is therefore the node's tag followed by new random letters.
func (s *Server) HiLoTag(ctx context.Context, name string) (string, error) {
	r, err := s.awaitSettled(ctx, name)
	if err != nil {
		return "", err
	}
	tag := s.NodeTag()
	peers := slices.DeleteFunc(replica.ConfirmingNodes(&r.LatestRecord().Topology), func(t string) bool { return t == tag })
	if r.initialSync.wait(ctx, peers) {
		return tag, nil
	}
	random := s.newRand()
	for range hiLoTagLetters {
		tag += string('A' + random.Int32N(26))
	}
	return tag, nil
}

// initialSync tracks whether a replica has caught up with a majority of its group since it was
// opened. The zero value is ready for use.
type initialSync struct {
	mu          sync.Mutex
	sources     []string      // tags of the nodes that have sent all of their changes
	sourceAdded chan struct{} // closed when sources grows; nil if no caller is waiting
	done        bool          // stays true when the group changes later
	timedOut    bool          // a caller has timed out, so later callers do not wait
}

// add records that the replica has received all of the given node's changes as of the time it
// connected.
func (s *initialSync) add(tag string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.sources, tag) {
		return
	}
	s.sources = append(s.sources, tag)
	if s.sourceAdded != nil {
		close(s.sourceAdded)
		s.sourceAdded = nil
	}
}

// wait reports whether the replica has caught up with enough of its peers to form a majority with
// them. It waits for up to initialSyncWaitMax, unless an earlier call has timed out.
func (s *initialSync) wait(ctx context.Context, peers []string) bool {
	timer := time.NewTimer(initialSyncWaitMax)
	defer timer.Stop()
	for {
		done, added := s.check(peers)
		if added == nil {
			return done
		}
		select {
		case <-added:
		case <-ctx.Done():
			return false
		case <-timer.C:
			s.mu.Lock()
			s.timedOut = true
			s.mu.Unlock()
		}
	}
}

// check reports whether the replica has caught up with at least half of its peers, which form a
// majority together with the replica itself. If it has not, and no caller has timed out yet, check
// also returns a channel that is closed when another peer is added.
func (s *initialSync) check(peers []string) (done bool, added <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, tag := range peers {
		if slices.Contains(s.sources, tag) {
			n++
		}
	}
	s.done = s.done || 2*n >= len(peers)
	if s.done || s.timedOut {
		return s.done, nil
	}
	if s.sourceAdded == nil {
		s.sourceAdded = make(chan struct{})
	}
	return false, s.sourceAdded
}
