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

// externalPrefix, followed by the name of a link, names the link's change feed consumer.
const externalPrefix = "external/"

// peerTracker is the goroutine that publishes and stores this replica's records of external
// destinations, and retains tombstones for them. It runs while any link sends.
type peerTracker struct {
	*externalState
	consumers map[string]*database.Consumer // by link name
}

// wakeTrackerLocked starts the peerTracker, or wakes it if it is running. The caller must hold
// o.mu.
func (o *externalState) wakeTrackerLocked() {
	if !o.trackerRunning && o.links != nil && o.set.ctx.Err() == nil {
		o.trackerRunning = true
		o.running.Go(func() { (&peerTracker{externalState: o, consumers: map[string]*database.Consumer{}}).run(o.set.ctx) })
		return
	}
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

func (k *peerTracker) run(ctx context.Context) {
	defer func() {
		for _, feed := range k.consumers {
			feed.Close()
		}
	}()
	for lastError := ""; ; {
		err := k.update(ctx)
		if err != nil && err.Error() != lastError && ctx.Err() == nil {
			lastError = err.Error()
			k.set.o.Logger.Warn("failed to store external replication progress", "db", k.set.o.DB.Name(), "err", err)
		}
		if err == nil && k.tryStop() || !sleepOrWake(ctx, progressInterval, k.wake) {
			return
		}
	}
}

// tryStop reports whether there is nothing left to track. If so, it marks the tracker as stopped,
// and the goroutine must exit.
func (k *peerTracker) tryStop() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.trackerRunning = len(k.wake) > 0 || len(k.consumers) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(k.links)), func(l Link) bool { return l.Sends })
	return !k.trackerRunning
}

func (k *peerTracker) update(ctx context.Context) error {
	var holds map[string]int64
	var stale []string
	save := saveDestinations{}
	err := k.set.o.DB.View(func(tx *storage.ReadTx) (err error) {
		k.mu.Lock()
		defer k.mu.Unlock()
		if err := k.loadLocked(); err != nil {
			return err
		}
		k.sweepLocked()
		if holds, err = k.measureLocked(tx); err != nil {
			return err
		}
		k.publishLocked(save)
		for c, err := range k.set.o.DB.Store().Consumers(tx) {
			if err != nil {
				return err
			}
			link, ok := strings.CutPrefix(c.Name, externalPrefix)
			if _, holds := holds[link]; ok && !holds {
				stale = append(stale, link)
			}
		}
		return nil
	})
	if err == nil {
		err = k.store(ctx, save)
	}
	if err != nil {
		return err
	}
	return k.updateConsumers(ctx, holds, stale)
}

// sweepLocked removes the peers of deleted links, and all but the most recent peer of a link that
// is not a hub. The caller must hold k.mu.
func (k *peerTracker) sweepLocked() {
	last := map[string]*peer{}
	for _, p := range k.peers {
		if before := last[p.Link]; before == nil || p.Seen.After(before.Seen) || p.Seen.Equal(before.Seen) && p.Key > before.Key {
			last[p.Link] = p
		}
	}
	for _, p := range k.peers {
		if l, ok := k.links[p.Link]; p.sessions == 0 && p.Link != "" && (!ok || !l.IsHub && last[p.Link] != p) {
			k.removeLocked(p)
		}
	}
}

// measureLocked counts the tombstones retained for each destination. It returns, by link name, the
// etag after which tombstones must be retained. The caller must hold k.mu.
func (k *peerTracker) measureLocked(tx *storage.ReadTx) (holds map[string]int64, err error) {
	store, limit := k.set.o.DB.Store(), k.set.o.HeldTombstonesMax
	purged, err := store.Store.PurgedEtag(tx)
	if err != nil {
		return nil, err
	}
	holds, hasPeer := map[string]int64{}, map[string]bool{}
	for _, p := range k.peers {
		if len(p.Streams) == 0 || !k.links[p.Link].Sends {
			p.held, p.isOverdue = 0, false
			continue
		}
		at := p.position(k.set.o.DB.ID())
		if p.isOverdue && purged > p.safeToPurge && !p.MissedDeletes {
			p.MissedDeletes, p.isChanged = true, true
		}
		if p.held, err = store.CountDeletionMarkers(tx, at); err != nil {
			return nil, err
		}
		if !p.isOverdue && p.held > limit {
			k.set.o.Logger.Warn("external destination is too far behind: no longer retaining tombstones for it", "db", k.set.o.DB.Name(), "destination", p.Database, "tombstones", p.held)
		}
		p.isOverdue, p.safeToPurge, hasPeer[p.Link] = p.held > limit, max(at, purged), true
		if before, ok := holds[p.Link]; !p.isOverdue && (!ok || at < before) {
			holds[p.Link] = at
		}
	}
	for _, l := range k.links {
		// a destination that has never connected may have been seeded from a backup
		if l.Sends && !l.IsHub && !hasPeer[l.Name] {
			held, err := store.CountDeletionMarkers(tx, 0)
			if err != nil {
				return nil, err
			}
			if held <= limit {
				holds[l.Name] = 0
			}
		}
	}
	return holds, nil
}

// publishLocked makes changed records available to the other replicas, and adds unstored records to
// save. The caller must hold k.mu.
func (k *peerTracker) publishLocked(save saveDestinations) {
	before := k.published
	for _, key := range k.removed {
		save[key] = nil
	}
	for _, key := range slices.Sorted(maps.Keys(k.peers)) {
		p := k.peers[key]
		if p.isChanged && len(p.Streams) > 0 {
			k.published++
			p.record, _ = json.Marshal(&p.destination) // cannot fail for these field types
			p.publishSeq, p.isChanged, p.isStored = k.published, false, false
		}
		if p.record != nil && !p.isStored {
			save[key] = p.record
		}
	}
	if k.published > before && k.publishedChanged != nil {
		close(k.publishedChanged)
		k.publishedChanged = nil
	}
}

func (k *peerTracker) store(ctx context.Context, save saveDestinations) error {
	if len(save) == 0 {
		return nil
	}
	if err := k.set.o.DB.Do(ctx, save); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.removed = slices.DeleteFunc(k.removed, func(key string) bool {
		record, ok := save[key]
		return ok && (record == nil || k.peers[key] != nil)
	})
	for key := range save {
		if p := k.peers[key]; p != nil {
			p.isStored = true
		}
	}
	return nil
}

// updateConsumers advances the change feed consumers of the links in holds, and removes those of
// the links in stale.
func (k *peerTracker) updateConsumers(ctx context.Context, holds map[string]int64, stale []string) (err error) {
	db := k.set.o.DB
	for _, link := range stale {
		if feed := k.consumers[link]; feed != nil {
			feed.Close()
			delete(k.consumers, link)
		}
		err = errors.Join(err, db.RemoveConsumer(ctx, externalPrefix+link))
	}
	for _, link := range slices.Sorted(maps.Keys(holds)) {
		if k.consumers[link] == nil {
			feed, failed := db.OpenConsumer(ctx, externalPrefix+link)
			if err = errors.Join(err, failed); failed != nil {
				continue
			}
			k.consumers[link] = feed
		}
		if feed := k.consumers[link]; holds[link] > feed.Position() {
			err = errors.Join(err, feed.Acknowledge(ctx, holds[link]))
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
