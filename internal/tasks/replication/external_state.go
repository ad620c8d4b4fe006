package replication

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
)

// externalState is a replica's state for the databases outside its group. The peerTracker regularly
// publishes the destination records that have changed: it encodes them and gives them a sequence
// number, after which the links within the group send them to the other replicas in batch headers.
// It also stores them in the database.
type externalState struct {
	set         *Set
	hasReceived bool // the database contained external changes when it was opened

	mu sync.Mutex // guards the fields below, and all fields of the peers
	// the external links, by name; nil until SetLinks is called
	links             map[string]Link
	peers             map[string]*peer // by key; nil until loaded
	removedKeys       []string         // keys of removed peers whose records are still stored
	publishSeq        int64            // number of records published so far
	publishSeqChanged chan struct{}    // closed when publishSeq grows; nil if there are no waiters

	trackerRunning bool           // the peerTracker goroutine is running
	wake           chan struct{}  // wakes the peerTracker; capacity 1
	running        sync.WaitGroup // the peerTracker and the sessions
}

// peer is one database outside the group. A peer without Streams is not a destination: it only
// sends to this group, and its record is neither stored nor shared with the other replicas.
type peer struct {
	destination
	isChanged      bool            // the destination record has changed since it was last published
	publishSeq     int64           // value of externalState.publishSeq when it was last published
	record         json.RawMessage // the last published record
	isRecordStored bool            // the last published record has been written to the local database

	// sessions is the number of open sessions on this node. The fields from here to lastReceived
	// are reported in PeerStatus.
	sessions        int
	address, node   string
	url             string
	since           time.Time
	sends, receives bool
	err             error
	sent, received  TransferStats
	ackedRows       int64 // the part of sent.Rows that the peer has acknowledged
	lastReceived    time.Time
	// storedEtag is the local etag up to which the peer has stored all changes, possibly on only
	// one of its replicas (see externalAck.Stored).
	storedEtag  int64
	checkpoints []feedCheckpoint // unreached checkpoints of the last session, kept for the next one

	// heldTombstones is the number of tombstones that the peer has not received. overTombstoneLimit
	// is set if that number exceeds Options.HeldTombstonesMax, so that they are no longer retained.
	heldTombstones     int64
	overTombstoneLimit bool
	// safeToPurge is the etag up to which, at the last check, tombstones had been delivered or were
	// already purged. A later purge beyond it means that an overdue peer has missed deletes.
	safeToPurge int64
}

// loadLocked reads the stored records on first use. The caller must hold e.mu.
func (e *externalState) loadLocked() error {
	if e.peers != nil {
		return nil
	}
	peers, store := map[string]*peer{}, e.set.opts.DB.Store()
	err := e.set.opts.DB.View(func(tx *storage.ReadTx) error {
		for record, err := range store.Destinations(tx) {
			if err != nil {
				return err
			}
			p := &peer{record: slices.Clone(record), isRecordStored: true}
			// An unreadable record is skipped, so its destination receives everything again.
			if json.Unmarshal(record, &p.destination) == nil {
				e.publishSeq++
				peers[p.Key], p.publishSeq = p, e.publishSeq
			}
		}
		return nil
	})
	if err == nil {
		e.peers = peers
	}
	return err
}

// tryRegisterSession adds a session to e.running, so that Set.Close waits for it. It returns false
// after Close.
func (e *externalState) tryRegisterSession() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.set.ctx.Err() != nil {
		return false
	}
	e.running.Add(1)
	return true
}

// startSession records the start of a session, and returns its peer, which it creates if necessary.
// It also checks the hello for a rollback of the peer.
func (e *externalState) startSession(x *exchange) (*peer, error) {
	e.set.opts.DB.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = true })
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.loadLocked(); err != nil {
		return nil, err
	}
	key := digest(x.session.Link, x.session.Peer, x.remoteHello.GroupID, x.remoteHello.Link)
	p := e.peers[key]
	if p == nil {
		if !e.evictIfFullLocked(x.session.Link) {
			return nil, refusedf("%d databases are connected to this task already", peersMax)
		}
		p = &peer{
			Key: key, Link: x.session.Link, Peer: x.session.Peer, Database: x.remoteHello.Database, DatabaseID: x.remoteHello.GroupID,
		}
		e.peers[key] = p
	}
	e.detectRollbackLocked(x, p)
	x.rollbacks = p.Rollbacks
	p.sessions++
	p.url = x.session.URL
	p.address, p.node, p.since, p.sends, p.receives, p.err = x.session.Address, x.remoteHello.Tag, e.set.opts.Now(), x.outFlow != nil, x.inFlow != nil, nil
	p.Seen = p.since
	return p, nil
}

// evictIfFullLocked makes space for a new peer of link by evicting the least recently seen one if
// necessary. It returns false if the link is full and all of its peers are connected. The caller
// must hold e.mu.
func (e *externalState) evictIfFullLocked(link string) bool {
	if len(e.peers) < peersMax {
		return true
	}
	list := e.linkPeersLocked(link)
	if len(list) < peersMax {
		return true
	}
	if list = slices.DeleteFunc(list, func(p *peer) bool { return p.sessions > 0 }); len(list) > 0 {
		e.removeLocked(slices.MinFunc(list, func(a, b *peer) int { return a.Seen.Compare(b.Seen) }))
	}
	return len(list) > 0
}

