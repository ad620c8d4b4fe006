package replication

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// externalState is a replica's state for the databases outside its group. The records of
// destinations are shared with the other replicas in batch headers, and stored by the peerTracker.
type externalState struct {
	set         *Set
	hasReceived bool // the database contained external changes when it was opened

	mu               sync.Mutex // guards the fields below, and all fields of the peers
	links            map[string]Link
	peers            map[string]*peer // by key; nil until loaded
	removed          []string         // keys of removed peers whose records are still stored
	published        int64            // number of records published so far
	publishedChanged chan struct{}    // closed when published grows; nil if there are no waiters

	trackerRunning bool           // the peerTracker goroutine is running
	wake           chan struct{}  // capacity 1
	running        sync.WaitGroup // the peerTracker and the sessions
}

// peer is one database outside the group. A peer without streams only sends to this group, and is
// known only on this node.
type peer struct {
	destination
	isChanged  bool            // changed since it was last published
	publishSeq int64           // value of externalState.published when it was last published
	record     json.RawMessage // the last published record
	isStored   bool            // record has been stored

	sessions        int
	address, node   string
	since           time.Time
	sends, receives bool
	err             error
	sent, received  Volume
	lastReceived    time.Time
	stored          int64            // the peer has acknowledged everything up to this etag, possibly on only one replica
	checkpoints     []feedCheckpoint // unreached checkpoints of the last session, kept for the next one

	held        int64
	isOverdue   bool
	safeToPurge int64 // at the last check, tombstones up to this etag were already purged or delivered
}

// loadLocked reads the stored records on first use. The caller must hold o.mu.
func (o *externalState) loadLocked() error {
	if o.peers != nil {
		return nil
	}
	peers, store := map[string]*peer{}, o.set.o.DB.Store()
	err := o.set.o.DB.View(func(tx *storage.ReadTx) error {
		for record, err := range store.Destinations(tx) {
			if err != nil {
				return err
			}
			p := &peer{record: slices.Clone(record), isStored: true}
			// the destination of an unreadable record receives everything again
			if json.Unmarshal(record, &p.destination) == nil {
				o.published++
				peers[p.Key], p.publishSeq = p, o.published
			}
		}
		return nil
	})
	if err == nil {
		o.peers = peers
	}
	return err
}

// addGoroutine registers a session that Close must wait for. It returns false after Close.
func (o *externalState) addGoroutine() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.set.ctx.Err() != nil {
		return false
	}
	o.running.Add(1)
	return true
}

// startSession records the start of a session, and returns its peer.
func (o *externalState) startSession(x *exchange) (*peer, error) {
	o.set.o.DB.Store().SetExternal(true)
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.loadLocked(); err != nil {
		return nil, err
	}
	key := digest(x.o.Link, x.o.Peer, x.theirs.GroupID, x.theirs.Link)
	p := o.peers[key]
	if p == nil {
		if !o.evictIfFullLocked(x.o.Link) {
			return nil, refused("%d databases are connected to this task already", peersMax)
		}
		p = &peer{destination: destination{Key: key, Link: x.o.Link, Peer: x.o.Peer, Database: x.theirs.Database, DatabaseID: x.theirs.GroupID}}
		o.peers[key] = p
	}
	o.detectRollbackLocked(x, p)
	x.rollbacks = p.Rollbacks
	p.sessions++
	p.address, p.node, p.since, p.sends, p.receives, p.err = x.o.Address, x.theirs.Tag, o.set.o.Now(), x.out != nil, x.in != nil, nil
	p.Seen = p.since
	return p, nil
}

// evictIfFullLocked makes space for a new peer of link by evicting the least recently seen one if
// necessary. It returns false if the link is full and all of its peers are connected. The caller
// must hold o.mu.
func (o *externalState) evictIfFullLocked(link string) bool {
	if len(o.peers) < peersMax {
		return true
	}
	list := o.peersOfLocked(link)
	if len(list) < peersMax {
		return true
	}
	if list = slices.DeleteFunc(list, func(p *peer) bool { return p.sessions > 0 }); len(list) > 0 {
		o.removeLocked(slices.MinFunc(list, func(a, b *peer) int { return a.Seen.Compare(b.Seen) }))
	}
	return len(list) > 0
}

// peersOfLocked returns the peers of a link in a stable order. The caller must hold o.mu.
func (o *externalState) peersOfLocked(link string) (list []*peer) {
	for _, p := range o.peers {
		if p.Link == link {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b *peer) int {
		return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Database, b.Database), cmp.Compare(a.Key, b.Key))
	})
	return list
}

