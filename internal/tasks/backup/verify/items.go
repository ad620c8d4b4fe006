package verify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/zeebo/xxh3"
)

// item is a piece of data in the running database that a logical backup must contain: a document, a
// revision, a conflicting version, one counter, or the entries of one time series segment. The
// restored copy has different rows and etags, so an item is looked up there by its fields id and
// name.
//
// The field id is the document ID. The fields from and to are the times of the first and last
// entries of a time series segment. The field sum is the hash of the item in the running database.
type item struct {
	rowID
	id       string
	name     string // name of a counter or time series, or change vector of a revision or conflicting version
	from, to timeseries.Instant
	sum      xxh3.Uint128
}

// compareItems compares the database with a restored logical backup that ends at backupEtag. The
// restore has already checked the numbers of documents, revisions and conflicts against the backup,
// so the copy has no extra items of these kinds. Any document of the copy that was not compared has
// therefore been changed or deleted since, and is counted in ChangedSince.
func (d *drill) compareItems(ctx context.Context, backupEtag int64) error {
	kinds := bundle.NewKinds(bundle.Documents, bundle.Revisions, bundle.Conflicts, bundle.Counters, bundle.TimeSeries)
	for after := int64(0); after < backupEtag; {
		var items []item
		var lists [][]byte
		var err error
		after, err = visitChanges(d.DB, after, backupEtag, kinds, func(tx *storage.ReadTx, c *bundle.Change) (err error) {
			lists = appendAttachmentList(lists, c)
			items, err = appendItems(items, d.DB.Store(), tx, c, backupEtag)
			return err
		})
		for i := 0; err == nil && i < len(items); i++ {
			err = d.compareItem(ctx, &items[i], backupEtag)
		}
		if err == nil {
			err = d.verifyAttachments(ctx, lists)
		}
		if err != nil {
			return err
		}
	}
	stats, err := d.restoredDB.Stats()
	d.ChangedSince += stats.Documents.Documents - d.Compared.Documents
	return err
}

// appendItems appends the items in one row of the running database. A row of counters, called a
// counter group, yields one item per counter. appendItems skips the counters and time series of a
// document that is deleted, is in conflict, or was written after backupEtag.
func appendItems(items []item, s *bundle.Store, tx storage.Tx, c *bundle.Change, backupEtag int64) ([]item, error) {
	it := item{rowID: rowID{c.Etag, c.Kind}}
	if c.Kind != bundle.Counters && c.Kind != bundle.TimeSeries {
		doc, err := s.ChangeFeed().DecodeRow(tx, &c.Row)
		it.id, it.name, it.sum = doc.ID, doc.ChangeVector, hashDocument(c.Kind, &doc)
		return append(items, it), err
	}
	key, _, _ := bytes.Cut(c.Row.Field(0), []byte{0}) // both kinds of row begin with the document's ID
	it.id = string(key)
	// The counters and time series that a deleted document left behind are in no backup, and become
	// visible again when the document is recreated. So they can be compared only if the document
	// exists, and has not been written since the backup.
	doc, ok, err := s.Get(tx, it.id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return items, nil
	}
	if err != nil || !ok || doc.Etag > backupEtag {
		return items, err
	}
	var names []string
	if c.Kind == bundle.TimeSeries {
		segment, err := timeseries.Open(c.Row.Field(seriesrow.FieldData))
		if err != nil {
			return nil, err
		}
		_, name, _ := seriesrow.SplitSeriesKey(c.Row.Field(seriesrow.FieldSeriesKey))
		names, it.from, it.to = []string{name}, segment.Start(), segment.End()
	} else if group := new(countrow.Group); group.Decode(c.Row.Field(countrow.FieldCounters), "") {
		for e, rest, ok := countrow.NextEntry(group.Entries); ok; e, rest, ok = countrow.NextEntry(rest) {
			names = append(names, string(e.Name))
		}
	}
	for _, it.name = range names {
		if it.sum, err = it.computeHash(s, tx); err != nil {
			return nil, err
		}
		items = append(items, it)
	}
	return items, nil
}

// compareItem compares an item with its counterpart in the restored copy.
func (d *drill) compareItem(ctx context.Context, it *item, backupEtag int64) error {
	var sum xxh3.Uint128
	err := d.restoredDB.ViewContext(ctx, func(tx *storage.ReadTx) (err error) {
		sum, err = it.computeHash(d.restoredDB.Store(), tx)
		return err
	})
	if err != nil {
		return err
	}
	if sum == it.sum {
		d.countEqual(it.kind)
		return nil
	}
	if it.kind == bundle.TimeSeries {
		if changed, err := d.seriesChanged(it, backupEtag); changed || err != nil {
			return err
		}
	}
	return mismatchf("the database's %s with etag %d is missing from it, or differs", kindNames[it.kind], it.etag)
}