// linkPeersLocked returns the peers of a link in a stable order. The caller must hold e.mu.
func (e *externalState) linkPeersLocked(link string) (list []*peer) {
	for _, p := range e.peers {
		if p.Link == link {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b *peer) int {
		return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Database, b.Database), cmp.Compare(a.Key, b.Key))
	})
	return list
}

// removeLocked removes a peer. The caller must hold e.mu.
func (e *externalState) removeLocked(p *peer) {
	if delete(e.peers, p.Key); p.record != nil {
		e.removedKeys = append(e.removedKeys, p.Key)
	}
}

// endSession undoes startSession. canceled indicates that this side ended the session deliberately,
// so cause is not recorded.
func (e *externalState) endSession(x *exchange, cause error, canceled bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if errors.Is(cause, io.EOF) {
		cause = errClosedByPeer
	}
	if x.peer.sessions--; x.peer.sessions == 0 && !canceled {
		x.peer.err = cause
	}
}

// resume makes the stream for paths the current one; a stream is the progress of a destination for
// one list of paths. The current stream is the one with the latest Began, so resume sets that time
// to now, or just after the previous stream's if the clock is not ahead of it. It returns the
// stream's position in this replica's feed, and the ranges that earlier streams have covered.
func (e *externalState) resume(p *peer, paths Paths) (at int64, earlierRanges []sentRange) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if list := paths.List(); len(p.Streams) == 0 || !slices.Equal(p.Streams[0].Paths, list) {
		began := e.set.opts.Now()
		if len(p.Streams) > 0 && !began.After(p.Streams[0].Began) {
			began = p.Streams[0].Began.Add(time.Microsecond)
		}
		p.merge(&destination{Rollbacks: p.Rollbacks, Streams: []stream{{Paths: list, Began: began}}})
		p.storedEtag = 0
	}
	localID := e.set.opts.DB.ID()
	for _, s := range p.Streams[1:] {
		if paths, err := parsePaths(s.Paths); err == nil {
			earlierRanges = append(earlierRanges, sentRange{paths, s.Upto[localID]})
		}
	}
	p.isChanged = true
	e.wakeTrackerLocked()
	return p.position(localID), earlierRanges
}

// advance records the progress of the destination of x. stored is the new value of peer.storedEtag,
// and upto holds the new positions for the session's stream, by replica ID.
func (e *externalState) advance(x *exchange, stored int64, upto map[string]int64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	p := x.peer
	if p.Rollbacks != x.rollbacks { // the session predates a rollback of the destination
		return
	}
	if s := p.findStream(x.outFlow.Paths.List()); s != nil && s.advance(upto) {
		p.isChanged = true
	}
	if now := e.set.opts.Now(); now.Sub(p.Seen) >= recordRefreshInterval {
		p.Seen, p.isChanged = now, true
	}
	p.storedEtag = stored
}

func (e *externalState) recordAck(p *peer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	p.Acknowledged, p.isChanged = e.set.opts.Now(), true
}

// recordsSince returns the records after the given sequence number, up to about recordsBytesMax,
// and the sequence number for the next call.
func (e *externalState) recordsSince(after int64) (records []json.RawMessage, next int64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if after == e.publishSeq {
		return nil, after
	}
	var list []*peer
	for _, p := range e.peers {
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
	return records, e.publishSeq
}

// nextPublish returns a channel that is closed when more records are published.
func (e *externalState) nextPublish() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.publishSeqChanged == nil {
		e.publishSeqChanged = make(chan struct{})
	}
	return e.publishSeqChanged
}

// mergeRecords merges the destination records received from another replica.
func (e *externalState) mergeRecords(records []json.RawMessage) error {
	if len(records) == 0 {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.loadLocked(); err != nil {
		return err
	}
	for _, record := range records {
		var d destination
		if err := json.Unmarshal(record, &d); err != nil {
			return err
		}
		p := e.peers[d.Key]
		if p == nil {
			if !e.evictIfFullLocked(d.Link) {
				continue
			}
			p = &peer{Key: d.Key, Link: d.Link, Peer: d.Peer, Database: d.Database, DatabaseID: d.DatabaseID}
			e.peers[d.Key] = p
			e.wakeTrackerLocked()
		}
		p.isChanged = p.merge(&d) || p.isChanged
	}
	return nil
}

// sendsAny reports whether any link sends changes out of the group. It relies on the peerTracker
// running for as long as one does, so it may briefly report true when none does.
func (e *externalState) sendsAny() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.trackerRunning
}

// deliveredEtag returns the local etag up to which another group has received changes, through any
// link.
func (e *externalState) deliveredEtag(groupID string) (etag int64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, p := range e.peers {
		if p.DatabaseID == groupID {
			etag = max(etag, p.position(e.set.opts.DB.ID()))
		}
	}
	return etag
}

// minPosition returns the lowest position of any destination in this replica's feed, capped at the
// given etag.
func (e *externalState) minPosition(last int64) int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, p := range e.peers {
		if len(p.Streams) > 0 {
			last = min(last, p.position(e.set.opts.DB.ID()))
		}
	}
	return last
}
