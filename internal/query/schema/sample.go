package schema

import (
	"iter"
	"math/rand/v2"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Collection refers to the documents of one collection in one snapshot.
type Collection struct {
	Tx    *storage.ReadTx
	Store *docstore.Store
	Name  string // case-insensitive; empty for all documents
}

// stats returns the number of documents and the etag of the newest one.
func (c Collection) stats() (documents, lastEtag int64, err error) {
	if c.Name != "" {
		return c.Store.CollectionState(c.Tx, c.Name)
	}
	stats, err := c.Store.Stats(c.Tx)
	return stats.Documents, stats.LastDocumentEtag, err
}

// documentsAfter yields the documents written after etag, oldest first. Each document is valid only
// until the next one is read, because whenever the transaction holds heldBytesMax of pages, the
// iteration releases them and restarts after the last document.
func (c Collection) documentsAfter(etag int64) iter.Seq2[docstore.Document, error] {
	return func(yield func(docstore.Document, error) bool) {
		for from, restart := etag, true; restart; {
			c.releasePages()
			docs := c.Store.Since(c.Tx, from, 0)
			if c.Name != "" {
				docs = c.Store.InCollection(c.Tx, c.Name, from)
			}
			restart = false
			for doc, err := range docs {
				if !yield(doc, err) || err != nil {
					return
				}
				if from, restart = doc.Etag, c.Tx.PinnedBytes() >= heldBytesMax; restart {
					break
				}
			}
		}
	}
}

// releasePages releases the pages that c.Tx has read, once they reach heldBytesMax. In an encrypted
// database those pages take memory, which is limited for each transaction. Releasing them
// invalidates everything that was read through c.Tx, so that transaction must not be shared with
// other code; see withOwnTx.
func (c Collection) releasePages() {
	if c.Tx.PinnedBytes() >= heldBytesMax {
		c.Tx.ReleasePages()
	}
}

// withOwnTx runs fn in a separate transaction on the same snapshot.
func (c Collection) withOwnTx(fn func(Collection) error) error {
	c.Tx = c.Tx.Clone()
	defer c.Tx.Close()
	return fn(c)
}

// firstDocument returns the first of docs, or a document with etag 0 if there is none.
func firstDocument(docs iter.Seq2[docstore.Document, error]) (docstore.Document, error) {
	for doc, err := range docs {
		return doc, err
	}
	return docstore.Document{}, nil
}

// sample yields the requested number of distinct documents, or all documents if there are not that
// many. The sample is deterministic for a given set of documents.
//
// Documents are looked up by etag, but etags are unevenly distributed: after an import and a year
// of single updates, nearly all documents are in a tiny part of the range. So sample first divides
// the collection into parts with equal numbers of documents, and takes an equal share from each. It
// finds the last document of a part by skipping all newer ones, which are total/2 on average, so
// skippedKeysMax allows 2*skippedKeysMax/total parts.
func (c Collection) sample(total, size int64) iter.Seq2[docstore.Document, error] {
	if total <= size {
		return c.documentsAfter(0)
	}
	return func(yield func(docstore.Document, error) bool) {
		parts := max(1, min(partsMax, size/partSampleMin, 2*skippedKeysMax/total))
		rng := rand.New(rand.NewPCG(uint64(total), uint64(size)))
		oldest, err := firstDocument(c.documentsAfter(0))
		from := oldest.Etag - 1
		for i := int64(0); i < parts && err == nil; i++ {
			c.releasePages()
			var last docstore.Document
			if last, err = firstDocument(c.Store.NewestSkipping(c.Tx, c.Name, int(total-total*(i+1)/parts))); err != nil {
				break
			}
			if !c.samplePart(from, last.Etag, size*(i+1)/parts-size*i/parts, rng, yield) {
				return
			}
			from = last.Etag
		}
		if err != nil {
			yield(docstore.Document{}, err)
		}
	}
}

// samplePart yields count documents with etags in the range (from, last], and reports whether the
// caller should continue. It divides the range into count equal steps, and takes the first document
// after a random etag in each. Without that jitter, the sample could contain only one of two
// alternating kinds of documents.
func (c Collection) samplePart(from, last, count int64, rng *rand.Rand, yield func(docstore.Document, error) bool) (more bool) {
	taken := make(map[int64]bool, count)
	take := func(doc docstore.Document, err error) bool {
		if err == nil && taken[doc.Etag] {
			return true
		}
		taken[doc.Etag] = true
		return yield(doc, err) && err == nil
	}
	step := float64(last-from) / float64(count)
	for i := range count {
		etag := from + int64(step*(float64(i)+rng.Float64()))
		// Always include the last document: a recently added field exists only in the newest ones.
		if i == count-1 {
			etag = last - 1
		}
		if !take(firstDocument(c.documentsAfter(min(etag, last-1)))) {
			return false
		}
	}
	// Several steps find the same document if they fall into a range of etags that has no
	// documents. Fill the sample up with the oldest documents of the part.
	for doc, err := range c.documentsAfter(from) {
		if err == nil && (int64(len(taken)) >= count || doc.Etag > last) {
			break
		}
		if !take(doc, err) {
			return false
		}
	}
	return true
}
