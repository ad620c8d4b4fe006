package feed

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Cursor reads the changes of a Source on one replica. Each row that it yields stays open until the
// caller passes its etag to Done or Drop. Rows may be closed in any order.
//
// The methods are safe for concurrent use and may be called from within a Read loop, but only one
// Read may run at a time.
type Cursor struct {
	db       *database.DB
	source   Source
	replicas Replicas
	initial  position // the position passed to Open; rows are compared with it, never with later progress
	parser   parser   // used only by Read

	scanMu    sync.Mutex // guards lookahead
	lookahead lookahead
	scanWG    sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	readUpTo int64      // rows up to this etag were yielded or skipped
	readPos  int64      // etag after which Read continues; below readUpTo after Rewind
	// rewinds counts the calls of Rewind, so that a running Read can detect one.
	rewinds int
	// caughtUp is set if the last Read reached the end of its snapshot.
	caughtUp    bool
	hasSkipped  bool // see TakeSkipped
	limiter     limiter
	rows        []trackedRow // sorted by etag
	closedCount int          // number of closed entries in rows
	// the etag that AwaitReplication waits for: the highest etag of a closed row, unless NoteWrite
	// has raised it
	lastClosed  int64
	vectorArena vector // backing memory for the vectors in rows
	extensions  extensionProgress
	progress
}

// trackedRow is a row that Read has yielded.
type trackedRow struct {
	version
	etag        int64
	limit       changevector.Entry // the highest entry that a cut may have while the row is open; see limiter
	isStraggler bool               // limit is far behind earlier rows; see stragglerGap
	state       rowState
}

// rowState records whether a row is still open, or was closed with Done or with Drop.
type rowState uint8

const (
	rowOpen rowState = iota
	rowDone
	rowDropped
)

