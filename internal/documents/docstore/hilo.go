package docstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// A range that a client used up in less than hiLoGrowThreshold was too small: such frequent
// requests cost more than unused numbers. A range that lasted longer than hiLoShrinkThreshold was
// larger than necessary.
const (
	hiLoGrowThreshold   = 30 * time.Second
	hiLoShrinkThreshold = 2 * time.Minute
)

// HiLoRequest is a request for a range of numbers, from which a client generates IDs without
// further requests.
type HiLoRequest struct {
	Tag         string    // the ID prefix, such as "users"
	LastSize    int64     // the size of the client's previous range; 0 if it had none
	LastRangeAt time.Time // when the client got that range; zero if it had none
	LastMax     int64     // the highest number that the client has used or seen; the new range starts above it
}

// HiLoRange is a range of numbers reserved for one client.
type HiLoRange struct {
	Low, High int64 // both inclusive
	Size      int64 // the size of this range, to be sent back as LastSize
	// At is when the range was issued, to be sent back as LastRangeAt.
	At time.Time
}

// HiLoAllocator issues ranges of numbers to clients, and records them in a Store's HiLo documents.
type HiLoAllocator struct{ store *Store }

// HiLo returns the store's allocator of HiLo ranges.
func (s *Store) HiLo() HiLoAllocator { return HiLoAllocator{store: s} }

// Next issues the next range for a tag. The highest issued number is stored in the document
// Raven/Hilo/<tag>.
//
// It returns an *InvalidIDError for an empty or invalid tag, a *HiLoError, or one of the errors of
// Put.
func (a HiLoAllocator) Next(tx *storage.WriteTx, r HiLoRequest) (HiLoRange, error) {
	h, err := a.load(tx, r.Tag)
	if err != nil {
		return HiLoRange{}, err
	}
	lowerBound, err := a.lowerBound(tx, h)
	if err != nil {
		return HiLoRange{}, err
	}
	now := ticksToTime(timeToTicks(a.store.now()))
	used, size := max(h.maxIssued, lowerBound, r.LastMax, 0), nextHiLoSize(r, now)
	if used > math.MaxInt64-size {
		return HiLoRange{}, &HiLoError{ID: h.id, Reason: "there are no numbers left"}
	}
	if err := a.putIssuedRange(tx, h, used+1, used+size); err != nil {
		return HiLoRange{}, err
	}
	return HiLoRange{Low: used + 1, High: used + size, Size: size, At: now}, nil
}

// Return takes back the unused end of a client's last range: lastUsed is the highest number used,
// and rangeHigh is the range's High. It changes nothing unless the range is provably the last one
// that this replica issued.
//
// The two numbers do not identify the node that issued the range, and other nodes may have issued
// the same numbers. So a replicated database never takes a range back. In an unreplicated database,
// lastUsed must be inside the recorded range. Each range starts above the highest used number of
// all earlier ranges, so a repeated or late request cannot match a newer range with the same High.
func (a HiLoAllocator) Return(tx *storage.WriteTx, tag string, lastUsed, rangeHigh int64) error {
	h, err := a.load(tx, tag)
	if err != nil || !h.exists {
		return err
	}
	issued, err := loadIssuedRange(tx, h.id)
	if err != nil {
		return err
	}
	if issued.etag != h.etag || issued.high != rangeHigh || lastUsed < issued.low || lastUsed >= rangeHigh {
		return nil
	}
	if replicated, err := a.isReplicated(tx); err != nil || replicated {
		return err
	}
	return a.putIssuedRange(tx, h, lastUsed+1, lastUsed) // records an empty range, so a repeat does nothing
}

// Raise adopts the Max of another group's HiLo document if it is higher than the local one. It
// makes an ordinary local write instead of storing that version: every group writes these
// documents, so their change vectors would otherwise grow to name all groups.
func (a HiLoAllocator) Raise(tx *storage.WriteTx, id string, data jsondoc.Doc) error {
	h, err := a.load(tx, id[len(version.HiLoPrefix):])
	if highest := version.HiLoMaxIssued(id, data); err == nil && highest > h.maxIssued {
		return a.put(tx, h, highest)
	}
	if _, invalid := errors.AsType[*HiLoError](err); invalid {
		return nil // an invalid HiLo document issues no numbers until it is repaired
	}
	return err
}

// lowerBound returns the number that the next range must start above, whatever the HiLo document
// says. A write from another replica can lower its Max, but this replica must not repeat its own
// numbers. Deleting the document restarts the numbering, so the bound is then 0.
func (a HiLoAllocator) lowerBound(tx storage.Tx, h hiLoDocument) (int64, error) {
	replicated, err := a.isReplicated(tx)
	if err != nil || !replicated || !h.exists {
		return 0, err
	}
	issued, err := loadIssuedRange(tx, h.id)
	return issued.high, err
}

