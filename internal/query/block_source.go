package query

import (
	"errors"
	"iter"
	"runtime"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// blockSource hands out the candidates of a result in numbered blocks: ranges of etags or groups, or lists of hits.
type blockSource struct {
	size int

	mu        sync.Mutex // guards the fields below; held while the next block is located
	count     uint32
	isDone    bool
	afterEtag int64
	nextHits  func() ([]inverted.Hit, error, bool) // nil without an index
	close     func()
}

func (r *Result) newBlockSource() (*blockSource, error) {
	s := &blockSource{size: r.db.Workers.blockDocuments, close: func() {}}
	if r.plan.lookup == nil {
		return s, nil
	}
	matches, err := r.search()
	if err != nil {
		return nil, err
	}
	s.nextHits, s.close = iter.Pull2(func(yield func([]inverted.Hit, error) bool) {
		block := make([]inverted.Hit, 0, s.size)
		for hit, err := range matches.Hits() {
			if err != nil {
				yield(nil, r.wrapIndexError(err))
				return
			}
			if block = append(block, hit); len(block) == s.size {
				if !yield(block, nil) {
					return
				}
				block = make([]inverted.Hit, 0, s.size)
			}
		}
		yield(block, nil)
	})
	return s, nil
}

// block is a part of the candidates.
type block struct {
	afterEtag int64
	hits      []inverted.Hit
}

// take assigns the next block to a worker. It returns false at the end, and with an error.
func (s *blockSource) take(w *Result) (b block, ok bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.block = s.count
	s.count++
	if s.nextHits != nil {
		b.hits, err, ok = s.nextHits()
		return b, ok && err == nil, err
	}
	if w.groups != nil {
		return b, int(w.block)*s.size < w.groups.Len(), nil
	}
	if s.isDone {
		return b, false, nil
	}
	b.afterEtag = s.afterEtag
	s.afterEtag, ok, err = w.store.NthEtag(w.tx, w.plan.collection, b.afterEtag, s.size)
	s.isDone = !ok
	return b, err == nil, err
}

// drain passes blocks to the pipeline of a worker until there are no more.
func (s *blockSource) drain(j *joiner) error {
	w := j.r
	pins := w.scanPins()
	var row Row
	expand := func() error {
		if w.plan.isScan && !w.db.Archived.Includes(row.Document.Flags) {
			return nil
		}
		return j.expand(&row)
	}
	for w.ctx.Err() == nil && (w.missingRows == nil || w.missingRows.Load() > 0) {
		b, ok, err := s.take(w)
		switch {
		case !ok:
			return err
		case s.nextHits != nil:
			err = w.visitHits(b.hits, pins, &row, expand)
		case w.groups != nil:
			err = forEachRow(w.groupRows(int(w.block)*s.size, s.size), j.expand)
		default:
			part := docstore.Block{Collection: w.plan.collection, AfterEtag: b.afterEtag, Documents: s.size, Pins: pins}
			err = w.store.VisitBlock(w.tx, part, &row.Document, expand)
		}
		if err != nil && !errors.Is(err, errStopScan) {
			return err
		}
		w.sharedSteps.Add(w.spareSteps)
		w.spareSteps = 0
		runtime.Gosched() // Scans can occupy all cores, and small requests must not wait for their time slices.
	}
	return w.ctx.Err()
}

// visitHits calls fn with the document of each hit in row. The rows have no access to the index, whose
// reader belongs to one goroutine.
func (r *Result) visitHits(hits []inverted.Hit, pins *storage.ScanPins, row *Row, fn func() error) error {
	lookups := r.store.Lookups(r.tx)
	defer lookups.Release()
	var ids [docstore.LookupsMax]string
	batchSize := len(ids)
	if pins != nil { // A batch might pin too many pages.
		batchSize = 1
	}
	for batch := range slices.Chunk(hits, batchSize) {
		pins.ReleaseIfFull()
		for i := range batch {
			ids[i] = batch[i].ID
		}
		lookups.Find(ids[:len(batch)])
		for i := range batch {
			doc, ok, err := lookups.Get(i)
			if ok {
				*row = Row{Document: doc, FoundByIndex: true, HasScore: true, Score: batch[i].Score, indexRow: batch[i].Row}
				err = fn()
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
