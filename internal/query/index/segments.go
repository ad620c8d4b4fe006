package index

import (
	"context"
	"math"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// series is a time series whose segments are being mapped. The maps see a segment as a
// timeseries.SegmentRange: the time range of the series that the segment is responsible for.
// keyPrefix (seriesKey in parameter lists) is the common prefix of the item keys of its segments;
// see makeItemKey.
type series struct {
	document  docstore.Document
	keyPrefix string
	name      string // in its original casing
	view      timeseries.View
	maps      []entry.Map
}

// openSeries opens the series with the given key prefix. ok is false if it does not exist or no map
// reads it.
func (b *batch) openSeries(d docstore.Document, seriesKey string) (s series, ok bool, err error) {
	document, name, _ := splitItemKey(seriesKey)
	s = series{document: d, keyPrefix: seriesKey, maps: b.x.program.extensionMaps(d.Collection, name)}
	if len(s.maps) == 0 {
		return s, false, nil
	}
	view, record, ok, err := b.x.set.store.Series(b.x.mapCtx.tx, document, name)
	s.view, s.name = view, record.Name
	return s, ok, err
}

// mapDocumentSeries maps the series of a document that are not indexed at all, and removes the
// series that the document no longer has. Changes to the other series are picked up segment by
// segment.
func (b *batch) mapDocumentSeries(ctx context.Context, d docstore.Document, lowercaseID string) error {
	exists := map[string]bool{}
	for r, err := range b.x.set.store.SeriesRecords(b.x.mapCtx.tx, lowercaseID) {
		if err != nil {
			return err
		}
		seriesKey := makeItemKey(lowercaseID, r.Name)
		exists[seriesKey] = true
		if len(b.x.program.extensionMaps(d.Collection, r.Name)) == 0 {
			continue
		}
		if has, err := b.hasSeries(seriesKey); err != nil || has {
			if err != nil {
				return err
			}
			continue
		}
		if err := b.mapEntireSeries(ctx, seriesKey); err != nil {
			return err
		}
	}
	indexed, err := b.indexedSeries(lowercaseID + "\x00")
	for _, seriesKey := range indexed {
		if err == nil && !exists[seriesKey] {
			err = b.removeItemsByPrefix(seriesKey)
		}
	}
	return err
}

// indexedSeries returns the key prefixes of a document's series that have indexed segments.
// documentPrefix is the start of the document's item keys, including the zero byte. It reads one
// segment per series.
func (b *batch) indexedSeries(documentPrefix string) (prefixes []string, err error) {
	from := documentPrefix
	for more := true; more && err == nil; {
		more = false
		err = b.forEachIndexedItem(documentPrefix, from, func(itemKey string, _ []byte) bool {
			_, name, _ := splitItemKey(itemKey)
			prefixes, more = append(prefixes, documentPrefix+name+"\x00"), true
			return false
		})
		if more {
			// Skip the rest of this series: no segment key starts with this byte.
			from = prefixes[len(prefixes)-1] + "\xff"
		}
	}
	return prefixes, err
}

// hasSeries reports whether the index has any segment of a series, or is about to map all of them.
func (b *batch) hasSeries(seriesKey string) (has bool, err error) {
	if b.extensions.fullyMapped[seriesKey] {
		return true, nil
	}
	err = b.forEachIndexedItem(seriesKey, seriesKey, func(string, []byte) bool {
		has = true
		return false
	})
	return has, err
}

// mapEntireSeries maps all segments of a series, starting in this batch and continuing in later
// ones.
func (b *batch) mapEntireSeries(ctx context.Context, seriesKey string) error {
	addToSet(&b.extensions.fullyMapped, seriesKey)
	b.setRemap(seriesKey, "")
	return b.processRemap(ctx, seriesKey)
}

// mapNextSegment maps the first segment of a series after the given key. It returns the key of that
// segment, or "" if there is none.
func (b *batch) mapNextSegment(ctx context.Context, seriesKey, after string) (string, error) {
	document, _, _ := splitItemKey(seriesKey)
	d, ok, err := b.x.mapCtx.getUntracked(document)
	if err != nil || !ok {
		return "", err
	}
	s, ok, err := b.openSeries(d.Document, seriesKey)
	if err != nil || !ok {
		return "", err
	}
	var from *timeseries.Key
	if after != "" {
		key, err := timeseries.DecodeKey([]byte(after))
		if err != nil {
			return "", &CorruptError{What: "rest", Reason: err.Error()}
		}
		from = &key
	}
	piece, ok, err := s.view.SegmentRangeAfter(from)
	if err != nil || !ok {
		return "", err
	}
	return string(timeseries.AppendKey(nil, piece.Key)), b.mapSegment(ctx, &s, &piece)
}

// mapWrittenSegment maps a segment that was written, and removes the indexed segments that it has
// replaced. If the segment's first timestamp also occurs in the previous segment (see
// timeseries.SegmentRange.OverlapsPrev), the previous segment is mapped again too. A series that is
// not indexed yet is mapped entirely.
func (b *batch) mapWrittenSegment(ctx context.Context, seriesKey string, segmentKey timeseries.Key) error {
	if b.extensions.fullyMapped[seriesKey] {
		return nil
	}
	document, _, _ := splitItemKey(seriesKey)
	d, ok, err := b.x.mapCtx.getUntracked(document)
	if err != nil || !ok {
		return err
	}
	s, ok, err := b.openSeries(d.Document, seriesKey)
	if err != nil || !ok {
		return err
	}
	if has, err := b.hasSeries(seriesKey); err != nil || !has {
		if err != nil {
			return err
		}
		return b.mapEntireSeries(ctx, seriesKey)
	}
	piece, ok, err := s.view.SegmentRange(segmentKey)
	if err != nil || !ok {
		return err
	}
	if err := b.removeReplacedSegments(&s, &piece); err != nil {
		return err
	}
	for err == nil && ok {
		if err = b.mapSegment(ctx, &s, &piece); err != nil || !piece.OverlapsPrev {
			return err
		}
		piece, ok, err = s.view.SegmentRange(*piece.PrevKey)
	}
	return err
}

// removeReplacedSegments removes the indexed segments between the two neighbors of p, other than p
// itself.
func (b *batch) removeReplacedSegments(s *series, p *timeseries.SegmentRange) error {
	pieceKey := s.keyPrefix + string(timeseries.AppendKey(nil, p.Key))
	from, to := s.keyPrefix, ""
	if p.PrevKey != nil {
		from += string(timeseries.AppendKey(nil, *p.PrevKey)) + "\x00"
	}
	if p.NextKey != nil {
		to = s.keyPrefix + string(timeseries.AppendKey(nil, *p.NextKey))
	}
	var replaced []string
	if err := b.forEachIndexedItem(s.keyPrefix, from, func(itemKey string, _ []byte) bool {
		if to != "" && itemKey >= to {
			return false
		}
		if itemKey != pieceKey {
			replaced = append(replaced, itemKey)
		}
		return true
	}); err != nil {
		return err
	}
	for _, itemKey := range replaced {
		if err := b.removeExtensionItem(itemKey); err != nil {
			return err
		}
	}
	return nil
}

// mapSegment rebuilds the index entries of one segment.
func (b *batch) mapSegment(ctx context.Context, s *series, p *timeseries.SegmentRange) error {
	value, err := segmentValue(s, p)
	if err != nil {
		return err
	}
	itemKey, maps := s.keyPrefix+string(timeseries.AppendKey(nil, p.Key)), s.maps
	b.extensions.changes = append(b.extensions.changes, itemChange{itemKey, []byte{}})
	if value == nil { // all time series entries of the segment are deleted
		return b.removeItem(extensionItemID(itemKey))
	}
	return b.mapItem(ctx, s.document, itemReferences{id: extensionItemID(itemKey), itemKey: itemKey}, value.Root(), maps)
}

// segmentValue returns the value that maps receive for a segment, as described at entry.Item. It
// returns nil if the segment has no time series entries.
func segmentValue(s *series, p *timeseries.SegmentRange) (jsondoc.Doc, error) {
	if p.From > p.To {
		return nil, nil
	}
	text := jsondoc.AppendString([]byte(`{"DocumentId":`), s.document.ID)
	text = jsondoc.AppendString(append(text, `,"Name":`...), s.name)
	text = append(text, `,"Entries":[`...)
	var start, end timeseries.Instant
	count := 0
	for e, err := range s.view.Page(p.From, p.To, 0, -1) {
		if err != nil {
			return nil, err
		}
		if count++; count == 1 {
			start = e.At
		} else {
			text = append(text, ',')
		}
		end = e.At
		text = appendSeriesEntry(text, &e)
	}
	columns, err := s.view.Summary(p.From, p.To)
	if err != nil || count == 0 {
		return nil, err
	}
	text = strconv.AppendInt(append(text, `],"Count":`...), int64(count), 10)
	text = jsondoc.AppendString(append(text, `,"Start":`...), start.String())
	text = jsondoc.AppendString(append(text, `,"End":`...), end.String())
	for _, list := range []struct {
		name string
		get  func(c *timeseries.Column) float64
	}{
		{`,"Min":[`, func(c *timeseries.Column) float64 { return c.Min }},
		{`,"Max":[`, func(c *timeseries.Column) float64 { return c.Max }},
		{`,"Sum":[`, func(c *timeseries.Column) float64 { return c.Sum }},
	} {
		text = append(text, list.name...)
		for i := range columns {
			if i > 0 {
				text = append(text, ',')
			}
			text = appendNumber(text, list.get(&columns[i]))
		}
		text = append(text, ']')
	}
	return jsondoc.Parse(append(text, '}'))
}

func appendSeriesEntry(dst []byte, e *timeseries.Entry) []byte {
	dst = jsondoc.AppendString(append(dst, `{"Timestamp":`...), e.At.String())
	dst = appendNumber(append(dst, `,"Value":`...), e.Values[0])
	dst = append(dst, `,"Values":[`...)
	for i, v := range e.Values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendNumber(dst, v)
	}
	dst = append(dst, `],"Tag":`...)
	if e.Tag == "" {
		return append(dst, "null}"...)
	}
	return append(jsondoc.AppendString(dst, e.Tag), '}')
}

// appendNumber appends v as JSON, or null for NaN and the infinities.
func appendNumber(dst []byte, v float64) []byte {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return append(dst, "null"...)
	}
	return strconv.AppendFloat(dst, v, 'g', -1, 64)
}
