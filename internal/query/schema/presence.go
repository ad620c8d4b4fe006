package schema

import (
	"context"
	"math"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Presence tracks, for each field that queries have referred to, whether any document has it. It
// belongs to one open database and is safe for concurrent use.
type Presence struct {
	store *docstore.Store
	view  func(func(*storage.ReadTx) error) error

	mu       sync.RWMutex
	proofs   map[place]*proof
	verdicts map[uint64]verdict // by QueryFields.NamesHash; see hints.go
}

// NewPresence returns an empty Presence. view must run its argument on the latest snapshot of
// store.
func NewPresence(store *docstore.Store, view func(func(*storage.ReadTx) error) error) *Presence {
	return &Presence{store: store, view: view, proofs: map[place]*proof{}, verdicts: map[uint64]verdict{}}
}

// Source identifies the documents to examine.
type Source struct {
	Collection string          // case-insensitive; empty for all documents
	Past       *storage.ReadTx // an older snapshot, or nil for the latest
}

// fieldKey identifies a field of a collection, with both spelled as in the query.
type place struct{ collection, path string }

// fieldState is what is known about one field.
type proof struct {
	turn chan struct{} // a lock, as a channel of capacity 1, that guards the fields below
	scan
	pausedAt   int64 // the last period in which a scan for a hint reached its limit
	suggestion suggestion
}

// scan is a resumable search for a document that has a field. Every write gives its document a new,
// higher etag, so once no document up to absentUpTo has the field, that remains true in all later
// snapshots.
type scan struct {
	clear   int64 // no document up to this etag has the field
	witness int64 // etag of a document that had the field; 0 if none is known
	probed  bool  // a sample has been tried
	proven  state // the last state in which no document had the field
	read    int64 // total number of documents examined
}

// collectionState identifies a version of a collection. A put raises lastEtag, and deletes without
// a put lower the count.
type state struct{ documents, newest int64 }

// scanResult is the result of a scan.
type finding uint8

const (
	unknown finding = iota // the scan reached its limit
	present
	absent
)

// IsEmpty reports whether source has no documents.
func (p *Presence) IsEmpty(from Source) (empty bool, err error) {
	err = p.in(from, func(c Collection) error {
		documents, _, err := c.state()
		empty = documents == 0
		return err
	})
	return empty, err
}

// IsAbsent reports whether no document has a value at path, as defined by jsondoc.Value.Has. The
// first call for an absent field reads the whole collection. If ctx interrupts the scan, the next
// call resumes it.
func (p *Presence) IsAbsent(ctx context.Context, from Source, path string) (is bool, err error) {
	err = p.with(ctx, from, path, func(c Collection, pr *proof) error {
		found, err := pr.look(ctx, c, path, math.MaxInt64)
		is = found == absent
		return err
	})
	return is, err
}

func (p *Presence) in(from Source, fn func(Collection) error) error {
	if from.Past != nil {
		return Collection{Tx: from.Past, Store: p.store, Name: from.Collection}.apart(fn)
	}
	return p.view(func(tx *storage.ReadTx) error { return fn(Collection{Tx: tx, Store: p.store, Name: from.Collection}) })
}

// withField locks the state of a field and runs fn on it.
//
// The latest snapshot is opened after the lock is taken, so it is never older than the state. If
// source.Snapshot has a different version of the collection, fn gets a temporary copy of only those
// parts of the state that are also valid for older snapshots.
func (p *Presence) with(ctx context.Context, from Source, path string, fn func(Collection, *proof) error) error {
	pr := p.proofOf(place{from.Collection, path})
	select {
	case pr.turn <- struct{}{}:
		defer func() { <-pr.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if from.Past == nil {
		return p.in(from, func(c Collection) error { return fn(c, pr) })
	}
	return p.view(func(tx *storage.ReadTx) error {
		now, then := Collection{Tx: tx, Store: p.store, Name: from.Collection}, Collection{Tx: from.Past, Store: p.store, Name: from.Collection}
		a, err := now.stateNow()
		if err != nil {
			return err
		}
		b, err := then.stateNow()
		switch {
		case err != nil:
			return err
		case a == b:
			return fn(now, pr)
		}
		older := &proof{scan: scan{witness: pr.witness, proven: pr.proven}, suggestion: pr.suggestion}
		return then.apart(func(c Collection) error { return fn(c, older) })
	})
}

func (c Collection) stateNow() (s state, err error) {
	s.documents, s.newest, err = c.state()
	return s, err
}

func (p *Presence) proofOf(at place) *proof {
	p.mu.RLock()
	pr := p.proofs[at]
	p.mu.RUnlock()
	if pr != nil {
		return pr
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if pr = p.proofs[at]; pr == nil {
		makeRoom(p.proofs, proofsMax)
		pr = &proof{turn: make(chan struct{}, 1)}
		// Clone the strings, or they would keep a possibly long query text alive.
		p.proofs[place{strings.Clone(at.collection), strings.Clone(at.path)}] = pr
	}
	return pr
}

// evictIfFull deletes an arbitrary entry if m has limit entries or more.
func makeRoom[K comparable, V any](m map[K]V, most int) {
	if len(m) < most {
		return
	}
	for k := range m {
		delete(m, k)
		return
	}
}

// resume continues the search, scanning at most limit documents.
func (s *scan) look(ctx context.Context, c Collection, path string, most int64) (finding, error) {
	now, err := c.stateNow()
	if err != nil {
		return unknown, err
	}
	if now == s.proven || now.newest <= s.clear {
		s.proven = now
		return absent, nil
	}
	if found, err := s.probe(c, now, path); found || err != nil {
		return present, err
	}
	for doc, err := range c.after(s.clear) {
		if err == nil && s.read%256 == 0 {
			err = ctx.Err()
		}
		if most--; err != nil || most < 0 {
			return unknown, err
		}
		if s.meets(doc, path) {
			return present, nil
		}
		s.clear = doc.Etag
	}
	s.proven = now
	return absent, nil
}

// probe checks the documents most likely to have the field: the one that had it last time, the
// newest one, and, only once, a sample.
func (s *scan) probe(c Collection, now state, path string) (found bool, err error) {
	for _, etag := range [...]int64{s.witness, now.newest} {
		if etag == 0 {
			continue
		}
		doc, err := first(c.after(etag - 1))
		if err != nil || doc.Etag != 0 && s.meets(doc, path) {
			return err == nil, err
		}
	}
	s.witness = 0
	if s.probed || now.documents <= hintScanMax {
		return false, nil
	}
	for doc, err := range c.sample(now.documents, probeSize) {
		if err != nil || s.meets(doc, path) {
			return err == nil, err
		}
	}
	s.probed = true
	return false, nil
}

// check reports whether doc has the field, and if so remembers its etag.
func (s *scan) meets(doc docstore.Document, path string) bool {
	s.read++
	if !doc.Data.Root().Has(path) {
		return false
	}
	s.witness = doc.Etag
	return true
}