// isReplicated reports whether other nodes accept writes for this database, or have done so.
func (a HiLoAllocator) isReplicated(tx storage.Tx) (bool, error) {
	if a.store.Config().HasPeers() {
		return true, nil
	}
	known, err := loadVector(tx, knownKey)
	return slices.ContainsFunc(known, func(e changevector.Entry) bool { return e.Tag != a.store.tag }), err
}

// issuedRange records the last range that this replica issued for a tag. It is not replicated.
type issuedRange struct {
	low, high int64 // both inclusive
	etag      int64 // the etag of the write that stored high in the HiLo document
}

// issuedRangeBytes is the size of a stored issuedRange: its three fields, big-endian.
const issuedRangeBytes = 3 * 8

// issuedRangeKey returns the key of the issuedRange for the HiLo document with that ID.
func issuedRangeKey(id string) []byte { return append([]byte("hilo\x00"), FoldCase(id)...) }

// loadIssuedRange returns this replica's last range for the given HiLo document, or the zero range
// if none.
func loadIssuedRange(tx storage.Tx, id string) (issuedRange, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return issuedRange{}, nil
	}
	key := issuedRangeKey(id)
	value, ok, err := tree.Get(key)
	if err != nil || !ok {
		return issuedRange{}, err
	}
	if len(value) != issuedRangeBytes {
		reason := fmt.Sprintf("it has %d bytes", len(value))
		return issuedRange{}, &CorruptDocumentError{Where: storeTree, Key: string(key), Reason: reason}
	}
	return issuedRange{
		low:  int64(binary.BigEndian.Uint64(value)),
		high: int64(binary.BigEndian.Uint64(value[8:])),
		etag: int64(binary.BigEndian.Uint64(value[16:])),
	}, nil
}

// putIssuedRange stores high in the HiLo document, and records the range as this replica's last
// one.
func (a HiLoAllocator) putIssuedRange(tx *storage.WriteTx, h hiLoDocument, low, high int64) error {
	if err := a.put(tx, h, high); err != nil {
		return err
	}
	d, _, err := a.store.Get(tx, h.id)
	if err != nil {
		return err
	}
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	value := make([]byte, 0, issuedRangeBytes)
	for _, n := range [...]int64{low, high, d.Etag} {
		value = binary.BigEndian.AppendUint64(value, uint64(n))
	}
	return tree.Put(issuedRangeKey(h.id), value)
}

// nextHiLoSize returns the size of the next range. Within the limits, it doubles the size for a
// client that used up its range quickly, and halves it for a slow one.
func nextHiLoSize(r HiLoRequest, now time.Time) int64 {
	size := min(max(r.LastSize, hiLoSizeMin), hiLoSizeMax)
	if r.LastSize <= 0 {
		return size
	}
	switch lasted := now.Sub(r.LastRangeAt); {
	case lasted < hiLoGrowThreshold:
		return min(2*size, hiLoSizeMax)
	case lasted > hiLoShrinkThreshold:
		return max(size/2, hiLoSizeMin)
	}
	return size
}

// hiLoDocument is the HiLo document of one tag.
type hiLoDocument struct {
	id        string
	exists    bool
	maxIssued int64
	etag      int64
	data      jsondoc.Doc // points into a page
}

// load reads the HiLo document of tag. If the document does not exist, maxIssued is 0.
func (a HiLoAllocator) load(tx storage.Tx, tag string) (hiLoDocument, error) {
	h := hiLoDocument{id: version.HiLoPrefix + tag}
	if tag == "" {
		return h, &InvalidIDError{ID: h.id, Reason: "the tag is empty"}
	}
	d, ok, err := a.store.Get(tx, h.id)
	if err != nil || !ok {
		return h, err
	}
	h.exists, h.etag, h.data = true, d.Etag, d.Data
	value, _ := d.Data.Root().Field(version.HiLoMaxProperty)
	if h.maxIssued, ok = value.Int64(); !ok {
		return h, &HiLoError{ID: h.id, Reason: "its property Max must be an integer; without it, IDs could be issued twice"}
	}
	return h, nil
}

// put records that all numbers up to highest have been issued.
func (a HiLoAllocator) put(tx *storage.WriteTx, h hiLoDocument, highest int64) error {
	text := strconv.AppendInt(nil, highest, 10)
	var data jsondoc.Doc
	var err error
	if h.exists {
		data, err = jsondoc.Set(h.data, []string{version.HiLoMaxProperty}, text)
	} else {
		data, err = jsondoc.Parse([]byte(`{"Max":` + string(text) + `,"@metadata":{"@collection":"` + docpolicy.HiLoCollection + `"}}`))
	}
	if err == nil {
		_, err = a.store.Put(tx, Put{ID: h.id, Data: data, Separator: NoSeparator})
	}
	return err
}