// seriesChanged reports whether a time series has a segment or a deleted range that was written
// after the given etag. That can explain a difference in an unchanged segment: in an incremental
// series, a later segment can have entries at the first or last timestamp of an earlier one.
func (d *drill) seriesChanged(it *item, after int64) (changed bool, err error) {
	upTo, err := lastEtag(d.DB)
	for err == nil && !changed && after < upTo {
		after, err = visitChanges(d.DB, after, upTo, bundle.NewKinds(bundle.TimeSeries, bundle.DeletedRanges), func(_ *storage.ReadTx, c *bundle.Change) error {
			id, name, _ := seriesrow.SplitSeriesKey(c.Row.Field(seriesrow.FieldSeriesKey))
			changed = changed || id == it.id && name == it.name
			return nil
		})
	}
	return changed, err
}

// computeHash returns the hash of the item in the given store, or zero if it is absent. A revision
// has no unique name, so for a revision computeHash looks for one whose hash is it.sum, and returns
// zero if there is none.
func (it *item) computeHash(s *bundle.Store, tx storage.Tx) (sum xxh3.Uint128, err error) {
	switch it.kind {
	case bundle.Counters:
		c, ok, err := s.Counter(tx, it.id, it.name)
		if ok {
			sum = xxh3.HashString128(fmt.Sprint(c.Total))
		}
		return sum, err
	case bundle.TimeSeries:
		return it.hashEntries(s, tx)
	case bundle.Revisions:
		if doc, ok, err := s.Revisions().ByVector(tx, it.name); err != nil || ok && hashDocument(it.kind, &doc) == it.sum {
			return it.sum, err
		}
		for doc, err := range s.Revisions().List(tx, it.id) { // several revisions can have the same change vector
			if err != nil || hashDocument(it.kind, &doc) == it.sum {
				return it.sum, err
			}
		}
	case bundle.Conflicts:
		for v, err := range s.Versions(tx, it.id) {
			if err != nil || v.ChangeVector == it.name {
				return hashDocument(it.kind, &v.Document), err
			}
		}
	default:
		doc, ok, err := s.Get(tx, it.id)
		if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict || !ok && err == nil {
			return sum, nil
		}
		return hashDocument(it.kind, &doc), err
	}
	return sum, nil
}

func (it *item) hashEntries(s *bundle.Store, tx storage.Tx) (sum xxh3.Uint128, err error) {
	view, _, ok, err := s.Series(tx, it.id, it.name)
	if err != nil || !ok {
		return sum, err
	}
	var text []byte
	for e, err := range view.Range(it.from, it.to) {
		if err != nil {
			return sum, err
		}
		text = fmt.Appendf(text, "\n%d %q", e.At, e.Tag)
		for _, v := range e.Values {
			if math.IsNaN(v) {
				v = math.NaN() // an export does not preserve the bit patterns of NaN
			}
			text = fmt.Appendf(text, " %x", math.Float64bits(v))
		}
	}
	if len(text) > 0 {
		sum = xxh3.Hash128(text)
	}
	return sum, nil
}

// hashDocument hashes the parts of a document, revision or conflicting version that a logical
// backup preserves.
func hashDocument(kind bundle.Kind, d *docstore.Document) xxh3.Uint128 {
	h := xxh3.New()
	fmt.Fprintf(h, "%q %s %d ", unicode15.ToLower(d.ID), d.ChangeVector, d.LastModified.UnixNano())
	// Skip the collection of a revision. The revision that lost a conflict is stored under the
	// winner's collection, but a restore stores it under the collection that its own body names.
	if kind != bundle.Revisions {
		fmt.Fprintf(h, "%q ", unicode15.ToLower(d.Collection))
	}
	if len(d.Data) > 0 {
		_, _ = h.Write(d.Data.Text()) // writing to a hash cannot fail
	}
	if kind != bundle.Conflicts { // skip the attachments of a conflicting version, which change without a new etag
		list, _ := attachment.ParseList(d.Extensions.Attachments) // verifyAttachments reports an invalid list
		slices.SortFunc(list, func(a, b attachment.Attachment) int { return strings.Compare(a.Name, b.Name) })
		for _, a := range list {
			fmt.Fprintf(h, "%q %q %d %s", a.Name, a.ContentType, a.Length, a.Hash)
		}
	}
	return h.Sum128()
}
