package feed

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// claims are what a cursor's next position is made of.
type claims struct {
	cuts      []cut
	inherited int       // how many of them, at the beginning, were taken over
	offered   []offered // the oldest, so that one gets through under load, and the newest
	beyond    []handled // the oldest first
	unlisted  vector    // contains those that are not in it
	known     vector    // to the replica, at the last survey
	writers   vector    // likewise; see writersIn

	changed     bool          // rows were closed since the last survey
	lookedAgain bool          // there was one for what others have passed on since
	inSurvey    bool          // the goroutine runs
	better      chan struct{} // capacity 1: Await is to return
	live        bool          // another replica was, when last asked
	stalled     [2]int64      // the etags that AwaitCopy has last waited for in vain: of one replica, and of all
	isClosed    bool
}

// offered is a cut that holds when another replica has the writes of the snapshot that ends at an etag.
type offered struct {
	cut
	needs int64
}

// handled is a row that is done, and covered by no cut.
type handled struct {
	version
	etag    int64 // 0 if it was taken over
	at      time.Time
	isStray bool // no cut will cover it. It stays for a while, outside of reach, so that bookmarks pass it
}

// Position returns what has been handled so far. It may be saved at once: whatever is lost with this replica, the position hides nothing that the others have. The text is the same if
// nothing has changed. It may read for some milliseconds.
func (c *Cursor) Position() (string, error) {
	if err := c.surveyIfDue(); err != nil {
		return "", err
	}
	if err := c.markPartsIfIdle(); err != nil {
		return "", err
	}
	return c.position(nil, c.source.positionBytes()), nil
}

// PositionAfter returns a position that holds once some open rows are done, for a consumer that commits it together with them. They stay open. The etags are in ascending order,
// and the text is bounded by PositionBytesMax alone.
func (c *Cursor) PositionAfter(etags []int64) string { return c.position(etags, PositionBytesMax) }

// position lists the rows with some etags as handled, besides those that are.
func (c *Cursor) position(etags []int64, bytesMax int) string {
	copied, live, _ := c.replicas.Copied()
	tag, id := c.db.Store().Owner()
	c.mu.Lock()
	c.live = live
	c.sweep()
	front := c.front()
	c.accept(copied)
	c.prune(front)
	p := position{epoch: c.taken.epoch, since: c.taken.since, cuts: slices.Clone(c.cuts), parts: c.parts.accept(front)}
	beyond := make([]vector, len(c.beyond))
	p.reach = slices.Clone(c.unlisted)
	for i := range c.beyond {
		if beyond[i] = c.beyond[i].vector; !c.beyond[i].isStray {
			p.reach = raise(p.reach, beyond[i])
		}
	}
	if len(etags) > 0 {
		var listed []vector
		listed, front = c.without(etags)
		for _, v := range listed {
			beyond, p.reach = append(beyond, v), raise(p.reach, v)
		}
	}
	p.reach = withoutZeros(only(p.reach, c.writers))
	c.mu.Unlock()
	if planted.Is(planted.ForgetBeyond) {
		beyond = nil
	}
	replaced := func(e changevector.Entry) bool { return e.Tag == tag }
	p.read = withoutZeros(slices.DeleteFunc(slices.Clone(c.taken.read), replaced).With(tag, front, id))
	return encodeWithin(bytesMax, p, beyond)
}

// without returns the vectors of the open rows with some etags, and the etag up to which no other row is open.
func (c *Cursor) without(etags []int64) (vectors []vector, front int64) {
	front = c.upto
	for i := range c.rows {
		r := &c.rows[i]
		for len(etags) > 0 && etags[0] < r.etag {
			etags = etags[1:]
		}
		switch {
		case r.state != open:
		case len(etags) == 0 || etags[0] != r.etag:
			front = min(front, r.etag-1)
		case len(r.vector) > 0:
			vectors = append(vectors, r.vector)
		}
	}
	return vectors, front
}

// surveyIfDue makes a survey if rows were closed. A long one goes on in the background: until it ends, what is done is listed row by row.
func (c *Cursor) surveyIfDue() error {
	c.mu.Lock()
	due := c.changed && !c.inSurvey
	c.mu.Unlock()
	if !due {
		return nil
	}
	ended, err := c.survey()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed = c.changed || err != nil; err == nil && !ended && !c.inSurvey && !c.isClosed {
		c.inSurvey = true
		c.surveyor.Go(c.surveyOn)
	}
	return err
}

func (c *Cursor) surveyOn() {
	for goOn := true; goOn; {
		ended, err := c.survey()
		c.mu.Lock()
		if goOn = !ended && err == nil && !c.isClosed; !goOn {
			c.inSurvey, c.changed = false, c.changed || !ended // the next Position meets the error
			c.ring()
		}
		c.mu.Unlock()
	}
}

func (c *claims) ring() {
	select {
	case c.better <- struct{}{}:
	default:
	}
}

func (c *Cursor) offer(found cut, known, writers vector, needs int64) {
	copied, _, _ := c.replicas.Copied()
	c.mu.Lock()
	defer c.mu.Unlock()
	if planted.Is(planted.MergeSent) {
		found = cut{done: slices.Clone(c.limiter.top), departures: true}
	}
	c.accept(copied)
	c.writers = changevector.Merge(c.writers, writers)
	c.offered, c.known = append(c.offered[:min(len(c.offered), 1)], offered{cut: found, needs: needs}), known
}

// accept takes the cuts whose snapshots another replica has.
func (c *claims) accept(copied int64) {
	for len(c.offered) > 0 && (c.offered[0].needs <= copied || planted.Is(planted.ClaimUncopied)) {
		next := c.offered[0].cut
		c.offered = c.offered[1:]
		for i := len(c.cuts) - 1; i >= 0; i-- {
			if planted.Is(planted.MergeCuts) {
				next.done = changevector.Merge(next.done, c.cuts[i].done)
			}
			if next.replaces(&c.cuts[i]) {
				c.removeCut(i)
			}
		}
		if len(c.cuts) == cutsMax && c.inherited < cutsMax-1 {
			c.removeCut(c.inherited) // an early one of this cursor says least that the others do not
		} else if len(c.cuts) == cutsMax {
			c.removeCut(0)
		}
		c.cuts = append(c.cuts, next)
	}
}

func (c *claims) removeCut(i int) {
	if c.cuts = slices.Delete(c.cuts, i, i+1); i < c.inherited {
		c.inherited--
	}
}

// prune removes from beyond what is said otherwise, and what has found no place in a cut for long.
func (c *claims) prune(front int64) {
	now := time.Now()
	kept := c.beyond[:0]
	for _, h := range c.beyond {
		isOld := c.known != nil && h.at.Before(now.Add(-strayAfter)) && !docstore.Contains(c.known, h.vector)
		if covered(c.cuts, h.version) || h.local && h.etag <= front || isOld && h.isStray {
			continue
		}
		if isOld {
			h.isStray, h.at = true, now
		}
		kept = append(kept, h)
	}
	clear(c.beyond[len(kept):])
	c.beyond = kept
	if c.unlisted != nil && covered(c.cuts, version{vector: only(c.unlisted, c.writers)}) {
		c.unlisted = nil
	}
	if len(c.beyond) == 0 && cap(c.beyond) > beyondAloneMax {
		c.beyond = nil
	}
}
