package salvage

import (
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/dump/item"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// extensionWriter writes counters and time series, document by document, to the file that their
// document went to. Its input is the references (rowRef) with which the first pass has recorded the
// locations of these rows.
//
// A document's row lists its counters and time series. That list is authoritative for all counter
// and time series rows that are older than the document's row: a counter that is not listed was
// deleted. A newer row is kept even if it is not listed, because the newest version of the document
// must then have been lost. For a possibly deleted document, only the listed extensions are
// written, whether or not their rows are in use.
type extensionWriter struct {
	*exporter
	finder *rowFinder
	// documentHash is the hash of the ID of the document whose references are being processed.
	documentHash xxh3.Uint128
	last         rowRef // the previous reference of that document
	owner        *owner
	orphans      []rowRef // rows in use whose document was not found
}

// owner is the recovered document whose extensions are being written.
type owner struct {
	item.Owner
	etag          int64
	out           *output
	ref           rowRef
	counters      map[string]extensionState // by lowercase name
	series        map[string]extensionState // by lowercase name
	currentSeries *seriesWriter             // the series whose segments are being read
}

// extensionState holds the recovered state of one counter or time series of a document.
type extensionState struct {
	name   string // in its original casing
	listed bool   // the document's row lists it; if not, it was written after that row
	// found is true if a row of the counter or series was recovered.
	found bool
	// etag is the etag of the counter group from which total was read. A counter group is a row
	// with several of a document's counters.
	etag  int64
	total int64
	// counterLive is false if the counter is deleted in that group.
	counterLive bool
}

func (e *exporter) writeExtensions() error {
	w := &extensionWriter{exporter: e, finder: e.finder}
	if err := e.salvager.refs.documents.forEach(w.add); err != nil {
		return err
	}
	return w.finishDocument()
}

// add processes the next row reference. References must arrive in sorted order, so that a
// document's row precedes its extensions. Counters and segments that arrive while there is no owner
// are remembered as orphans. For a live document, rows in unused space are ignored.
func (e *extensionWriter) add(ref *rowRef) error {
	if ref.object != e.documentHash {
		if err := e.finishDocument(); err != nil {
			return err
		}
		e.documentHash, e.last = ref.object, rowRef{}
	}
	if ref.kind == documentRef {
		return e.beginDocument(ref)
	}
	if ref.kind == deletedRangeRef {
		return e.writeDeletedRange(ref)
	}
	if e.owner == nil {
		if !ref.unused() && len(e.orphans) < orphansMax {
			e.orphans = append(e.orphans, *ref)
		}
		return nil
	}
	if e.owner.out.live && ref.unused() {
		return nil
	}
	samePart := ref.samePart(&e.last)
	e.last = *ref
	if ref.kind != countersRef {
		return e.addSegment(ref, samePart)
	}
	if samePart {
		return nil // an older version of the previous counter group
	}
	return e.addCounterGroup(ref)
}

// writeDeletedRange writes a deleted range, whether or not the document still has time series. If
// the dump is imported into a database that has entries in that range, the import deletes them.
func (e *extensionWriter) writeDeletedRange(ref *rowRef) error {
	if ref.unused() || ref.samePart(&e.last) {
		return nil
	}
	e.last = *ref
	r, err := e.finder.readRow(ref)
	if err != nil || seriesrow.IsExpired(r.Field(seriesrow.FieldTo)) { // An export omits expired ranges too.
		return err
	}
	document, deleted, _ := decodeDeletedRange(r)
	if deleted.Owner = (item.Owner{ID: document}); e.owner != nil {
		deleted.Owner = e.owner.Owner
	}
	return e.documents.add(dump.TimeSeriesDeletedRanges, deleted.Append)
}

// beginDocument makes the document at ref the current owner, if ref is the version that is written
// to the output. For a document, ref.part is the ordinal of its row.
func (e *extensionWriter) beginDocument(ref *rowRef) error {
	disp := e.salvager.dispositions.get(int64(ref.part))
	out := e.selectOutput(disp)
	if out == nil || disp == inConflict || e.owner != nil {
		return nil
	}
	r, err := e.finder.readRow(ref)
	if err != nil {
		return err
	}
	d := docrow.Decode(r)
	lists := d.Extensions
	if e.decodeBody(&d) != "" {
		return nil // the second pass has reported it
	}
	e.owner = &owner{
		ID: d.ID, Collection: d.Collection, etag: d.Etag, out: out, ref: *ref,
		counters: parseNameList(lists.Counters), series: parseNameList(lists.TimeSeries),
	}
	return nil
}

// parseNameList parses a document's list of counter or time series names.
func parseNameList(list []byte) map[string]extensionState {
	names := map[string]extensionState{}
	if doc, err := jsondoc.Parse(list); err == nil && doc.Root().Kind() == jsondoc.Array {
		for name := range doc.Root().Items() {
			names[foldName(name.Str())] = extensionState{name: name.Str(), listed: true}
		}
	}
	return names
}

func foldName(name string) string { return string(docrow.AppendFolded(nil, name)) }

// addCounterGroup processes a group of counters. A counter that the document does not list is
// skipped, unless the document is live and the group is newer than the document's row. After data
// loss a name can occur in several groups, and then the newest group wins.
func (e *extensionWriter) addCounterGroup(ref *rowRef) error {
	r, err := e.finder.readRow(ref)
	if err != nil {
		return err
	}
	o := e.owner
	ok := forEachCounter(r.Field(countrow.FieldCounters), func(name string, parts countrow.Parts) {
		c, known := o.counters[foldName(name)]
		if !c.listed && (!o.out.live || ref.etag() < o.etag) || known && c.found && c.etag > ref.etag() {
			return
		}
		c.name, c.found, c.etag, c.counterLive = name, true, ref.etag(), parts.Live()
		c.total, _ = parts.Total()
		o.counters[foldName(name)] = c
	})
	if !ok {
		e.salvager.report.Rows.Malformed++
		e.reportLoss(o.ID, ref, "a group of its counters cannot be read")
	}
	return nil
}

// forEachCounter calls fn for each counter in a group's field. It returns false if the field is
// malformed, which should not happen with a valid checksum.
func forEachCounter(field []byte, fn func(name string, parts countrow.Parts)) bool {
	var g countrow.Group
	ok := g.Decode(field, "")
	for rest := g.Entries; ok && len(rest) > 0; {
		var e countrow.Entry
		if e, rest, ok = countrow.NextEntry(rest); !ok {
			break
		}
		var parts countrow.Parts
		if parts, ok = g.DecodeParts(e.Parts); ok {
			fn(string(e.Name), parts)
		}
	}
	return ok
}

// finishDocument writes the pending extensions of the current document.
func (e *extensionWriter) finishDocument() error {
	o := e.owner
	e.owner = nil
	if o == nil {
		return e.reportOrphans()
	}
	e.orphans = e.orphans[:0]
	if err := e.endSeries(o); err != nil {
		return err
	}
	if err := writeCounters(o); err != nil {
		return err
	}
	if o.out.live {
		e.reportMissing(o, "counter", o.counters)
		e.reportMissing(o, "time series", o.series)
	}
	return nil
}

func writeCounters(o *owner) error {
	counters := item.Counters{Owner: o.Owner}
	for _, key := range slices.Sorted(maps.Keys(o.counters)) {
		c := o.counters[key]
		if !c.found || !c.counterLive {
			continue
		}
		o.out.counters++
		if counters.Add(c.name, c.total) {
			if err := o.out.add(dump.CounterGroups, counters.Append); err != nil {
				return err
			}
		}
	}
	if counters.Len() == 0 {
		return nil
	}
	return o.out.add(dump.CounterGroups, counters.Append)
}

// reportMissing reports the extensions that a document lists, but for which no row was found.
func (e *extensionWriter) reportMissing(o *owner, what string, names map[string]extensionState) {
	for _, key := range slices.Sorted(maps.Keys(names)) {
		if n := names[key]; n.listed && !n.found {
			e.reportLoss(o.ID, &o.ref, fmt.Sprintf("its %s %q is lost", what, n.name))
		}
	}
}

// reportOrphans reports, once for the current document ID, that its extension rows were found but
// the document was not. A group in which all counters are deleted needs no document, and does not
// count.
func (e *extensionWriter) reportOrphans() error {
	defer func() { e.orphans = e.orphans[:0] }()
	for i := range e.orphans {
		ref := &e.orphans[i]
		r, err := e.finder.readRow(ref)
		if err != nil {
			return err
		}
		var id string
		if ref.kind == countersRef {
			document, _ := countersOwner(r)
			forEachCounter(r.Field(countrow.FieldCounters), func(_ string, parts countrow.Parts) {
				if parts.Live() {
					id = string(document)
				}
			})
		} else {
			id, _, _ = segmentOwner(r)
		}
		if id != "" {
			e.reportLoss(id, ref, "its counters or time series were not written, because no version of the document that lists them was found")
			return nil
		}
	}
	return nil
}

func (e *extensionWriter) reportLoss(id string, ref *rowRef, reason string) {
	e.salvager.report.addDamagedValue(ValueDamage{ID: id, Verified: true, Page: ref.page, Reason: reason})
}

// addSegment processes a time series segment. samePart is true if it starts at the same time as the
// previous segment. In a plain series, it is then an older version of that segment. In an
// incremental series it may be a different segment, because the keys there also include a tag.
func (e *extensionWriter) addSegment(ref *rowRef, samePart bool) error {
	o := e.owner
	if o.currentSeries != nil && o.currentSeries.refKind != ref.kind {
		if err := e.endSeries(o); err != nil {
			return err
		}
	}
	if samePart && o.currentSeries != nil && o.currentSeries.kind == timeseries.Plain {
		return nil // an older version of the previous segment
	}
	r, err := e.finder.readRow(ref)
	if err != nil {
		return err
	}
	s, err := decodeSegment(r, ref.etag())
	if err != nil {
		e.salvager.report.Rows.Malformed++
		e.reportLoss(o.ID, ref, err.Error())
		return nil
	}
	if o.currentSeries == nil {
		o.currentSeries = o.openSeries(ref.kind, s.name)
	}
	if !o.currentSeries.listed && (!o.out.live || ref.etag() < o.etag) {
		return nil // the document does not list the series, and the segment is not a later write to a live document
	}
	if !samePart {
		if err := o.currentSeries.resolvePending(); err != nil {
			return err
		}
	}
	o.currentSeries.add(s)
	return nil
}

// endSeries writes the pending entries of the current series.
func (e *extensionWriter) endSeries(o *owner) error {
	if o.currentSeries == nil {
		return nil
	}
	w := o.currentSeries
	o.currentSeries = nil
	if err := w.finish(); err != nil || !w.written {
		return err
	}
	o.out.series++
	key := foldName(w.item.Name)
	n := o.series[key]
	n.found = true
	o.series[key] = n
	return nil
}
