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
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// extensionWriter writes counters and time series, document by document, to the file that their
// document went to.
//
// A document's row lists its counters and time series. That list is authoritative for all rows
// written before it: a counter that is not listed was deleted. A row that was written later is kept
// even if it is not listed, because the newest version of the document must then have been lost.
// For a possibly deleted document, only the listed extensions are written, whether or not their
// rows are in use.
type belongings struct {
	*exporter
	find  *finder
	group xxh3.Uint128
	last  mark // the previous reference in the group
	owner *owner
	lone  []mark // rows in use whose document was not found
}

// owner is the recovered document whose extensions are being written.
type owner struct {
	item.Owner
	etag     int64
	to       *output
	mark     mark
	counters map[string]listed // by lowercase name
	series   map[string]listed // by lowercase name
	open     *seriesWriter     // the series whose segments are being read
}

// extensionState is what is known about one counter or time series of a document.
type listed struct {
	name  string // in its original casing
	known bool   // the document lists it; otherwise it was written after the document
	found bool
	etag  int64 // etag of the counter's group
	total int64
	live  bool
}

func (e *exporter) belongings() error {
	b := &belongings{exporter: e, find: e.find}
	if err := e.run.marks.documents.each(b.take); err != nil {
		return err
	}
	return b.finish()
}

// add processes the next row reference. References must arrive in sorted order.
func (b *belongings) take(m *mark) error {
	if m.group != b.group {
		if err := b.finish(); err != nil {
			return err
		}
		b.group, b.last = m.group, mark{}
	}
	if m.what == headMark {
		return b.begin(m)
	}
	if m.what == rangesMark {
		return b.deletedRange(m)
	}
	if b.owner == nil {
		if !m.unused() && len(b.lone) < loneMax {
			b.lone = append(b.lone, *m)
		}
		return nil
	}
	if b.owner.to.live && m.unused() {
		return nil
	}
	again := m.sameThing(&b.last)
	b.last = *m
	if m.what != countersMark {
		return b.segment(m, again)
	}
	if again {
		return nil // an older version of the group
	}
	return b.counters(m)
}

// writeDeletedRange writes a deleted range, whether or not the document still has time series.
// Importing it into a database that has the entries deletes them.
func (b *belongings) deletedRange(m *mark) error {
	if m.unused() || m.sameThing(&b.last) {
		return nil
	}
	b.last = *m
	r, err := b.find.row(m)
	if err != nil {
		return err
	}
	document, gone, _ := rangeOf(r)
	if gone.Owner = (item.Owner{ID: document}); b.owner != nil {
		gone.Owner = b.owner.Owner
	}
	return b.documents.add(dump.TimeSeriesDeletedRanges, gone.Append)
}

// beginDocument makes the document at m the current owner, if m is the version that is written to
// the output.
func (b *belongings) begin(m *mark) error {
	is := b.run.verdicts.of(int64(m.place))
	to := b.outputOf(is)
	if to == nil || is == inConflict || b.owner != nil {
		return nil
	}
	r, err := b.find.row(m)
	if err != nil {
		return err
	}
	d := docrow.Decode(r)
	lists := d.Extensions
	if b.body(&d) != "" {
		return nil // the second pass has reported it
	}
	b.owner = &owner{
		Owner: item.Owner{ID: d.ID, Collection: d.Collection}, etag: d.Etag, to: to, mark: *m,
		counters: namesIn(lists.Counters), series: namesIn(lists.TimeSeries),
	}
	return nil
}

// parseNameList parses a document's list of counter or time series names.
func namesIn(list []byte) map[string]listed {
	names := map[string]listed{}
	if doc, err := jsondoc.Parse(list); err == nil && doc.Root().Kind() == jsondoc.Array {
		for name := range doc.Root().Items() {
			names[fold(name.Str())] = listed{name: name.Str(), known: true}
		}
	}
	return names
}

func fold(name string) string { return string(docrow.AppendFolded(nil, name)) }

// addCounterGroup processes a group of counters. After data loss a name can occur in several
// groups, and then the newest group wins.
func (b *belongings) counters(m *mark) error {
	r, err := b.find.row(m)
	if err != nil {
		return err
	}
	o := b.owner
	ok := eachCounter(r.Field(countrow.FieldCounters), func(name string, parts countrow.Parts) {
		c, there := o.counters[fold(name)]
		if !c.known && (!o.to.live || m.etag() < o.etag) || there && c.found && c.etag > m.etag() {
			return
		}
		c.name, c.found, c.etag, c.live = name, true, m.etag(), parts.Live()
		c.total, _ = parts.Total()
		o.counters[fold(name)] = c
	})
	if !ok {
		b.run.report.Rows.Malformed++
		b.lost(o.ID, m, "a group of its counters cannot be read")
	}
	return nil
}

