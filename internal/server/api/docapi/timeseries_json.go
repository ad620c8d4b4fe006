package docapi

import (
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// writeSeriesGroups appends an object that maps series names to ranges. Once the page is full, it
// omits the remaining ranges. Writing them as empty would be wrong, because they have not been read
// and may have entries.
func writeSeriesGroups(r *web.Request, tx *storage.ReadTx, q *seriesQuery, groups [][]requestedRange) error {
	r.Str(`{`)
	for i, group := range groups {
		if q.remaining == 0 {
			break
		}
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(group[0].name)
		r.Str(`:[`)
		for j, rng := range group {
			if q.remaining == 0 {
				break
			}
			if j > 0 {
				r.Str(`,`)
			}
			if err := writeSeriesRange(r, tx, q, rng); err != nil {
				return err
			}
		}
		r.Str(`]`)
	}
	r.Str(`}`)
	return nil
}

// writeSeriesRange appends the entries of one range that fall within the page, and advances the
// paging state in q.
func writeSeriesRange(r *web.Request, tx *storage.ReadTx, q *seriesQuery, rng requestedRange) error {
	view, record, ok, err := r.DB.Store().Series(tx, q.id, rng.name)
	if err != nil {
		return err
	}
	w := seriesWriter{Request: r, query: q, isRollup: timeseries.IsRollup(rng.name), tags: map[string]bool{}}
	r.Str(`{"Entries":[`)
	if ok {
		if err := w.writeEntries(view, rng); err != nil {
			return err
		}
	}
	r.Str(`]`)
	total := w.count
	if ok && q.paged {
		if total, err = view.Count(rng.from, rng.to); err != nil {
			return err
		}
	}
	wholeSeries := ok && rng.from <= record.Start && rng.to >= record.End
	skipped := min(q.start, total)
	if rng, err = w.coveredRange(view, rng, skipped, total); err != nil {
		return err
	}
	q.start -= skipped
	q.remaining -= w.count
	r.Buf = bundle.AppendSeriesBounds(r.Buf, rng.from.Time().Add(rng.fromFraction), rng.to.Time().Add(rng.toFraction))
	if wholeSeries || q.alwaysTotal || !r.FromOfficialClient() {
		r.IntField(`,"TotalResults":`, int64(total))
	} else {
		r.Str(`,"TotalResults":null`)
	}
	if q.withDocument || q.withTaggedDocuments {
		r.Str(`,"Includes":`)
		if err := w.writeIncludes(tx); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// coveredRange returns the part of rng for which the written entries are complete. Clients cache
// the entries and do not request that part again, so it must exclude any entry that paging left
// out. For an empty page, it is the gap between the neighboring entries: from one millisecond after
// the preceding entry to one millisecond before the following one.
//
// total is the number of entries in rng, and skipped is the number of them that precede the page.
func (w *seriesWriter) coveredRange(view timeseries.View, rng requestedRange, skipped, total int) (requestedRange, error) {
	covered := rng
	var err error
	if skipped > 0 {
		covered.fromFraction = 0
		if covered.from = w.firstWritten; w.count == 0 {
			covered.from, err = entryTimestamp(view, rng, skipped-1)
			covered.from++
		}
	}
	if skipped+w.count < total && err == nil {
		covered.toFraction = 0
		if covered.to = w.lastWritten; w.count == 0 {
			covered.to, err = entryTimestamp(view, rng, skipped)
			covered.to--
		}
	}
	return covered, err
}

// entryTimestamp returns the timestamp of the entry at offset within rng. That entry must exist.
func entryTimestamp(view timeseries.View, rng requestedRange, offset int) (at timeseries.Instant, err error) {
	for e, err := range view.Page(rng.from, rng.to, offset, 1) {
		return e.At, err
	}
	return 0, nil
}

// seriesWriter appends the entries of one range.
type seriesWriter struct {
	*web.Request
	query    *seriesQuery
	isRollup bool
	// number of entries written
	count                     int
	firstWritten, lastWritten timeseries.Instant
	// tags of the written entries, if the query includes tagged documents
	tags map[string]bool
}

func (w *seriesWriter) writeEntries(view timeseries.View, rng requestedRange) error {
	if timeseries.KindOf(rng.name) == timeseries.Incremental && w.query.perNode {
		return w.writeSums(view, rng)
	}
	for e, err := range view.Page(rng.from, rng.to, w.query.start, w.query.remaining) {
		if err != nil {
			return err
		}
		w.writeEntry(e, nil)
		if err := w.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// writeSums appends the entries of an incremental series. Each has the sums of the increments made
// on all nodes, and each node's contribution.
func (w *seriesWriter) writeSums(view timeseries.View, rng requestedRange) error {
	seen := 0
	for sum, err := range view.Sums(rng.from, rng.to) {
		if err != nil {
			return err
		}
		if seen++; seen <= w.query.start {
			continue
		}
		if w.count == w.query.remaining {
			return nil
		}
		w.writeEntry(sum.Entry, sum.Nodes)
		if err := w.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

func (w *seriesWriter) writeEntry(e timeseries.Entry, nodes map[string][]float64) {
	if w.count > 0 {
		w.Str(`,`)
	} else {
		w.firstWritten = e.At
	}
	w.count++
	w.lastWritten = e.At
	if e.Tag != "" && w.query.withTaggedDocuments {
		w.tags[e.Tag] = true
	}
	w.Str(`{`)
	w.Buf = bundle.AppendSeriesEntry(w.Buf, e, w.isRollup)
	if nodes != nil {
		w.writeNodeValues(nodes)
	}
	w.Str(`}`)
}

// writeNodeValues appends the contributions to an entry of an incremental series. nodes is keyed by
// node tag. Each JSON key is that tag, a hyphen and the database ID of this replica.
func (w *seriesWriter) writeNodeValues(nodes map[string][]float64) {
	w.Str(`,"NodeValues":{`)
	first := true
	for node, values := range nodes {
		if !first {
			w.Str(`,`)
		}
		first = false
		w.Quote(node + "-" + w.DB.ID())
		w.Str(`:`)
		w.Buf = bundle.AppendSeriesValues(w.Buf, values)
	}
	w.Str(`}`)
}

// writeIncludes appends the series' own document and the documents whose IDs appear as tags, as
// requested. Missing documents are skipped.
func (w *seriesWriter) writeIncludes(tx *storage.ReadTx) error {
	ids := make([]string, 0, len(w.tags)+1)
	if w.query.withDocument {
		ids = append(ids, w.query.id)
	}
	for tag := range w.tags {
		ids = append(ids, tag)
	}
	loader := render.NewDocumentLoader(w.Request, tx)
	var found []render.LoadedDocument
	for _, id := range ids {
		doc, err := loader.Load(id)
		if err != nil {
			return err
		}
		if doc.Found {
			found = append(found, doc)
		}
	}
	return render.Includes(w.Response, found)
}

func writeInstant(r *web.Response, prefix string, at timeseries.Instant) {
	r.Str(prefix)
	r.Quote(at.String())
}

// decodeSeriesChange decodes the appends, increments and deletes for one series. The format is the
// same in a standalone request and in a batch.
func decodeSeriesChange(id string, v jsondoc.Value) (change bundle.SeriesChange, err error) {
	change.ID = id
	if change.Name, err = web.StringField(v, "Name"); err != nil {
		return change, err
	}
	if change.Appends, err = decodeSeriesEntries(v, "Appends"); err != nil {
		return change, err
	}
	if change.Increments, err = decodeSeriesEntries(v, "Increments"); err != nil {
		return change, err
	}
	list, err := web.OptionalArrayField(v, "Deletes")
	if err != nil {
		return change, err
	}
	for item := range list.Items() {
		rng, err := decodeSeriesRange(item)
		if err != nil {
			return change, err
		}
		change.Deletes = append(change.Deletes, rng)
	}
	return change, nil
}

// decodeSeriesRange decodes the properties From and To. A null or absent property leaves that end
// of the range open.
func decodeSeriesRange(v jsondoc.Value) (rng bundle.SeriesRange, err error) {
	from, err := web.StringField(v, "From")
	if err != nil {
		return rng, err
	}
	to, err := web.StringField(v, "To")
	if err != nil {
		return rng, err
	}
	if rng.From, err = parseInstant("property From", from, timeseries.InstantMin); err == nil {
		rng.To, err = parseInstant("property To", to, timeseries.InstantMax)
	}
	return rng, err
}

func decodeSeriesEntries(v jsondoc.Value, name string) ([]timeseries.Entry, error) {
	list, err := web.OptionalArrayField(v, name)
	if err != nil {
		return nil, err
	}
	entries := slices.Grow([]timeseries.Entry(nil), list.Len())
	for item := range list.Items() {
		e, err := decodeSeriesEntry(item)
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func decodeSeriesEntry(v jsondoc.Value) (e timeseries.Entry, err error) {
	at, err := web.StringField(v, "Timestamp")
	if err != nil {
		return e, err
	}
	if at == "" {
		return e, &web.InvalidError{What: "property Timestamp of an entry", Want: "a date"}
	}
	if e.At, err = parseInstant("property Timestamp", at, 0); err != nil {
		return e, err
	}
	if e.Tag, err = web.StringField(v, "Tag"); err != nil {
		return e, err
	}
	values, err := web.ArrayField(v, "Values", "numbers")
	if err != nil {
		return e, err
	}
	e.Values = make([]float64, 0, values.Len())
	for item := range values.Items() {
		f, ok := decodeSeriesValue(item)
		if !ok {
			return e, web.FieldError("Values", item, "a number")
		}
		e.Values = append(e.Values, f)
	}
	return e, nil
}

// decodeSeriesValue decodes one value of an entry: a number, null (which clients send for NaN), or
// the string for NaN or an infinity.
func decodeSeriesValue(v jsondoc.Value) (float64, bool) {
	switch v.Kind() {
	case jsondoc.Null:
		return math.NaN(), true
	case jsondoc.String:
		for _, f := range [...]float64{math.NaN(), math.Inf(1), math.Inf(-1)} {
			if v.Str() == bundle.FormatNonFinite(f) {
				return f, true
			}
		}
		return 0, false
	default:
		return v.Float64()
	}
}
