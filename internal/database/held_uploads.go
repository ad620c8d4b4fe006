package database

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// In a strict database, a large upload travels beside the log. A majority of the replicas holds it durably
// before a write set refers to it, so that write set can be applied after the loss of any minority. See ADR 0179.

// A ReferencingSequencer is a Sequencer whose write sets can refer to contents.
type ReferencingSequencer interface {
	Sequencer
	// EnableReferences makes AllowsReferences report true, if that needs no operator.
	EnableReferences(ctx context.Context) error
	// AllowsReferences reports whether all nodes can read such write sets. It must not block.
	AllowsReferences() bool
	// Sync returns once the replica has applied every write set that the log accepted before the call.
	Sync(ctx context.Context) error
}

func (db *DB) referencingSequencer() (s ReferencingSequencer, ok bool) {
	if stored := db.sequencer.Load(); stored != nil {
		s, ok = (*stored).(ReferencingSequencer)
	}
	return s, ok
}

// heldUploads tracks the uploads of this replica that others were asked to hold.
type heldUploads struct {
	mu       sync.Mutex
	byNumber map[blob.Number]heldUpload
}

type heldUpload struct {
	key        string
	validUntil time.Time // zero unless a majority holds the upload
	isUsed     bool      // a write set may refer to it
}

func (h *heldUploads) put(n blob.Number, upload heldUpload) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byNumber == nil {
		h.byNumber = map[blob.Number]heldUpload{}
	}
	h.byNumber[n] = upload
}

// use returns the key under which a majority holds upload n, or "".
func (h *heldUploads) use(n blob.Number) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	upload := h.byNumber[n]
	if time.Now().After(upload.validUntil) {
		return ""
	}
	upload.isUsed = true
	h.byNumber[n] = upload
	return upload.key
}

// remove forgets the given uploads, and returns the keys of those that no write set refers to.
func (h *heldUploads) remove(numbers []blob.Number) (unused []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range numbers {
		if upload, ok := h.byNumber[n]; ok && !upload.isUsed {
			unused = append(unused, upload.key)
		}
		delete(h.byNumber, n)
	}
	return unused
}

// holdOnMajority is Stage for a strict database. Without a majority, the write set includes the content.
func (u *Uploads) holdOnMajority(ctx context.Context, replicas Replicas, c *bundle.Content) error {
	s, ok := u.db.referencingSequencer()
	if !ok {
		return nil
	}
	if err := s.EnableReferences(ctx); err != nil || !s.AllowsReferences() {
		return err
	}
	// The key is sent in the clear, so it must not reveal the content of an encrypted database.
	sum := sha256.Sum256(fmt.Append(nil, u.db.ID(), c.Number, c.Hash, time.Now().UnixNano()))
	upload := heldUpload{key: hex.EncodeToString(sum[:16])}
	u.held = append(u.held, c.Number)
	u.db.held.put(c.Number, upload)
	if err := u.Hold(ctx, c, upload.key); err != nil {
		return err
	}
	hasMajority, err := replicas.Stage(ctx, c.Hash, upload.key)
	if hasMajority {
		upload.validUntil = time.Now().Add(holdLifetime / 2)
		u.db.held.put(c.Number, upload)
	} else if err == nil && c.Length >= writeSetBytesMax {
		err = fault.Errorf(fault.Unavailable, "an attachment of %d MiB or more needs a majority of the replicas "+
			"of strict database %q: nothing was written", writeSetBytesMax>>20, u.db.name)
	}
	return err
}

// Hold keeps an uploaded content after Close and after a restart, until a write set that refers to key has
// attached it, DB.ReleaseUpload is called, or holdLifetime has passed.
func (u *Uploads) Hold(ctx context.Context, c *bundle.Content, key string) error {
	if err := u.Flush(ctx, []*bundle.Content{c}); err != nil {
		return err
	}
	return u.db.Do(u.db.withoutTracker(ctx), &changeHold{number: c.Number, key: key})
}

// ReleaseUpload discards the upload that is held under key, if there is one.
func (db *DB) ReleaseUpload(ctx context.Context, key string) error {
	defer db.cleaner.wake()
	return db.Do(ctx, &changeHold{key: key})
}

// releaseUnused releases, on all replicas, the held uploads that no write set needs. After a failure they
// expire instead.
func (u *Uploads) releaseUnused() {
	if len(u.held) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), releaseUploadsTimeout)
	defer cancel()
	for _, key := range u.db.held.remove(u.held) {
		_ = u.db.ReleaseUpload(ctx, key)
		(*u.db.replicas.Load()).ReleaseUpload(ctx, key)
	}
	u.held = nil
}

// changeHold holds the upload with the given number under key, or releases that key if the number is 0.
type changeHold struct {
	number blob.Number
	key    string
}

func (c *changeHold) Run(tx *storage.WriteTx, store *bundle.Store) error {
	if c.number == 0 {
		return store.Blobs().AbandonHeld(tx, c.key)
	}
	return store.Blobs().Hold(tx, c.number, c.key)
}

func (*changeHold) SizeBytes() int { return 0 }
func (*changeHold) Traits() Traits { return Local | Housekeeping | FreesSpace }

// expireHolds releases those of the held uploads that have existed for holdLifetime, and schedules a pass
// for the others. Only the cleaner's goroutine calls it.
func (c *cleaner) expireHolds(keys []string) error {
	previous := c.heldSince
	c.heldSince = nil
	if len(keys) == 0 {
		return nil
	}
	if c.holdTimer == nil {
		c.holdTimer = time.AfterFunc(holdCheckInterval, c.wake)
	}
	c.holdTimer.Reset(holdCheckInterval)
	c.heldSince = map[string]time.Time{}
	var expired []string
	for _, key := range keys {
		since, ok := previous[key]
		if !ok {
			since = time.Now()
		}
		if c.heldSince[key] = since; time.Since(since) >= holdLifetime {
			expired = append(expired, key)
		}
	}
	if s, ok := c.db.referencingSequencer(); ok && len(expired) > 0 {
		ctx, cancel := s.NewContext()
		defer cancel()
		if s.Sync(ctx) != nil { // A write set that this replica has yet to apply may need them.
			expired = nil
		}
	}
	for _, key := range expired {
		if err := c.db.ReleaseUpload(context.Background(), key); err != nil {
			return err
		}
	}
	return nil
}
