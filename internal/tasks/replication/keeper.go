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
type keeper struct {
	*outside
	feeds map[string]*database.Consumer // by link name
}

// wakeTrackerLocked starts the peerTracker, or wakes it if it is running. The caller must hold
// o.mu.
func (o *outside) keep() {
	if !o.isKept && o.links != nil && o.set.ctx.Err() == nil {
		o.isKept = true
		o.running.Go(func() { (&keeper{outside: o, feeds: map[string]*database.Consumer{}}).run(o.set.ctx) })
		return
	}
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

func (k *keeper) run(ctx context.Context) {
	defer func() {
		for _, feed := range k.feeds {
			feed.Close()
		}
	}()
	for said := ""; ; {
		err := k.pass(ctx)
		if err != nil && err.Error() != said && ctx.Err() == nil {
			said = err.Error()
			k.set.o.Logger.Warn("failed to store external replication progress", "db", k.set.o.DB.Name(), "err", err)
		}
		if err == nil && k.ends() || !restUntil(ctx, progressEvery, k.wake) {
			return
		}
	}
}

// tryStop reports whether there is nothing left to track. If so, it marks the tracker as stopped,
// and the goroutine must exit.
func (k *keeper) ends() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.isKept = len(k.wake) > 0 || len(k.feeds) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(k.links)), func(l Link) bool { return l.Sends })
	return !k.isKept
}

func (k *keeper) pass(ctx context.Context) error {
	var holds map[string]int64
	var stale []string
	save := saveDestinations{}
	err := k.set.o.DB.View(func(tx *storage.ReadTx) (err error) {
		k.mu.Lock()
		defer k.mu.Unlock()
		if err := k.load(); err != nil {
			return err
		}
		k.sweep()
		if holds, err = k.measure(tx); err != nil {
			return err
		}
		k.publish(save)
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
	return k.hold(ctx, holds, stale)
}

// sweepLocked removes the peers of deleted links, and all but the most recent peer of a link that
// is not a hub. The caller must hold k.mu.
func (k *keeper) sweep() {
	last := map[string]*peer{}
	for _, p := range k.peers {
		if before := last[p.Link]; before == nil || p.Seen.After(before.Seen) || p.Seen.Equal(before.Seen) && p.Key > before.Key {
			last[p.Link] = p
		}
	}
	for _, p := range k.peers {
		if l, ok := k.links[p.Link]; p.sessions == 0 && p.Link != "" && (!ok || !l.Many && last[p.Link] != p) {
			k.remove(p)
		}
	}
}

// measureLocked counts the tombstones retained for each destination. It returns, by link name, the
// etag after which tombstones must be retained. The caller must hold k.mu.
func (k *keeper) measure(tx *storage.ReadTx) (holds map[string]int64, err error) {
	store, most := k.set.o.DB.Store(), k.set.o.HeldTombstonesMax
	forgotten, err := store.Store.Forgotten(tx)
	if err != nil {
		return nil, err
	}
	holds, met := map[string]int64{}, map[string]bool{}
	for _, p := range k.peers {
		if len(p.Streams) == 0 || !k.links[p.Link].Sends {
			p.held, p.isOverdue = 0, false
			continue
		}
		at := p.position(k.set.o.DB.ID())
		if p.isOverdue && forgotten > p.harmless && !p.MissedDeletes {
			p.MissedDeletes, p.isChanged = true, true
		}
		if p.held, err = store.CountTraces(tx, at); err != nil {
			return nil, err
		}
		if !p.isOverdue && p.held > most {
			k.set.o.Logger.Warn("external destination is too far behind: no longer retaining tombstones for it", "db", k.set.o.DB.Name(), "destination", p.Database, "tombstones", p.held)
		}
		p.isOverdue, p.harmless, met[p.Link] = p.held > most, max(at, forgotten), true
		if before, ok := holds[p.Link]; !p.isOverdue && (!ok || at < before) {
			holds[p.Link] = at
		}
	}
	for _, l := range k.links {
		// a destination that has never connected may have been seeded from a backup
		if l.Sends && !l.Many && !met[l.Name] {
			held, err := store.CountTraces(tx, 0)
			if err != nil {
				return nil, err
			}
			if held <= most {
				holds[l.Name] = 0
			}
		}
	}
	return holds, nil
}

// publishLocked makes changed records available to the other replicas, and adds unstored records to
// save. The caller must hold k.mu.
func (k *keeper) publish(save saveDestinations) {
	before := k.published
	for _, key := range k.removed {
		save[key] = nil
	}
	for _, key := range slices.Sorted(maps.Keys(k.peers)) {
		p := k.peers[key]
		if p.isChanged && len(p.Streams) > 0 {
			k.published++
			p.record, _ = json.Marshal(&p.destination) // cannot fail for these field types
			p.number, p.isChanged, p.isStored = k.published, false, false
		}
		if p.record != nil && !p.isStored {
			save[key] = p.record
		}
	}
	if k.published > before && k.news != nil {
		close(k.news)
		k.news = nil
	}
}

func (k *keeper) store(ctx context.Context, save saveDestinations) error {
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
func (k *keeper) hold(ctx context.Context, holds map[string]int64, stale []string) (err error) {
	db := k.set.o.DB
	for _, link := range stale {
		if feed := k.feeds[link]; feed != nil {
			feed.Close()
			delete(k.feeds, link)
		}
		err = errors.Join(err, db.Unfollow(ctx, externalPrefix+link))
	}
	for _, link := range slices.Sorted(maps.Keys(holds)) {
		if k.feeds[link] == nil {
			feed, failed := db.Follow(ctx, externalPrefix+link)
			if err = errors.Join(err, failed); failed != nil {
				continue
			}
			k.feeds[link] = feed
		}
		if feed := k.feeds[link]; holds[link] > feed.Position() {
			err = errors.Join(err, feed.Take(ctx, holds[link]))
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