// eachCounter calls do for each counter in a group's field. It returns false if the field is
// malformed, which should not happen with a valid checksum.
func eachCounter(field []byte, do func(name string, parts countrow.Parts)) bool {
	var g countrow.Group
	ok := g.Decode(field, "")
	for rest := g.Entries; ok && len(rest) > 0; {
		var e countrow.Entry
		if e, rest, ok = countrow.NextEntry(rest); !ok {
			break
		}
		var parts countrow.Parts
		if parts, ok = g.DecodeParts(e.Parts); ok {
			do(string(e.Name), parts)
		}
	}
	return ok
}

// finishDocument writes the pending extensions of the current document.
func (b *belongings) finish() error {
	o := b.owner
	b.owner = nil
	if o == nil {
		return b.reportLone()
	}
	b.lone = b.lone[:0]
	if err := b.endSeries(o); err != nil {
		return err
	}
	if err := writeCounters(o); err != nil {
		return err
	}
	if o.to.live {
		b.reportMissing(o, "counter", o.counters)
		b.reportMissing(o, "time series", o.series)
	}
	return nil
}

func writeCounters(o *owner) error {
	piece := item.Counters{Owner: o.Owner}
	for _, key := range slices.Sorted(maps.Keys(o.counters)) {
		c := o.counters[key]
		if !c.found || !c.live {
			continue
		}
		o.to.counters++
		if piece.Add(c.name, c.total) {
			if err := o.to.add(dump.CounterGroups, piece.Append); err != nil {
				return err
			}
		}
	}
	if piece.Len() == 0 {
		return nil
	}
	return o.to.add(dump.CounterGroups, piece.Append)
}

// reportMissing reports the extensions that a document lists, but for which no row was found.
func (b *belongings) reportMissing(o *owner, what string, names map[string]listed) {
	for _, key := range slices.Sorted(maps.Keys(names)) {
		if n := names[key]; n.known && !n.found {
			b.lost(o.ID, &o.mark, fmt.Sprintf("its %s %q is lost", what, n.name))
		}
	}
}

// reportOrphans reports rows whose document was not found. A group in which all counters are
// deleted needs no document, and is not reported.
func (b *belongings) reportLone() error {
	defer func() { b.lone = b.lone[:0] }()
	for i := range b.lone {
		m := &b.lone[i]
		r, err := b.find.row(m)
		if err != nil {
			return err
		}
		var id string
		if m.what == countersMark {
			document, _ := countersOwner(r)
			eachCounter(r.Field(countrow.FieldCounters), func(_ string, parts countrow.Parts) {
				if parts.Live() {
					id = string(document)
				}
			})
		} else {
			id, _, _ = segmentOwner(r)
		}
		if id != "" {
			b.lost(id, m, "it has counters or time series, but no version of the document that tells of them was found: they were not written")
			return nil
		}
	}
	return nil
}

func (b *belongings) lost(id string, m *mark, why string) {
	b.run.report.damagedValue(ValueDamage{ID: id, Verified: true, Page: m.page, Reason: why})
}

// addSegment processes a time series segment. samePart is true if it starts at the same time as the
// previous one.
func (b *belongings) segment(m *mark, again bool) error {
	o := b.owner
	if o.open != nil && o.open.what != m.what {
		if err := b.endSeries(o); err != nil {
			return err
		}
	}
	if again && o.open != nil && o.open.kind == timeseries.Plain {
		return nil // an older version
	}
	r, err := b.find.row(m)
	if err != nil {
		return err
	}
	s, err := decodeSegment(r, m.etag())
	if err != nil {
		b.run.report.Rows.Malformed++
		b.lost(o.ID, m, err.Error())
		return nil
	}
	if o.open == nil {
		o.open = o.openSeries(m.what, s.name)
	}
	if !o.open.known && (!o.to.live || m.etag() < o.etag) {
		return nil // deleted before the document was written
	}
	if !again {
		if err := o.open.settle(); err != nil {
			return err
		}
	}
	o.open.wait(s)
	return nil
}

// endSeries writes the pending entries of the current series.
func (b *belongings) endSeries(o *owner) error {
	if o.open == nil {
		return nil
	}
	w := o.open
	o.open = nil
	if err := w.end(); err != nil || !w.written {
		return err
	}
	o.to.series++
	key := fold(w.piece.Name)
	n := o.series[key]
	n.found = true
	o.series[key] = n
	return nil
}
