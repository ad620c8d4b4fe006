package feed

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Cursor reads a source on one replica. Each row that it yields is open until Done or Drop, in any order. Its methods may be called by any number of goroutines, also within the loop of
// Read, but only one may Read at a time.
type Cursor struct {
	db       *database.DB
	source   Source
	replicas Replicas
	taken    position // as it was taken over. Rows are compared with this, never with the one that grows
	parser   parser   // of Read

	surveying sync.Mutex // guards ahead
	ahead     ahead
	surveyor  sync.WaitGroup

	mu       sync.Mutex // guards what follows
	upto     int64      // rows up to this etag were yielded or passed over
	at       int64      // where Read goes on: below upto after Rewind
	rewinds  int
	caughtUp bool
	limiter  limiter
	rows     []yielded // by etag
	closed   int       // how many of them are not open
	newest   int64     // etag of the last row that is closed
	memory   vector    // for their vectors
	parts    partClaims
	claims
}

// yielded is a row that Read has yielded.
type yielded struct {
	version
	etag  int64
	limit changevector.Entry // of cuts while it is open
	far   bool               // the limit lies far behind
	state rowState
}

type rowState uint8

const (
	open rowState = iota
	done
	dropped
)

// Open takes over a position of any replica; the empty one is the beginning. replicas is nil if there are no others. If this replica lacks versions that were
// handled last, it waits for them while they arrive, for 2 s at most. Errors: *PositionError, and storage's.
func Open(db *database.DB, source Source, text string, replicas Replicas) (*Cursor, error) {
	p, err := decode(text)
	if err != nil {
		return nil, err
	}
	if replicas == nil {
		replicas = alone{}
	}
	c := &Cursor{db: db, source: source, replicas: replicas}
	var writers vector
	if err := db.View(func(tx *storage.ReadTx) error {
		if err := p.takeOverParts(tx, db.Store(), source); err != nil {
			return err
		}
		bookmark, read, err := p.resume(tx, db.Store(), source)
		if c.upto = max(bookmark, read); err == nil {
			writers, err = writersIn(tx, db.Store())
		}
		return err
	}); err != nil {
		return nil, err
	}
	if err := p.catchUp(db); err != nil {
		return nil, err
	}
	if p.epoch == 0 {
		p.epoch = newEpoch()
	}
	c.taken, c.at = p, c.upto
	c.claims = claims{cuts: slices.Clone(p.cuts), inherited: len(p.cuts), unlisted: slices.Clone(p.reach), writers: changevector.Merge(writers, p.reach), changed: true, live: true, better: make(chan struct{}, 1)}
	c.parts.handled = p.parts
	for _, cut := range p.cuts {
		c.limiter.top = changevector.Merge(c.limiter.top, cut.done)
	}
	now := time.Now()
	for _, v := range p.beyond {
		c.beyond = append(c.beyond, handled{version: version{vector: v}, at: now})
	}
	return c, nil
}

// Close ends what the cursor does in the background, and waits for that.
func (c *Cursor) Close() {
	c.mu.Lock()
	c.isClosed = true
	c.mu.Unlock()
	c.surveyor.Wait()
}

// Read yields the rows that wait, in the order of etags, after the last one that it has yielded. The Row is used again for the next one. When there are many to pass over it ends early, and
// CaughtUp is false. The sequence ends at its first error.
func (c *Cursor) Read(tx storage.Tx) iter.Seq2[*Row, error] {
	return func(yield func(*Row, error) bool) {
		if err := c.read(tx, yield); err != nil {
			yield(nil, err)
		}
	}
}

func (c *Cursor) read(tx storage.Tx, yield func(*Row, error) bool) error {
	store := c.db.Store()
	last, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	from, rewinds := c.at, c.rewinds
	c.caughtUp = false
	c.mu.Unlock()
	var row Row
	var previous docstore.Document
	passed := 0
	for step, err := range c.source.steps(tx, store, from) {
		if err != nil {
			return err
		}
		v, waits, err := c.taken.waits(c.source, step, &c.parser)
		if err == nil && waits {
			err = c.source.decode(tx, store, step, &row, &previous)
		}
		if err != nil {
			return err
		}
		if waits && c.opens(step.etag, v, rewinds) {
			if !yield(&row, nil) {
				return nil
			}
		} else if passed++; passed == visitRows {
			c.pass(step.etag, rewinds, false)
			return nil
		}
	}
	c.pass(last, rewinds, true)
	return c.markParts(tx, last)
}

// opens moves on to a row that the position has not handled, and tells whether it is to be yielded.
func (c *Cursor) opens(etag int64, v version, rewinds int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if rewinds != c.rewinds {
		return false
	}
	c.dropUnseen(etag - 1)
	if c.at = etag; etag <= c.upto {
		i, ok := c.find(etag)
		return ok && c.rows[i].state == open
	}
	if v.part {
		c.parts.reach, v.vector = raise(c.parts.reach, v.vector), nil
	}
	if len(v.vector) > cap(c.memory)-len(c.memory) {
		c.memory = make(vector, 0, max(len(v.vector), min(2*cap(c.memory), 256)))
	}
	c.memory = append(c.memory, v.vector...)
	v.vector = slices.Clip(c.memory[len(c.memory)-len(v.vector):])
	row := yielded{version: v, etag: etag}
	if !v.local && !v.departure {
		limit, gap := c.limiter.limit(v.vector)
		row.limit, row.far = limit, gap > stragglerGap
	}
	c.upto, c.rows = etag, append(c.rows, row)
	return true
}

