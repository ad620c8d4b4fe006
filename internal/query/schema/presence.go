package schema

import (
	"context"
	"math"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Presence knows of the fields that queries have named whether any document has them. It belongs to one open database, and may be used by any number of goroutines.
type Presence struct {
	store *docstore.Store
	view  func(func(*storage.ReadTx) error) error

	mu       sync.RWMutex
	proofs   map[place]*proof
	verdicts map[uint64]verdict // see hints.go
}

// NewPresence returns one that knows nothing yet. view runs its argument on the newest snapshot of store.
func NewPresence(store *docstore.Store, view func(func(*storage.ReadTx) error) error) *Presence {
	return &Presence{store: store, view: view, proofs: map[place]*proof{}, verdicts: map[uint64]verdict{}}
}

// Source is the documents that are asked about.
type Source struct {
	Collection string          // in any case; empty for all documents
	Past       *storage.ReadTx // an older snapshot; nil for the newest
}

// place is a field of a collection, as queries spell both.
type place struct{ collection, path string }

// proof is what is known of a place.
type proof struct {
	turn chan struct{} // capacity 1: held while the rest is used
	scan
	pausedAt   int64 // the period in which a scan for a hint last ran into its limit
	suggestion suggestion
}

// scan is the search for a document with a field. A write gives its document a new etag, so what holds for the etags up to clear holds in all later snapshots.
type scan struct {
	clear   int64 // no document up to this etag has the field
	witness int64 // the etag of one that had it; 0: none is known
	probed  bool  // a sample was tried
	proven  state // the last one in which no document had it
	read    int64 // documents, ever
}

// state tells sets of documents of a collection apart: a write raises newest, and a delete alone lowers the count.
type state struct{ documents, newest int64 }

// finding is what a scan ends with.
type finding uint8

const (
	unknown finding = iota // the scan ran into its limit
	present
	absent
)

// IsEmpty reports whether there are no documents.
func (p *Presence) IsEmpty(from Source) (empty bool, err error) {
	err = p.in(from, func(c Collection) error {
		documents, _, err := c.state()
		empty = documents == 0
		return err
	})
	return empty, err
}

// IsAbsent reports whether no document has anything at path, as jsondoc.Value.Has tells it. The first call for an absent field reads the whole collection; if ctx
// ends it, the next one goes on from there.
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

// with runs fn on what is known of a field. The snapshot is opened after the turn is taken, so it is never older than the proof; an older one gets what holds for it.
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
		p.proofs[place{strings.Clone(at.collection), strings.Clone(at.path)}] = pr // they are parts of a query's text, which may be long
	}
	return pr
}

// makeRoom forgets any entry of a map that is full.
func makeRoom[K comparable, V any](m map[K]V, most int) {
	if len(m) < most {
		return
	}
	for k := range m {
		delete(m, k)
		return
	}
}

// look goes on with the search. It scans most documents at most.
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

// probe looks where a field that exists is likely to be: in the document that had it last time, in the newest one, and once in a sample.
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

func (s *scan) meets(doc docstore.Document, path string) bool {
	s.read++
	if !doc.Data.Root().Has(path) {
		return false
	}
	s.witness = doc.Etag
	return true
}
