package schema

import (
	"context"
	"math"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Presence tracks, for each field that queries have referred to, whether any document has it. It
// belongs to one open database and is safe for concurrent use.
type Presence struct {
	store *docstore.Store
	view  func(context.Context, func(*storage.ReadTx) error) error

	mu        sync.RWMutex
	fields    map[fieldKey]*fieldState
	profiles  map[string]*profileSlot // by collection, as queries spell it
	hintCache map[uint64]cachedHints  // by QueryFields.NamesHash; see hints.go
}

// NewPresence returns an empty Presence. view must run its argument on the latest snapshot of
// store, and reserve the memory for large documents from the account in its context.
func NewPresence(store *docstore.Store, view func(context.Context, func(*storage.ReadTx) error) error) *Presence {
	return &Presence{
		store: store, view: view,
		fields: map[fieldKey]*fieldState{}, profiles: map[string]*profileSlot{}, hintCache: map[uint64]cachedHints{},
	}
}

// Source identifies the documents to examine.
type Source struct {
	Collection string          // case-insensitive; empty for all documents
	Snapshot   *storage.ReadTx // the snapshot to read, which need not be the latest; nil means the latest
	// IsExhaustive makes Hints read as many documents as it takes to find every unknown field.
	IsExhaustive bool
}

// fieldKey identifies a field of a collection, with both spelled as in the query.
type fieldKey struct{ collection, path string }

// fieldState holds the progress of the search for one field, and the suggestion for its hint.
type fieldState struct {
	sem chan struct{} // a lock, as a channel of capacity 1, that guards the fields below
	scan
	limitReachedInPeriod int64 // the last period (see cachedHints) in which a scan for a hint reached its limit
	suggestion           suggestion
}

// scan is a resumable search for a document that has a field. Every write gives its document a new,
// higher etag, so once no document up to absentUpToEtag has the field, that remains true in all
// later snapshots.
type scan struct {
	absentUpToEtag   int64           // no document up to this etag has the field
	matchEtag        int64           // etag of a document that had the field; 0 if none is known
	probed           bool            // a sample of the collection has been searched, without finding the field
	lastAbsentState  CollectionState // the last collection state in which no document had the field
	lastPresentState CollectionState // the last collection state in which probe found the field
	documentsRead    int64           // total number of documents examined
}

// CollectionState identifies a version of a collection. Every change alters one of the two numbers:
// a put raises LastEtag, and if there are only deletes, the number of documents falls.
type CollectionState struct{ Documents, LastEtag int64 }

// scanResult is the result of a scan.
type scanResult uint8

const (
	unknown scanResult = iota // the scan reached its limit
	present
	absent
)

// IsEmpty reports whether source has no documents.
func (p *Presence) IsEmpty(ctx context.Context, source Source) (empty bool, err error) {
	err = p.withCollection(ctx, source, func(c Collection) error {
		documents, _, err := c.stats()
		empty = documents == 0
		return err
	})
	return empty, err
}

// IsAbsent reports whether no document has a value at path, as fieldpath.Path.Exists defines it.
// The first call for an absent field reads the whole collection. If ctx interrupts the scan, the next
// call resumes it.
func (p *Presence) IsAbsent(ctx context.Context, source Source, path string) (missing bool, err error) {
	err = p.withField(ctx, source, path, func(c Collection, field *fieldState) error {
		result, err := field.resume(ctx, c, path, math.MaxInt64)
		missing = result == absent
		return err
	})
	return missing, err
}

// withCollection runs fn on the collection of source, in a transaction that only fn uses.
func (p *Presence) withCollection(ctx context.Context, source Source, fn func(Collection) error) error {
	if source.Snapshot != nil {
		return Collection{Tx: source.Snapshot, Store: p.store, Name: source.Collection}.withOwnTx(fn)
	}
	return p.view(ctx, func(tx *storage.ReadTx) error { return fn(Collection{Tx: tx, Store: p.store, Name: source.Collection}) })
}

// withField locks the fieldState of path and runs fn on it.
//
// The latest snapshot is opened after the lock is taken, so it is never older than the snapshots
// whose results the fieldState records. If source.Snapshot has a different version of the
// collection than the latest snapshot, fn gets a temporary copy of only the parts of the fieldState
// that also hold for older snapshots. In particular, absentUpToEtag is not valid for them: a
// document that had the field may have been rewritten or deleted since.
func (p *Presence) withField(ctx context.Context, source Source, path string, fn func(Collection, *fieldState) error) error {
	field := p.getOrCreateFieldState(fieldKey{source.Collection, path})
	select {
	case field.sem <- struct{}{}:
		defer func() { <-field.sem }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if source.Snapshot == nil {
		return p.withCollection(ctx, source, func(c Collection) error { return fn(c, field) })
	}
	return p.view(ctx, func(tx *storage.ReadTx) error {
		latest, past := Collection{Tx: tx, Store: p.store, Name: source.Collection}, Collection{Tx: source.Snapshot, Store: p.store, Name: source.Collection}
		latestState, err := latest.currentState()
		if err != nil {
			return err
		}
		pastState, err := past.currentState()
		switch {
		case err != nil:
			return err
		case latestState == pastState:
			return fn(latest, field)
		}
		olderField := &fieldState{matchEtag: field.matchEtag, lastAbsentState: field.lastAbsentState, suggestion: field.suggestion}
		return past.withOwnTx(func(c Collection) error { return fn(c, olderField) })
	})
}

func (c Collection) currentState() (s CollectionState, err error) {
	s.Documents, s.LastEtag, err = c.stats()
	return s, err
}

func (p *Presence) getOrCreateFieldState(key fieldKey) *fieldState {
	p.mu.RLock()
	field := p.fields[key]
	p.mu.RUnlock()
	if field != nil {
		return field
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if field = p.fields[key]; field == nil {
		evictIfFull(p.fields, fieldStatesMax)
		field = &fieldState{sem: make(chan struct{}, 1)}
		// Clone the strings, or they would keep a possibly long query text alive.
		p.fields[fieldKey{strings.Clone(key.collection), strings.Clone(key.path)}] = field
	}
	return field
}

// evictIfFull deletes an arbitrary entry if m has limit entries or more.
func evictIfFull[K comparable, V any](m map[K]V, limit int) {
	if len(m) < limit {
		return
	}
	for k := range m {
		delete(m, k)
		return
	}
}

// resume continues the search, scanning at most limit documents.
func (s *scan) resume(ctx context.Context, c Collection, text string, limit int64) (scanResult, error) {
	current, err := c.currentState()
	if err != nil {
		return unknown, err
	}
	if current == s.lastAbsentState || current.LastEtag <= s.absentUpToEtag {
		s.lastAbsentState = current
		return absent, nil
	}
	if current == s.lastPresentState {
		return present, nil
	}
	path := fieldpath.Parse(text)
	switch found, err := s.probe(c, current, path); {
	case err != nil:
		return unknown, err
	case found:
		s.lastPresentState = current
		return present, nil
	}
	for doc, err := range c.documentsAfter(s.absentUpToEtag) {
		if err == nil && s.documentsRead%256 == 0 {
			err = ctx.Err()
		}
		if limit--; err != nil || limit < 0 {
			return unknown, err
		}
		if s.hasField(doc, path) {
			return present, nil
		}
		s.absentUpToEtag = doc.Etag
	}
	s.lastAbsentState = current
	return absent, nil
}

// probe checks the documents most likely to have the field: the one that had it last time, and the
// newest one. If the collection has more than fieldScanMax documents, it also checks a sample, but
// not again once a sample has lacked the field.
func (s *scan) probe(c Collection, current CollectionState, path fieldpath.Path) (found bool, err error) {
	for _, etag := range [...]int64{s.matchEtag, current.LastEtag} {
		if etag == 0 {
			continue
		}
		doc, err := firstDocument(c.documentsAfter(etag - 1))
		if err != nil || doc.Etag != 0 && s.hasField(doc, path) {
			return err == nil, err
		}
	}
	s.matchEtag = 0
	if s.probed || current.Documents <= fieldScanMax {
		return false, nil
	}
	for doc, err := range c.sample(current.Documents, probeSize) {
		if err != nil || s.hasField(doc, path) {
			return err == nil, err
		}
	}
	s.probed = true
	return false, nil
}

// hasField reports whether doc has the field, and if so remembers its etag.
func (s *scan) hasField(doc docstore.Document, path fieldpath.Path) bool {
	s.documentsRead++
	if !path.Exists(doc.Data.Root()) {
		return false
	}
	s.matchEtag = doc.Etag
	return true
}