// pass moves on to an etag before which nothing more waits.
func (c *Cursor) pass(etag int64, rewinds int, isEnd bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if rewinds == c.rewinds {
		c.dropUnseen(etag)
		c.at, c.upto, c.caughtUp = max(c.at, etag), max(c.upto, etag), isEnd
	}
}

// dropUnseen drops the open rows that a Read after Rewind has not met on its way to an etag: their documents have changed.
func (c *Cursor) dropUnseen(upto int64) {
	if c.at >= c.upto {
		return
	}
	for i, _ := c.find(c.at + 1); i < len(c.rows) && c.rows[i].etag <= upto; i++ {
		c.closeRow(i, dropped)
	}
}

func (c *Cursor) find(etag int64) (int, bool) {
	return slices.BinarySearchFunc(c.rows, etag, func(r yielded, etag int64) int { return cmp.Compare(r.etag, etag) })
}

// CaughtUp tells whether the last Read has reached the end of its snapshot.
func (c *Cursor) CaughtUp() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.caughtUp
}

// Rewind has the next Read yield the open rows again. Those whose documents have changed since are dropped, and come in their new state.
func (c *Cursor) Rewind() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.at, c.caughtUp = c.front(), false
	c.rewinds++
	c.ring()
}

// front returns the etag up to which no row is open.
func (c *Cursor) front() int64 {
	for i := range c.rows {
		if c.rows[i].state == open {
			return c.rows[i].etag - 1
		}
	}
	return c.upto
}

// Done closes rows that the consumer has acknowledged, or does not want. Etags of rows that are not open are passed over.
func (c *Cursor) Done(etags ...int64) { c.close(etags, done) }

// Drop closes rows that were not handled, because something that is in the database now stands for them: a newer version of the document, its delete, or an entry for a retry. Other
// replicas pass over such a row only when one of them has that, too.
func (c *Cursor) Drop(etags ...int64) { c.close(etags, dropped) }

func (c *Cursor) close(etags []int64, as rowState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := len(c.rows) - 2 // mostly it is the last row, or the one after that before
	for _, etag := range etags {
		ok := true
		if i++; i < 0 || i >= len(c.rows) || c.rows[i].etag != etag {
			i, ok = c.find(etag)
		}
		if ok {
			c.closeRow(i, as)
		}
	}
	if c.closed > visitRows && 2*c.closed > len(c.rows) {
		c.sweep()
	}
}

func (c *Cursor) closeRow(i int, as rowState) {
	if c.rows[i].state == open {
		c.rows[i].state, c.changed, c.lookedAgain = as, true, false
		c.closed, c.newest = c.closed+1, max(c.newest, c.rows[i].etag)
		if c.rows[i].part && as == dropped {
			c.parts.marks = nil // what stands for the row is in a later snapshot
		}
	}
}

// sweep moves the rows that are done to beyond, as far as there is room, and forgets all that are closed.
func (c *Cursor) sweep() {
	if c.closed == 0 {
		return
	}
	most, now := beyondMax, time.Now()
	if !c.live {
		most = beyondAloneMax
	}
	kept := c.rows[:0]
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case r.state == open:
			kept = append(kept, *r)
		case r.state == dropped && !planted.Is(planted.TrustDropped), len(r.vector) == 0:
		case len(c.beyond) < most:
			c.beyond = append(c.beyond, handled{version: r.version, etag: r.etag, at: now})
		default:
			c.unlisted = raise(c.unlisted, r.vector)
		}
	}
	clear(c.rows[len(kept):])
	if c.rows, c.closed = kept, 0; len(kept) == 0 && c.caughtUp {
		c.rows = nil // an idle cursor is small
	}
}

// Get returns the row of a document as it is now, which has another Etag if it has changed; with Revisions, the one that has the etag. It is false if there is none. Nothing is opened.
func (c *Cursor) Get(tx storage.Tx, id string, etag int64) (Row, bool, error) {
	return c.get(tx, id, etag, "")
}

// GetVersion is Get for those who know the change vector of a revision, and not its etag on this replica.
func (c *Cursor) GetVersion(tx storage.Tx, id, changeVector string) (Row, bool, error) {
	return c.get(tx, id, 0, changeVector)
}

func (c *Cursor) get(tx storage.Tx, id string, etag int64, changeVector string) (row Row, ok bool, err error) {
	store := c.db.Store()
	var found step
	var previous *docstore.Document
	if c.source.Revisions {
		previous = new(docstore.Document)
		found, ok, err = c.source.revisionStep(tx, store, id, etag, changeVector)
	} else {
		found, ok, err = c.source.stepOf(tx, store, id)
	}
	if err != nil || !ok || !c.source.has(&found) {
		return row, false, err
	}
	err = c.source.decode(tx, store, &found, &row, previous)
	row.Again = true
	return row, err == nil, err
}
