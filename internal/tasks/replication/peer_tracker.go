package replication

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// externalPrefix, followed by the name of a Link, names the Link's change feed consumer. Followed
// by a digest, it is the key of a stored position in the feed of a database outside the group (see
// importer.positionKey and exchange.furthestKey).
const externalPrefix = "external/"

// peerTracker is the goroutine that publishes and stores this replica's records of external
// destinations, and retains tombstones for them. It runs while any link sends. In this file, a link
// is always an external Link.
type peerTracker struct {
	*externalState
	consumers map[string]*database.Consumer // by link name
}

// wakeTrackerLocked starts the peerTracker, or wakes it if it is running. The caller must hold
// e.mu.
func (e *externalState) wakeTrackerLocked() {
	if !e.trackerRunning && e.links != nil && e.set.ctx.Err() == nil {
		e.trackerRunning = true
		e.running.Go(func() { (&peerTracker{externalState: e, consumers: map[string]*database.Consumer{}}).run(e.set.ctx) })
		return
	}
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

func (t *peerTracker) run(ctx context.Context) {
	defer func() {
		for _, consumer := range t.consumers {
			consumer.Close()
		}
	}()
	for lastError := ""; ; {
		err := t.update(ctx)
		if err != nil && err.Error() != lastError && ctx.Err() == nil {
			lastError = err.Error()
			t.set.opts.Logger.Warn("failed to store external replication progress", "db", t.set.opts.DB.Name(), "err", err)
		}
		if err == nil && t.tryStop() || !sleepOrWake(ctx, progressInterval, t.wake) {
			return
		}
	}
}

// tryStop reports whether there is nothing left to track. If so, it marks the tracker as stopped,
// and the goroutine must exit.
func (t *peerTracker) tryStop() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.trackerRunning = len(t.wake) > 0 || len(t.consumers) > 0 ||
		slices.ContainsFunc(slices.Collect(maps.Values(t.links)), func(l Link) bool { return l.Sends })
	return !t.trackerRunning
}

// update does one round of the tracker's work. It drops obsolete peers, works out which tombstones
// each link must retain, publishes and stores the changed records, and adjusts the links' change
// feed consumers, which make the database retain those tombstones.
func (t *peerTracker) update(ctx context.Context) error {
	var retained map[string]int64
	var unneededConsumers []string
	save := saveDestinations{}
	err := t.set.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		t.mu.Lock()
		defer t.mu.Unlock()
		if err := t.loadLocked(); err != nil {
			return err
		}
		t.sweepLocked()
		if retained, err = t.measureLocked(tx); err != nil {
			return err
		}
		t.publishLocked(save)
		for c, err := range t.set.opts.DB.Store().Consumers(tx) {
			if err != nil {
				return err
			}
			link, ok := strings.CutPrefix(c.Name, externalPrefix)
			if _, retained := retained[link]; ok && !retained {
				unneededConsumers = append(unneededConsumers, link)
			}
		}
		return nil
	})
	if err == nil {
		err = t.store(ctx, save)
	}
	if err != nil {
		return err
	}
	return t.updateConsumers(ctx, retained, unneededConsumers)
}

// sweepLocked removes the peers of deleted links, and all but the most recently seen peer of a link
// that is not a hub. It keeps peers that are connected, and peers that send here without a local
// link. The caller must hold t.mu.
func (t *peerTracker) sweepLocked() {
	latestByLink := map[string]*peer{}
	for _, p := range t.peers {
		if latest := latestByLink[p.Link]; latest == nil || p.Seen.After(latest.Seen) || p.Seen.Equal(latest.Seen) && p.Key > latest.Key {
			latestByLink[p.Link] = p
		}
	}
	for _, p := range t.peers {
		if l, ok := t.links[p.Link]; p.sessions == 0 && p.Link != "" && (!ok || !l.IsHub && latestByLink[p.Link] != p) {
			t.removeLocked(p)
		}
	}
}

