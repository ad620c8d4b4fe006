package feed

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// progress is the state from which a cursor builds its next position.
type progress struct {
	cuts        []cut
	inherited   int              // number of leading cuts that came from the initial position
	pendingCuts []pendingCut     // at most two: the oldest, so that one is promoted even under load, and the newest
	beyond      []handledVersion // oldest first
	unlisted    vector           // upper bound of the handled versions that did not fit into listed
	known       vector           // the replica's known vector at the last scan
	writers     vector           // writers seen up to the last scan; see trackedWriters

	needsScan bool          // rows were closed since the last scan
	rescanned bool          // a scan for relayed writes was triggered since a row was last closed
	scanning  bool          // the background scan is running
	wake      chan struct{} // wakes Await; capacity 1
	live      bool          // another replica was live at the last check
	stalled   [2]int64      // etags on which AwaitReplication last timed out: for one replica, and for all
	isClosed  bool
}

// pendingCut is a cut that becomes safe once another replica has the writes of the snapshot that
// ends at snapshotEtag.
type pendingCut struct {
	cut
	snapshotEtag int64
}

// handledVersion is a row that is done but not yet covered by a cut.
type handledVersion struct {
	version
	etag int64 // 0 if the version came from the initial position
	at   time.Time
	// isStray is set if no cut will ever cover the version. It stays listed for a while, but is
	// excluded from position.listedBound so that bookmarks can pass it.
	isStray bool
}

// Position returns an encoded position that describes the rows handled so far. It is safe to save
// immediately: even if this replica is lost, the position never causes another replica to skip a
// row that still needs delivery. The result is the same as long as nothing changes. Position may
// read the database for a few milliseconds.
func (c *Cursor) Position() (string, error) {
	if err := c.scanIfDue(); err != nil {
		return "", err
	}
	if err := c.checkpointPartsIfIdle(); err != nil {
		return "", err
	}
	return c.position(nil, c.source.positionBytes()), nil
}

// PositionAfter returns the position that will be valid once the open rows with the given etags are
// done. It is for consumers that commit the position together with those rows. The rows stay open,
// and etags must be ascending. The result is limited only by PositionBytesMax, not by
// Source.PositionBytes.
func (c *Cursor) PositionAfter(etags []int64) string { return c.position(etags, PositionBytesMax) }

// encodePosition encodes the current position in at most bytesMax bytes, treating the open rows
// with the given etags as handled.
func (c *Cursor) position(etags []int64, bytesMax int) string {
	replicated, live, _ := c.replicas.Replicated()
	tag, id := c.db.Store().LastWriter()
	c.mu.Lock()
	c.live = live
	c.sweep()
	front := c.front()
	c.promoteCuts(replicated)
	c.prune(front)
	p := position{epoch: c.initial.epoch, since: c.initial.since, cuts: slices.Clone(c.cuts), parts: c.parts.promote(front)}
	beyond := make([]vector, len(c.beyond))
	p.reach = slices.Clone(c.unlisted)
	for i := range c.beyond {
		if beyond[i] = c.beyond[i].vector; !c.beyond[i].isStray {
			p.reach = mergeInto(p.reach, beyond[i])
		}
	}
	if len(etags) > 0 {
		var listed []vector
		listed, front = c.assumeDone(etags)
		for _, v := range listed {
			beyond, p.reach = append(beyond, v), mergeInto(p.reach, v)
		}
	}
	p.reach = withoutZeros(restrictTo(p.reach, c.writers))
	c.mu.Unlock()
	if mutation.Is(mutation.ForgetBeyond) {
		beyond = nil
	}
	replaced := func(e changevector.Entry) bool { return e.Tag == tag }
	p.read = withoutZeros(slices.DeleteFunc(slices.Clone(c.initial.read), replaced).With(tag, front, id))
	return encodeWithin(bytesMax, p, beyond)
}

// assumeDone returns the vectors of the open rows with the given etags, and the etag up to which no
// other row is open.
func (c *Cursor) assumeDone(etags []int64) (vectors []vector, front int64) {
	front = c.readUpTo
	for i := range c.rows {
		r := &c.rows[i]
		for len(etags) > 0 && etags[0] < r.etag {
			etags = etags[1:]
		}
		switch {
		case r.state != rowOpen:
		case len(etags) == 0 || etags[0] != r.etag:
			front = min(front, r.etag-1)
		case len(r.vector) > 0:
			vectors = append(vectors, r.vector)
		}
	}
	return vectors, front
}

