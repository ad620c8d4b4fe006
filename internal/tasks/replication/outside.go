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

// outside is what a replica knows of databases outside its group. What it knows of destinations it tells the other replicas with its batches, and stores (keeper.go).
type outside struct {
	set         *Set
	hasReceived bool // the database had changes from outside when it was opened

	mu        sync.Mutex // guards what follows, and all in the peers
	links     map[string]Link
	peers     map[string]*peer // by key; nil until they are loaded
	removed   []string         // keys of records that are still stored
	published int64            // how many records were
	news      chan struct{}    // closed when that grows; nil while nobody waits

	isKept  bool           // the keeper runs
	wake    chan struct{}  // capacity 1
	running sync.WaitGroup // the keeper, and sessions
}

// peer is one database outside the group. Without streams it only sends, and is known on this node alone.
type peer struct {
	destination
	isChanged bool            // since it was published
	number    int64           // of outside.published then
	record    json.RawMessage // as published
	isStored  bool            // so

	sessions        int
	address, node   string
	since           time.Time
	sends, receives bool
	err             error
	sent, received  Volume
	lastReceived    time.Time
	stored          int64    // up to this etag it has confirmed all, if only on one replica
	waiting         []moment // of the last session

	held      int64
	isOverdue bool
	harmless  int64 // at the last look, tombstones up to this etag had gone already, or reached it
}

// load reads the stored records once. o.mu is held.
func (o *outside) load() error {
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
			if json.Unmarshal(record, &p.destination) == nil { // else its destination gets all once more
				o.published++
				peers[p.Key], p.number = p, o.published
			}
		}
		return nil
	})
	if err == nil {
		o.peers = peers
	}
	return err
}

// begin has Close wait for a session. It is false after Close.
func (o *outside) begin() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.set.ctx.Err() != nil {
		return false
	}
	o.running.Add(1)
	return true
}

// enter counts a session, and returns its peer.
func (o *outside) enter(x *exchange) (*peer, error) {
	o.set.o.DB.Store().SetExternal(true)
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.load(); err != nil {
		return nil, err
	}
	key := digest(x.o.Link, x.o.Peer, x.theirs.GroupID, x.theirs.Link)
	p := o.peers[key]
	if p == nil {
		if !o.makeRoom(x.o.Link) {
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

// makeRoom forgets the peer of a link that has been away longest, if there are too many. o.mu is held.
func (o *outside) makeRoom(link string) bool {
	if len(o.peers) < peersMax {
		return true
	}
	list := o.peersOf(link)
	if len(list) < peersMax {
		return true
	}
	if list = slices.DeleteFunc(list, func(p *peer) bool { return p.sessions > 0 }); len(list) > 0 {
		o.remove(slices.MinFunc(list, func(a, b *peer) int { return a.Seen.Compare(b.Seen) }))
	}
	return len(list) > 0
}

// peersOf returns those of a link, in an order that stays. o.mu is held.
func (o *outside) peersOf(link string) (list []*peer) {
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

// remove forgets a peer. o.mu is held.
func (o *outside) remove(p *peer) {
	if delete(o.peers, p.Key); p.record != nil {
		o.removed = append(o.removed, p.Key)
	}
}

// leave ends enter. wasEnded says that this side wanted that.
func (o *outside) leave(x *exchange, why error, wasEnded bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if errors.Is(why, io.EOF) {
		why = errHungUp
	}
	if x.peer.sessions--; x.peer.sessions == 0 && !wasEnded {
		x.peer.err = why
	}
}

// resume makes the stream of some paths the one in use. It returns how far that is on this replica, and how far earlier ones are.
func (o *outside) resume(p *peer, paths Paths) (at int64, earlier []covered) {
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
			earlier = append(earlier, covered{paths, s.Upto[own]})
		}
	}
	p.isChanged = true
	o.keep()
	return p.position(own), earlier
}

// advance notes how far a destination is.
func (o *outside) advance(x *exchange, stored int64, upto map[string]int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	p := x.peer
	if p.Rollbacks != x.rollbacks { // The session is from before the destination was rolled back.
		return
	}
	if s := p.streamOf(x.out.Paths.List()); s != nil && s.raise(upto) {
		p.isChanged = true
	}
	if now := o.set.o.Now(); now.Sub(p.Seen) >= seenEvery {
		p.Seen, p.isChanged = now, true
	}
	p.stored = stored
}

func (o *outside) acknowledged(p *peer) {
	o.mu.Lock()
	defer o.mu.Unlock()
	p.Acknowledged, p.isChanged = o.set.o.Now(), true
}

// since returns some of the records that were published after so many, and how many that makes.
func (o *outside) since(told int64) (records []json.RawMessage, now int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if told == o.published {
		return nil, told
	}
	var list []*peer
	for _, p := range o.peers {
		if p.number > told {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b *peer) int { return cmp.Compare(a.number, b.number) })
	bytes := 0
	for _, p := range list {
		records = append(records, p.record)
		if bytes += len(p.record); bytes > recordsBytesMax {
			return records, p.number
		}
	}
	return records, o.published
}

// nextNews returns a channel that is closed when more is published.
func (o *outside) nextNews() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.news == nil {
		o.news = make(chan struct{})
	}
	return o.news
}

// hear takes over what another replica knows.
func (o *outside) hear(records []json.RawMessage) error {
	if len(records) == 0 {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.load(); err != nil {
		return err
	}
	for _, record := range records {
		var d destination
		if err := json.Unmarshal(record, &d); err != nil {
			return err
		}
		p := o.peers[d.Key]
		if p == nil {
			if !o.makeRoom(d.Link) {
				continue
			}
			p = &peer{destination: destination{Key: d.Key, Link: d.Link, Peer: d.Peer, Database: d.Database, DatabaseID: d.DatabaseID}}
			o.peers[d.Key] = p
			o.keep()
		}
		p.isChanged = p.merge(&d) || p.isChanged
	}
	return nil
}

// sendsAny tells whether changes leave the group.
func (o *outside) sendsAny() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.isKept
}

// delivered returns up to which etag of this replica another group has got changes, by any link.
func (o *outside) delivered(groupID string) (etag int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.peers {
		if p.DatabaseID == groupID {
			etag = max(etag, p.position(o.set.o.DB.ID()))
		}
	}
	return etag
}

// slowest returns the least position of a destination on this replica, or last.
func (o *outside) slowest(last int64) int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.peers {
		if len(p.Streams) > 0 {
			last = min(last, p.position(o.set.o.DB.ID()))
		}
	}
	return last
}