// measureLocked counts the tombstones retained for each destination, and updates its
// overTombstoneLimit and MissedDeletes. It returns, by link name, the etag after which tombstones
// must be retained. A link has no entry if none of its destinations needs tombstones retained, for
// example because all are overdue. The caller must hold t.mu.
func (t *peerTracker) measureLocked(tx *storage.ReadTx) (retainAfter map[string]int64, err error) {
	store, limit := t.set.opts.DB.Store(), t.set.opts.HeldTombstonesMax
	purged, err := store.PurgedEtag(tx)
	if err != nil {
		return nil, err
	}
	retainAfter, hasPeer := map[string]int64{}, map[string]bool{}
	for _, p := range t.peers {
		if len(p.Streams) == 0 || !t.links[p.Link].Sends {
			p.heldTombstones, p.overTombstoneLimit = 0, false
			continue
		}
		at := p.position(t.set.opts.DB.ID())
		if p.overTombstoneLimit && purged > p.safeToPurge && !p.MissedDeletes {
			p.MissedDeletes, p.isChanged = true, true
		}
		if p.heldTombstones, err = store.CountDeletionMarkers(tx, at); err != nil {
			return nil, err
		}
		if !p.overTombstoneLimit && p.heldTombstones > limit {
			t.set.opts.Logger.Warn("external destination is too far behind: no longer retaining tombstones for it",
				"db", t.set.opts.DB.Name(), "destination", p.Database, "tombstones", p.heldTombstones)
		}
		p.overTombstoneLimit, p.safeToPurge, hasPeer[p.Link] = p.heldTombstones > limit, max(at, purged), true
		if current, ok := retainAfter[p.Link]; !p.overTombstoneLimit && (!ok || at < current) {
			retainAfter[p.Link] = at
		}
	}
	for _, l := range t.links {
		// Retain all tombstones for a destination that has never connected: it may have been seeded
		// from a backup, and then has documents that were deleted since.
		if l.Sends && !l.IsHub && !hasPeer[l.Name] {
			held, err := store.CountDeletionMarkers(tx, 0)
			if err != nil {
				return nil, err
			}
			if held <= limit {
				retainAfter[l.Name] = 0
			}
		}
	}
	return retainAfter, nil
}

// publishLocked makes changed records available to the other replicas, and adds unstored records to
// save. The caller must hold t.mu.
func (t *peerTracker) publishLocked(save saveDestinations) {
	before := t.publishSeq
	for _, key := range t.removedKeys {
		save[key] = nil
	}
	for _, key := range slices.Sorted(maps.Keys(t.peers)) {
		p := t.peers[key]
		if p.isChanged && len(p.Streams) > 0 {
			t.publishSeq++
			p.record, _ = json.Marshal(&p.destination) // cannot fail for these field types
			p.publishSeq, p.isChanged, p.isRecordStored = t.publishSeq, false, false
		}
		if p.record != nil && !p.isRecordStored {
			save[key] = p.record
		}
	}
	if t.publishSeq > before && t.publishSeqChanged != nil {
		close(t.publishSeqChanged)
		t.publishSeqChanged = nil
	}
}

// store writes the records in save to the database, and marks them as stored. A key leaves
// t.removedKeys once its record was deleted, or was overwritten because the peer has come back.
func (t *peerTracker) store(ctx context.Context, save saveDestinations) error {
	if len(save) == 0 {
		return nil
	}
	if err := t.set.opts.DB.Do(ctx, save); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.removedKeys = slices.DeleteFunc(t.removedKeys, func(key string) bool {
		record, ok := save[key]
		return ok && (record == nil || t.peers[key] != nil)
	})
	for key := range save {
		if p := t.peers[key]; p != nil {
			p.isRecordStored = true
		}
	}
	return nil
}

// updateConsumers advances the change feed consumers of the links in retainAfter, opening them if
// necessary, and removes the consumers of the links in unneeded.
func (t *peerTracker) updateConsumers(ctx context.Context, retainAfter map[string]int64, unneeded []string) (err error) {
	db := t.set.opts.DB
	for _, link := range unneeded {
		if consumer := t.consumers[link]; consumer != nil {
			consumer.Close()
			delete(t.consumers, link)
		}
		err = errors.Join(err, db.RemoveConsumer(ctx, externalPrefix+link))
	}
	for _, link := range slices.Sorted(maps.Keys(retainAfter)) {
		if t.consumers[link] == nil {
			consumer, openErr := db.OpenConsumer(ctx, externalPrefix+link)
			if err = errors.Join(err, openErr); openErr != nil {
				continue
			}
			t.consumers[link] = consumer
		}
		if consumer := t.consumers[link]; retainAfter[link] > consumer.Position() {
			err = errors.Join(err, consumer.Acknowledge(ctx, retainAfter[link]))
		}
	}
	return err
}

// saveDestinations is a database.Command that stores destination records by key. A nil record
// deletes the key.
type saveDestinations map[string][]byte

func (c saveDestinations) Run(tx *storage.WriteTx, store *bundle.Store) error {
	for _, key := range slices.Sorted(maps.Keys(c)) { // a fixed order makes the page layout deterministic
		if err := store.SetDestination(tx, key, c[key]); err != nil {
			return err
		}
	}
	return nil
}

func (c saveDestinations) SizeBytes() (n int) {
	for _, record := range c {
		n += len(record)
	}
	return n
}

func (c saveDestinations) Traits() database.Traits { return database.Bookkeeping }
