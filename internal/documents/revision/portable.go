package revision

import (
	"bytes"
	"math"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// PortableOrder describes the histories of a database for a dump, which another database imports under
// its own change vectors and Raft indexes. Only times remain to order and to recognize the revisions,
// and the stored times can fail at both:
//
//   - A cluster-wide transaction can win against a later write. Its key is then raised above that
//     write, with those that follow it.
//   - An import keeps the time of a version, so a history can have the same version several times. Such
//     revisions are marked as repeated, except for a newest one that is the document's version.
type PortableOrder struct {
	store *Store
	// Few revisions are in these maps, whose keys are etags.
	raised   map[int64]Key
	repeated map[int64]bool

	next    []byte // the entry at which Scan continues
	history scannedHistory
}

// scannedHistory is the part of a history that Scan has read.
type scannedHistory struct {
	prefix   []byte
	previous Key // the portable key of the last entry
	// etags holds the first revision with each time.
	etags map[int64]int64
	// currentEtag is the last entry if that may be the document's version, whose time is
	// currentTicks. It is 0 otherwise.
	currentEtag, currentTicks int64
}

// NewPortableOrder returns the order of s. The caller must call Scan until it reports false.
func NewPortableOrder(s *Store) *PortableOrder {
	return &PortableOrder{store: s, raised: map[int64]Key{}, repeated: map[int64]bool{}}
}

// Scan reads the next part of the index of the order, and reports whether more remains.
func (p *PortableOrder) Scan(tx storage.Tx) (more bool, err error) {
	tree, ok := tx.Tree(orderTree)
	if !ok {
		return false, nil
	}
	c := tree.Cursor()
	ok = c.Seek(p.next)
	for n := 0; ok && n < scannedEntriesMax; n++ {
		if err := p.add(tx, c.Key()); err != nil {
			return false, err
		}
		ok = c.Next()
	}
	if ok {
		p.next = append(p.next[:0], c.Key()...)
	}
	return ok, c.Err()
}

// add processes the next entry of the index.
func (p *PortableOrder) add(tx storage.Tx, encoded []byte) error {
	h := &p.history
	prefix := encoded[:bytes.IndexByte(encoded, 0)+1]
	e, err := decodeEntry(encoded, prefix)
	if err == nil && !bytes.Equal(prefix, h.prefix) {
		err = p.startHistory(tx, prefix)
	}
	if err != nil {
		return err
	}
	e.key.ClusterTx = 0
	h.previous = e.key.After(h.previous)
	if h.previous != e.key {
		p.raised[e.etag] = h.previous
	}

	ticks := e.key.Ticks
	if e.key.Rank != ticks { // Only such a key can differ from the time of its revision.
		row, err := p.store.indexedRow(tx, prefix, e.etag)
		if err != nil {
			return err
		}
		ticks = docrow.Ticks(&row)
	}
	return p.addTime(tx, e.etag, ticks)
}

func (p *PortableOrder) startHistory(tx storage.Tx, prefix []byte) error {
	p.history = scannedHistory{prefix: bytes.Clone(prefix), etags: map[int64]int64{}, currentTicks: math.MinInt64}
	head, found, err := p.store.documents.HeadRow(tx, lowerID(prefix))
	if found && head.Kind() == docrow.DocumentKind {
		p.history.currentTicks = docrow.Ticks(&head)
	}
	return err
}

// addTime marks the revisions that the next one of the history shows to be repeated.
func (p *PortableOrder) addTime(tx storage.Tx, etag, ticks int64) (err error) {
	h := &p.history
	if h.currentEtag != 0 {
		p.repeated[h.currentEtag] = true
		h.currentEtag = 0
	}
	isCurrent := ticks == h.currentTicks
	first, isSeen := h.etags[ticks]
	if !isSeen {
		h.etags[ticks] = etag
	} else {
		p.repeated[first] = true
	}
	if isSeen && isCurrent {
		isCurrent, err = p.hasCurrentBody(tx, etag)
	}
	if isCurrent {
		h.currentEtag = etag
	} else if isSeen {
		p.repeated[etag] = true
	}
	return err
}

// hasCurrentBody reports whether a revision of the scanned history has the body of the document.
func (p *PortableOrder) hasCurrentBody(tx storage.Tx, etag int64) (bool, error) {
	documents := p.store.documents
	head, found, err := documents.HeadRow(tx, lowerID(p.history.prefix))
	if !found || err != nil || head.Kind() != docrow.DocumentKind {
		return false, err
	}
	current, err := documents.Decode(tx, &head)
	if err != nil {
		return false, err
	}
	row, err := p.store.indexedRow(tx, p.history.prefix, etag)
	if err != nil {
		return false, err
	}
	revision, err := documents.Decode(tx, &row)
	return bytes.Equal(revision.Data, current.Data), err
}

// KeyOf returns the key of a stored revision, or the zero Key if the revision's own time implies it.
func (p *PortableOrder) KeyOf(tx storage.Tx, revision *docrow.Document) (Key, error) {
	if key, isRaised := p.raised[revision.Etag]; isRaised {
		return key, nil
	}
	key, err := p.store.KeyOf(tx, revision)
	key.ClusterTx = 0
	if key == KeyAt(docrow.TimeToTicks(revision.LastModified)) {
		return Key{}, err
	}
	return key, err
}

// MarksOf returns the marks of a stored revision. Without Scan, it is never Repeated.
func (p *PortableOrder) MarksOf(tx storage.Tx, revision *docrow.Document) (Marks, error) {
	row, err := p.store.indexedRow(tx, docrow.KeyPrefix(revision.ID), revision.Etag)
	if err != nil {
		return Marks{}, err
	}
	return Marks{Flags: flagsOf(&row) & (docrow.FirstRevision | docrow.Forced), IsRepeated: p.repeated[revision.Etag]}, nil
}
