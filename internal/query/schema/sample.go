package schema

import (
	"iter"
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Collection is the documents of one collection in one snapshot.
type Collection struct {
	Tx    *storage.ReadTx
	Store *docstore.Store
	Name  string // in any case; empty for all documents
}

// state returns how many documents there are, and the etag of the newest.
func (c Collection) state() (documents, newest int64, err error) {
	if c.Name != "" {
		return c.Store.CollectionState(c.Tx, c.Name)
	}
	stats, err := c.Store.Stats(c.Tx)
	return stats.Documents, stats.LastDocumentEtag, err
}

// after yields the documents that were written after an etag, oldest first. Each is valid until the next one is read.
func (c Collection) after(etag int64) iter.Seq2[docstore.Document, error] {
	return func(yield func(docstore.Document, error) bool) {
		for from, more := etag, true; more; {
			c.release()
			docs := c.Store.Since(c.Tx, from, 0)
			if c.Name != "" {
				docs = c.Store.InCollection(c.Tx, c.Name, from)
			}
			more = false
			for doc, err := range docs {
				if !yield(doc, err) || err != nil {
					return
				}
				if from, more = doc.Etag, c.Tx.HeldBytes() >= heldBytesMax; more {
					break
				}
			}
		}
	}
}

// release gives back the pages that were read, if they are many: those of an encrypted database take memory, of which a transaction gets only so much. So nobody
// else may be using Tx: see apart.
func (c Collection) release() {
	if c.Tx.HeldBytes() >= heldBytesMax {
		c.Tx.Forget()
	}
}

// apart runs fn on the same snapshot in a transaction of its own.
func (c Collection) apart(fn func(Collection) error) error {
	c.Tx = c.Tx.Again()
	defer c.Tx.Close()
	return fn(c)
}

// first returns the first of docs; its etag is 0 if there is none.
func first(docs iter.Seq2[docstore.Document, error]) (docstore.Document, error) {
	for doc, err := range docs {
		return doc, err
	}
	return docstore.Document{}, nil
}

// sample yields size of the total documents, or all if they are no more, each once. The same documents give the same sample.
//
// Documents are found by etag, and etags have gaps: after an import and a year of single changes, nearly all documents lie in a tiny range. So the collection
// is first divided by position, and each part gives its share.
func (c Collection) sample(total, size int64) iter.Seq2[docstore.Document, error] {
	if total <= size {
		return c.after(0)
	}
	return func(yield func(docstore.Document, error) bool) {
		parts := max(1, min(partsMax, size/partSampleMin, 2*passedMax/total))
		chance := rand.New(rand.NewPCG(uint64(total), uint64(size)))
		oldest, err := first(c.after(0))
		from := oldest.Etag - 1
		for i := int64(0); i < parts && err == nil; i++ {
			c.release()
			var last docstore.Document
			if last, err = first(c.Store.NewestPast(c.Tx, c.Name, int(total-total*(i+1)/parts))); err != nil {
				break
			}
			if !c.samplePart(from, last.Etag, size*(i+1)/parts-size*i/parts, chance, yield) {
				return
			}
			from = last.Etag
		}
		if err != nil {
			yield(docstore.Document{}, err)
		}
	}
}

// samplePart yields share documents whose etags are above from, up to last. Steps of equal length would meet only every other one of documents that alternate.
func (c Collection) samplePart(from, last, share int64, chance *rand.Rand, yield func(docstore.Document, error) bool) (more bool) {
	taken := make(map[int64]bool, share)
	take := func(doc docstore.Document, err error) bool {
		if err == nil && taken[doc.Etag] {
			return true
		}
		taken[doc.Etag] = true
		return yield(doc, err) && err == nil
	}
	step := float64(last-from) / float64(share)
	for i := range share {
		at := from + int64(step*(float64(i)+chance.Float64()))
		if i == share-1 { // a field that was added today is in the newest documents only
			at = last - 1
		}
		if !take(first(c.after(min(at, last-1)))) {
			return false
		}
	}
	for doc, err := range c.after(from) { // in place of the steps that fell into one gap
		if err == nil && (int64(len(taken)) >= share || doc.Etag > last) {
			break
		}
		if !take(doc, err) {
			return false
		}
	}
	return true
}