// Open returns a cursor that resumes from the position in text, which may have been saved by any
// replica. The empty position is the beginning. replicas is nil if the database has no other
// replicas.
//
// If this replica lacks recently handled versions, Open waits for them as long as they keep
// arriving, for at most 2 seconds. It returns a *PositionError or a storage error.
func Open(db *database.DB, source Source, text string, replicas Replicas) (*Cursor, error) {
	p, err := decode(text)
	if err != nil {
		return nil, err
	}
	if replicas == nil {
		replicas = noReplicas{}
	}
	c := &Cursor{db: db, source: source, replicas: replicas}
	var writers vector
	if err := db.View(func(tx *storage.ReadTx) error {
		if err := p.takeOverExtensions(tx, db.Store(), source); err != nil {
			return err
		}
		bookmark, closedEtag, err := p.resumeEtags(tx, db.Store(), source)
		if c.readUpTo = max(bookmark, closedEtag); err == nil {
			writers, err = trackedWriters(tx, db.Store())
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
	c.initial, c.readPos = p, c.readUpTo
	c.progress = progress{
		cuts: slices.Clone(p.cuts), inheritedCuts: len(p.cuts), unlistedBound: slices.Clone(p.listedBound),
		writers: changevector.Merge(writers, p.listedBound), needsScan: true, hasLivePeer: true, wake: make(chan struct{}, 1),
	}
	c.extensions.handled = p.extensions
	for _, cut := range p.cuts {
		c.limiter.merged = changevector.Merge(c.limiter.merged, cut.bound)
	}
	now := time.Now()
	for _, v := range p.listed {
		c.listed = append(c.listed, handledVersion{vector: v, listedAt: now})
	}
	return c, nil
}

// Close stops the cursor's background scan and waits for it to exit.
func (c *Cursor) Close() {
	c.mu.Lock()
	c.isClosed = true
	c.mu.Unlock()
	c.scanWG.Wait()
}

// Read yields the pending rows in etag order, continuing after the last row that it yielded. The
// Row is reused between iterations. If Read has to skip many rows, it ends early and CaughtUp
// reports false. The sequence stops at the first error.
func (c *Cursor) Read(tx storage.Tx) iter.Seq2[*Row, error] {
	return c.ReadShortlist(tx, Shortlist{})
}

func (c *Cursor) read(tx storage.Tx, list Shortlist, yield func(*Row, error) bool) error {
	store := c.db.Store()
	last, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	from, rewinds := c.readPos, c.rewinds
	c.caughtUp = false
	c.mu.Unlock()
	var row Row
	var previous docstore.Document
	skipped := 0
	pins := storage.NewScanPins(tx)
	for step, err := range c.shortlistSteps(tx, list, from, rewinds) {
		if err != nil {
			return err
		}
		v, pending, err := c.initial.isPending(c.source, step, &c.parser)
		if err == nil && pending {
			err = c.source.decode(tx, store, step, &row, &previous)
		}
		if err != nil {
			return err
		}
		if pending && c.openRow(step.etag, v, rewinds) {
			if !yield(&row, nil) || pins.Full() {
				return nil
			}
		} else if skipped++; skipped == scanRowsMax || pins.Full() {
			c.advance(step.etag, rewinds, false)
			return nil
		}
	}
	if list.hasBacklog {
		c.advance(list.upTo, rewinds, false)
		return nil
	}
	c.mergeShortlistVector(list)
	c.advance(last, rewinds, true)
	return c.checkpointExtensions(tx, last)
}

// openRow advances to a row that the initial position does not cover, and reports whether Read
// should yield it. A new row is added to c.rows. A row that is read again after Rewind is yielded
// only if it is still open. rewinds is the value of c.rewinds when the Read began: if Rewind was
// called since, that Read must not move the read position or yield further rows.
func (c *Cursor) openRow(etag int64, v version, rewinds int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if rewinds != c.rewinds {
		return false
	}
	c.dropUnseen(etag - 1)
	if c.readPos = etag; etag <= c.readUpTo {
		i, ok := c.findRow(etag)
		return ok && c.rows[i].state == rowOpen
	}
	if v.isExtension {
		c.extensions.yieldedBound, v.vector = mergeInPlace(c.extensions.yieldedBound, v.vector), nil
	}
	if len(v.vector) > cap(c.vectorArena)-len(c.vectorArena) {
		c.vectorArena = make(vector, 0, max(len(v.vector), min(2*cap(c.vectorArena), 256)))
	}
	c.vectorArena = append(c.vectorArena, v.vector...)
	v.vector = slices.Clip(c.vectorArena[len(c.vectorArena)-len(v.vector):])
	row := trackedRow{version: v, etag: etag}
	if !v.local && !v.departure {
		limit, gap := c.limiter.limit(v.vector)
		row.limit, row.isStraggler = limit, gap > stragglerGap
	}
	c.readUpTo, c.rows = etag, append(c.rows, row)
	return true
}

// advance moves the read position to etag. No unread pending row may precede it. isEnd is set if
// etag is the end of the snapshot, and rewinds is as in openRow.
func (c *Cursor) advance(etag int64, rewinds int, isEnd bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if rewinds == c.rewinds {
		c.dropUnseen(etag)
		c.readPos, c.readUpTo, c.caughtUp = max(c.readPos, etag), max(c.readUpTo, etag), isEnd
	}
}

// dropUnseen drops the open rows up to the given etag that a Read after Rewind did not encounter
// again, which means that their documents have changed.
func (c *Cursor) dropUnseen(upTo int64) {
	if c.readPos >= c.readUpTo {
		return
	}
	for i, _ := c.findRow(c.readPos + 1); i < len(c.rows) && c.rows[i].etag <= upTo; i++ {
		c.closeRow(i, rowDropped)
	}
}

func (c *Cursor) findRow(etag int64) (int, bool) {
	return slices.BinarySearchFunc(c.rows, etag, func(r trackedRow, etag int64) int { return cmp.Compare(r.etag, etag) })
}

// CaughtUp reports whether the last Read reached the end of its snapshot.
func (c *Cursor) CaughtUp() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.caughtUp
}

// Rewind makes the next Read yield the open rows again. Rows whose documents have changed in the
// meantime are dropped, and the new versions are yielded instead.
func (c *Cursor) Rewind() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readPos, c.caughtUp = c.closedUpTo(), false
	c.rewinds++
	c.notify()
}

// closedUpTo returns the highest etag up to which no row is open.
func (c *Cursor) closedUpTo() int64 {
	for i := range c.rows {
		if c.rows[i].state == rowOpen {
			return c.rows[i].etag - 1
		}
	}
	return c.readUpTo
}

// Done closes rows that the consumer has acknowledged or does not want. It ignores etags of rows
// that are not open.
func (c *Cursor) Done(etags ...int64) { c.closeRows(etags, rowDone) }

// Drop closes rows that were not handled but are superseded by something in the database: a newer
// version of the document, its deletion, or a retry entry, which is a stored record that the
// document must be delivered again (see package deadletter). Other replicas skip such a row only
// after one of them has also received the superseding write.
func (c *Cursor) Drop(etags ...int64) { c.closeRows(etags, rowDropped) }

func (c *Cursor) closeRows(etags []int64, state rowState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Fast path: usually the etag belongs to the last row, or to the row after the previous match.
	i := len(c.rows) - 2
	for _, etag := range etags {
		ok := true
		if i++; i < 0 || i >= len(c.rows) || c.rows[i].etag != etag {
			i, ok = c.findRow(etag)
		}
		if ok {
			c.closeRow(i, state)
		}
	}
	if c.closedCount > scanRowsMax && 2*c.closedCount > len(c.rows) {
		c.removeClosedRows()
	}
}

func (c *Cursor) closeRow(i int, state rowState) {
	if c.rows[i].state == rowOpen {
		c.rows[i].state, c.needsScan, c.rescanned = state, true, false
		c.closedCount, c.lastClosed = c.closedCount+1, max(c.lastClosed, c.rows[i].etag)
		if c.rows[i].isExtension && state == rowDropped {
			// Discard the checkpoints. A checkpoint that includes this row would count the row's
			// writes as handled, but the write that supersedes the row is in a later snapshot, and
			// may not have been delivered yet.
			c.extensions.checkpoints = nil
		}
	}
}

// removeClosedRows removes all closed rows from c.rows. It moves the done rows to c.listed while
// there is room, and merges the vectors of the remaining done rows into c.unlistedBound. Dropped
// rows leave no record.
func (c *Cursor) removeClosedRows() {
	if c.closedCount == 0 {
		return
	}
	limit, now := listedMax, time.Now()
	if !c.hasLivePeer {
		limit = listedWithoutPeersMax
	}
	kept := c.rows[:0]
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case r.state == rowOpen:
			kept = append(kept, *r)
		case r.state == rowDropped && !mutation.Is(mutation.MarkUndeliveredHandled), len(r.vector) == 0:
		case len(c.listed) < limit:
			c.listed = append(c.listed, handledVersion{version: r.version, etag: r.etag, listedAt: now})
		default:
			c.unlistedBound = mergeInPlace(c.unlistedBound, r.vector)
		}
	}
	clear(c.rows[len(kept):])
	if c.rows, c.closedCount = kept, 0; len(kept) == 0 && c.caughtUp {
		c.rows = nil // release the memory of an idle cursor
	}
}