// scanIfDue scans for a new cut if rows were closed since the last scan. A long scan continues in
// the background; until it ends, positions list the handled rows individually.
func (c *Cursor) scanIfDue() error {
	c.mu.Lock()
	due := c.needsScan && !c.scanning
	c.mu.Unlock()
	if !due {
		return nil
	}
	ended, err := c.scan()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.needsScan = c.needsScan || err != nil; err == nil && !ended && !c.scanning && !c.isClosed {
		c.scanning = true
		c.scanWG.Go(c.scanInBackground)
	}
	return err
}

func (c *Cursor) scanInBackground() {
	for more := true; more; {
		ended, err := c.scan()
		c.mu.Lock()
		if more = !ended && err == nil && !c.isClosed; !more {
			// after an error, the next call of Position scans again and returns it
			c.scanning, c.needsScan = false, c.needsScan || !ended
			c.notify()
		}
		c.mu.Unlock()
	}
}

func (p *progress) notify() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// addPendingCut records the result of a scan. The cut is not used until the snapshot that ends at
// snapshotEtag is replicated.
func (c *Cursor) addPendingCut(found cut, known, writers vector, snapshotEtag int64) {
	replicated, _, _ := c.replicas.Replicated()
	c.mu.Lock()
	defer c.mu.Unlock()
	if mutation.Is(mutation.MergeSent) {
		found = cut{done: slices.Clone(c.limiter.top), departures: true}
	}
	c.promoteCuts(replicated)
	c.writers = changevector.Merge(c.writers, writers)
	c.pendingCuts, c.known = append(c.pendingCuts[:min(len(c.pendingCuts), 1)], pendingCut{cut: found, snapshotEtag: snapshotEtag}), known
}

// promoteCuts moves the pending cuts whose snapshots another replica has to c.cuts, and removes the
// cuts that they supersede.
func (p *progress) promoteCuts(replicated int64) {
	for len(p.pendingCuts) > 0 && (p.pendingCuts[0].snapshotEtag <= replicated || mutation.Is(mutation.ClaimUncopied)) {
		next := p.pendingCuts[0].cut
		p.pendingCuts = p.pendingCuts[1:]
		for i := len(p.cuts) - 1; i >= 0; i-- {
			if mutation.Is(mutation.MergeCuts) {
				next.done = changevector.Merge(next.done, p.cuts[i].done)
			}
			if next.supersedes(&p.cuts[i]) {
				p.removeCut(i)
			}
		}
		if len(p.cuts) == cutsMax && p.inherited < cutsMax-1 {
			p.removeCut(p.inherited) // this cursor's oldest cut adds the least to the others
		} else if len(p.cuts) == cutsMax {
			p.removeCut(0)
		}
		p.cuts = append(p.cuts, next)
	}
}

func (p *progress) removeCut(i int) {
	if p.cuts = slices.Delete(p.cuts, i, i+1); i < p.inherited {
		p.inherited--
	}
}

// prune removes from p.listed the versions that a cut or closedUpTo already covers, and the
// versions that no cut has been able to cover for a long time.
func (p *progress) prune(front int64) {
	now := time.Now()
	kept := p.beyond[:0]
	for _, h := range p.beyond {
		isOld := p.known != nil && h.at.Before(now.Add(-strayAfter)) && !docstore.Contains(p.known, h.vector)
		if covered(p.cuts, h.version) || h.local && h.etag <= front || isOld && h.isStray {
			continue
		}
		if isOld {
			h.isStray, h.at = true, now
		}
		kept = append(kept, h)
	}
	clear(p.beyond[len(kept):])
	p.beyond = kept
	if p.unlisted != nil && covered(p.cuts, version{vector: restrictTo(p.unlisted, p.writers)}) {
		p.unlisted = nil
	}
	if len(p.beyond) == 0 && cap(p.beyond) > beyondAloneMax {
		p.beyond = nil
	}
}
