package feed

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
)

// progress is the state from which a cursor builds its next position.
type progress struct {
	cuts          []cut
	inheritedCuts int // number of leading cuts that came from the initial position
	// pendingCuts holds the cuts that wait for replication. There are at most two. A new cut
	// replaces the second but never the first, so that a cut becomes usable even if scans are
	// faster than replication.
	pendingCuts   []pendingCut
	listed        []handledVersion // oldest first
	unlistedBound vector           // upper bound of the handled versions that did not fit into progress.listed
	known         vector           // the replica's known vector at the last scan
	writers       vector           // writers seen up to the last scan; see trackedWriters

	needsScan bool // rows were closed since the last scan
	// since a row was last closed, Await has already triggered its one extra scan after relayDelay
	rescanned     bool
	scanning      bool          // the background scan is running
	wake          chan struct{} // wakes Await; capacity 1
	hasLivePeer   bool          // another replica was live at the last check
	timedOutEtags [2]int64      // etags on which AwaitReplication last timed out: for one replica, and for all
	// isClosed is set once Cursor.Close has been called.
	isClosed bool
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
	// listedAt is when the version was listed or, if isStray is set, when it was marked stray.
	listedAt time.Time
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
	if err := c.checkpointExtensionsIfIdle(); err != nil {
		return "", err
	}
	return c.encodePosition(nil, c.source.positionBytes()), nil
}

// PositionAfter returns the position that will be valid once the open rows with the given etags are
// done. It is for consumers that commit the position together with those rows. The rows stay open,
// and etags must be ascending. The result is limited only by PositionBytesMax, not by
// Source.PositionBytes.
func (c *Cursor) PositionAfter(etags []int64) string {
	return c.encodePosition(etags, PositionBytesMax)
}

// encodePosition encodes the current position in at most bytesMax bytes, treating the open rows
// with the given etags as handled.
func (c *Cursor) encodePosition(etags []int64, bytesMax int) string {
	replicated, live, _ := c.replicas.Replicated()
	tag, id := c.db.Store().LastWriter()
	c.mu.Lock()
	c.hasLivePeer = live
	c.removeClosedRows()
	closedUpTo := c.closedUpTo()
	c.promoteCuts(replicated)
	c.prune(closedUpTo)
	p := position{epoch: c.initial.epoch, since: c.initial.since, cuts: slices.Clone(c.cuts), extensions: c.extensions.promote(closedUpTo)}
	vectors := make([]vector, len(c.listed))
	p.listedBound = slices.Clone(c.unlistedBound)
	for i := range c.listed {
		if vectors[i] = c.listed[i].vector; !c.listed[i].isStray {
			p.listedBound = mergeInPlace(p.listedBound, vectors[i])
		}
	}
	if len(etags) > 0 {
		var assumed []vector
		assumed, closedUpTo = c.assumeDone(etags)
		for _, v := range assumed {
			vectors, p.listedBound = append(vectors, v), mergeInPlace(p.listedBound, v)
		}
	}
	p.listedBound = withoutZeros(restrictToReplicas(p.listedBound, c.writers))
	c.mu.Unlock()
	if mutation.Is(mutation.OmitOutOfOrder) {
		vectors = nil
	}
	isOwnEntry := func(e changevector.Entry) bool { return e.Tag == tag }
	p.closedEtags = withoutZeros(slices.DeleteFunc(slices.Clone(c.initial.closedEtags), isOwnEntry).With(tag, closedUpTo, id))
	return encodeLimited(bytesMax, p, vectors)
}

// assumeDone returns the vectors of the open rows with the given etags, and the etag up to which no
// other row is open.
func (c *Cursor) assumeDone(etags []int64) (vectors []vector, closedUpTo int64) {
	closedUpTo = c.readUpTo
	for i := range c.rows {
		r := &c.rows[i]
		for len(etags) > 0 && etags[0] < r.etag {
			etags = etags[1:]
		}
		switch {
		case r.state != rowOpen:
		case len(etags) == 0 || etags[0] != r.etag:
			closedUpTo = min(closedUpTo, r.etag-1)
		case len(r.vector) > 0:
			vectors = append(vectors, r.vector)
		}
	}
	return vectors, closedUpTo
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
			// After an error, leave needsScan set, so that the next call of Position repeats the
			// scan and can return the error.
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
	if mutation.Is(mutation.MergeSentVectors) {
		found = cut{bound: slices.Clone(c.limiter.merged), coversDepartures: true}
	}
	c.promoteCuts(replicated)
	c.writers = changevector.Merge(c.writers, writers)
	c.pendingCuts, c.known = append(c.pendingCuts[:min(len(c.pendingCuts), 1)], pendingCut{cut: found, snapshotEtag: snapshotEtag}), known
}

// promoteCuts moves pending cuts to c.cuts once their snapshots are replicated, and removes the
// cuts that they supersede.
func (p *progress) promoteCuts(replicated int64) {
	for len(p.pendingCuts) > 0 && (p.pendingCuts[0].snapshotEtag <= replicated || mutation.Is(mutation.SkipForUnreplicated)) {
		next := p.pendingCuts[0].cut
		p.pendingCuts = p.pendingCuts[1:]
		for i := len(p.cuts) - 1; i >= 0; i-- {
			if mutation.Is(mutation.MergeCuts) {
				next.bound = changevector.Merge(next.bound, p.cuts[i].bound)
			}
			if next.supersedes(&p.cuts[i]) {
				p.removeCut(i)
			}
		}
		if len(p.cuts) == cutsMax && p.inheritedCuts < cutsMax-1 {
			// Make room by removing the oldest cut that this cursor computed. It overlaps most with
			// the later cuts, whereas an inherited cut may cover versions that no other does.
			p.removeCut(p.inheritedCuts)
		} else if len(p.cuts) == cutsMax {
			p.removeCut(0)
		}
		p.cuts = append(p.cuts, next)
	}
}

func (p *progress) removeCut(i int) {
	if p.cuts = slices.Delete(p.cuts, i, i+1); i < p.inheritedCuts {
		p.inheritedCuts--
	}
}

// prune removes from p.listed the versions that a cut already covers, and the local versions (see
// version.local) with etags up to closedUpTo. A version that the replica's known vector still lacks
// after strayAfter is marked stray, and is removed after another strayAfter. prune also clears
// p.unlistedBound once a cut covers it.
func (p *progress) prune(closedUpTo int64) {
	now := time.Now()
	kept := p.listed[:0]
	for _, h := range p.listed {
		isOld := p.known != nil && h.listedAt.Before(now.Add(-strayAfter)) && !changevector.ContainsLocalWrites(p.known, h.vector)
		if isCovered(p.cuts, h.version) || h.local && h.etag <= closedUpTo || isOld && h.isStray {
			continue
		}
		if isOld {
			h.isStray, h.listedAt = true, now
		}
		kept = append(kept, h)
	}
	clear(p.listed[len(kept):])
	p.listed = kept
	if p.unlistedBound != nil && isCovered(p.cuts, version{vector: restrictToReplicas(p.unlistedBound, p.writers)}) {
		p.unlistedBound = nil
	}
	if len(p.listed) == 0 && cap(p.listed) > listedWithoutPeersMax {
		p.listed = nil
	}
}