// removeLocked removes a peer. The caller must hold o.mu.
func (o *externalState) removeLocked(p *peer) {
	if delete(o.peers, p.Key); p.record != nil {
		o.removed = append(o.removed, p.Key)
	}
}

// endSession undoes startSession. canceled indicates that this side ended the session deliberately,
// so cause is not recorded.
func (o *externalState) endSession(x *exchange, cause error, canceled bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if errors.Is(cause, io.EOF) {
		cause = errClosedByPeer
	}
	if x.peer.sessions--; x.peer.sessions == 0 && !canceled {
		x.peer.err = cause
	}
}

// resume makes the stream for paths the current one. It returns that stream's position in this
// replica's feed, and the ranges that earlier streams have covered.
func (o *externalState) resume(p *peer, paths Paths) (at int64, earlier []sentRange) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if list := paths.List(); len(p.Streams) == 0 || !slices.Equal(p.Streams[0].Paths, list) {
		began := o.set.o.Now()
		if len(p.Streams) > 0 && !began.After(p.Streams[0].Began) {
			began = p.Streams[0].Began.Add(time.Microsecond)
		}
		p.merge(&destination{Streams: []stream{{Paths: list, Began: began}}})
		p.stored = 0
	}
	own := o.set.o.DB.ID()
	for _, s := range p.Streams[1:] {
		if paths, err := parsePaths(s.Paths); err == nil {
			earlier = append(earlier, sentRange{paths, s.Upto[own]})
		}
	}
	p.isChanged = true
	o.wakeTrackerLocked()
	return p.position(own), earlier
}

// advance records the progress of a destination.
func (o *externalState) advance(x *exchange, stored int64, upto map[string]int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	p := x.peer
	if p.Rollbacks != x.rollbacks { // the session predates a rollback of the destination
		return
	}
	if s := p.streamOf(x.out.Paths.List()); s != nil && s.advance(upto) {
		p.isChanged = true
	}
	if now := o.set.o.Now(); now.Sub(p.Seen) >= seenInterval {
		p.Seen, p.isChanged = now, true
	}
	p.stored = stored
}

func (o *externalState) recordAck(p *peer) {
	o.mu.Lock()
	defer o.mu.Unlock()
	p.Acknowledged, p.isChanged = o.set.o.Now(), true
}

// recordsSince returns the records published after the sequence number after, up to about
// recordsBytesMax, and the sequence number for the next call.
func (o *externalState) recordsSince(after int64) (records []json.RawMessage, next int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if after == o.published {
		return nil, after
	}
	var list []*peer
	for _, p := range o.peers {
		if p.publishSeq > after {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b *peer) int { return cmp.Compare(a.publishSeq, b.publishSeq) })
	bytes := 0
	for _, p := range list {
		records = append(records, p.record)
		if bytes += len(p.record); bytes > recordsBytesMax {
			return records, p.publishSeq
		}
	}
	return records, o.published
}

// nextPublish returns a channel that is closed when more records are published.
func (o *externalState) nextPublish() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.publishedChanged == nil {
		o.publishedChanged = make(chan struct{})
	}
	return o.publishedChanged
}

// mergeRecords merges the destination records received from another replica.
func (o *externalState) mergeRecords(records []json.RawMessage) error {
	if len(records) == 0 {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.loadLocked(); err != nil {
		return err
	}
	for _, record := range records {
		var d destination
		if err := json.Unmarshal(record, &d); err != nil {
			return err
		}
		p := o.peers[d.Key]
		if p == nil {
			if !o.evictIfFullLocked(d.Link) {
				continue
			}
			p = &peer{destination: destination{Key: d.Key, Link: d.Link, Peer: d.Peer, Database: d.Database, DatabaseID: d.DatabaseID}}
			o.peers[d.Key] = p
			o.wakeTrackerLocked()
		}
		p.isChanged = p.merge(&d) || p.isChanged
	}
	return nil
}

// sendsAny reports whether any link sends changes out of the group.
func (o *externalState) sendsAny() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.trackerRunning
}

// delivered returns the local etag up to which another group has received changes, through any
// link.
func (o *externalState) delivered(groupID string) (etag int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.peers {
		if p.DatabaseID == groupID {
			etag = max(etag, p.position(o.set.o.DB.ID()))
		}
	}
	return etag
}

// minPosition returns the lowest position of any destination in this replica's feed, but at most
// last.
func (o *externalState) minPosition(last int64) int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.peers {
		if len(p.Streams) > 0 {
			last = min(last, p.position(o.set.o.DB.ID()))
		}
	}
	return last
}