// Get returns the current row of a document, and whether there is one. It does not open the row.
//
// etag is the etag of a row of the document that the caller has read before. With Source.Revisions,
// Get returns the revision with that etag. Otherwise Get ignores etag, and the caller can compare
// it with the result's Etag to find out whether the document has changed since.
func (c *Cursor) Get(tx storage.Tx, id string, etag int64) (Row, bool, error) {
	return c.get(tx, id, etag, Version{})
}

// Version identifies a revision of a document on every replica.
type Version struct {
	ChangeVector string
	// Deleted is set for a delete revision. In a cluster-wide change of collection, it has the same
	// change vector as the put revision.
	Deleted bool
}

// GetVersion is like Get, for callers that know a revision's change vector but not its etag on this
// replica.
func (c *Cursor) GetVersion(tx storage.Tx, id string, v Version) (Row, bool, error) {
	return c.get(tx, id, 0, v)
}

func (c *Cursor) get(tx storage.Tx, id string, etag int64, v Version) (row Row, ok bool, err error) {
	store := c.db.Store()
	var found step
	var previous *docstore.Document
	if c.source.Revisions {
		previous = new(docstore.Document)
		found, ok, err = c.source.revisionStep(tx, store, id, etag, v)
	} else {
		found, ok, err = c.source.latestStep(tx, store, id)
	}
	if err != nil || !ok || !c.source.includes(&found) {
		return row, false, err
	}
	err = c.source.decode(tx, store, &found, &row, previous)
	row.Refetched = true
	return row, err == nil, err
}
