package rookery

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

var allTime = load.Range{From: timeseries.InstantMin.Time(), To: timeseries.InstantMax.Time()}

// deleteStaleExtensions deletes the existing document's attachments, counters and time series that
// are not in the row. For a revision it deletes only attachments, because a revision carries no
// information about counters and time series.
func (r *renderer) deleteStaleExtensions(id string, c *load.Change, row *load.Row, existing *existingDocument) {
	for _, name := range missingNames(existing.attachments, row.Attachments, func(a *load.Attachment) string { return a.Name }) {
		r.beginCommand("AttachmentDELETE", c.Collection, id)
		r.text = append(jsondoc.AppendString(append(r.text, `,"Name":`...), name), '}')
		delete(existing.attachments, name)
	}
	if c.Revision {
		return
	}
	var deleted []load.Counter
	for _, name := range missingNames(existing.counters, row.Counters, func(c *load.Counter) string { return c.Name }) {
		deleted = append(deleted, load.Counter{Name: name, Deleted: true})
	}
	r.writeCounters(id, c.Collection, deleted, existing)
	for _, name := range missingNames(existing.series, row.Series, func(s *load.Series) string { return s.Name }) {
		// Keep the rollups of the row's series: the destination created them.
		if raw, _, isRollup := timeseries.SplitRollup(name); !isRollup ||
			!slices.ContainsFunc(row.Series, func(s load.Series) bool { return fold(s.Name) == raw }) {
			r.writeSeries(id, c.Collection, &load.Series{Name: name, Deleted: []load.Range{allTime}})
			delete(existing.series, name)
		}
	}
}

// missingNames returns the sorted map keys that name no element of list.
func missingNames[V, T any](names map[string]V, list []T, nameOf func(*T) string) []string {
	if len(names) == 0 {
		return nil
	}
	remaining := maps.Clone(names)
	for i := range list {
		delete(remaining, fold(nameOf(&list[i])))
	}
	return slices.Sorted(maps.Keys(remaining))
}

// putAttachments writes commands for the attachments that the destination does not already have. It
// updates *existing; if the pointer is nil, the destination's state is unknown, and all are sent.
func (r *renderer) putAttachments(id, collection string, attachments []load.Attachment, existing *existingDocument) {
	for _, a := range attachments {
		if existing != nil {
			if existing.attachments[fold(a.Name)] == (attachmentInfo{a.Hash, a.ContentType}) && a.Hash != "" {
				continue
			}
			setFolded(&existing.attachments, a.Name, attachmentInfo{a.Hash, a.ContentType})
		}
		r.beginCommand("AttachmentPUT", collection, id)
		r.text = jsondoc.AppendString(append(r.text, `,"Name":`...), a.Name)
		r.text = append(jsondoc.AppendString(append(r.text, `,"ContentType":`...), a.ContentType), '}')
		r.contents = append(r.contents, a)
	}
}

// putCountersAndSeries writes the commands for counters and time series, and updates *existing, if
// given. If the destination is known to lack a series, there are no ranges to delete from it, and
// the series is sent whole (load.Series.Backfill).
func (r *renderer) putCountersAndSeries(
	id, collection string, counters []load.Counter, series []load.Series, existing *existingDocument,
) error {
	r.writeCounters(id, collection, counters, existing)
	for _, s := range series {
		if existing != nil && !existing.series[fold(s.Name)] {
			if s.Deleted = nil; s.Backfill != nil {
				all, err := s.Backfill()
				if err != nil {
					return err
				}
				if len(all) > 0 {
					s.Entries = all
				}
			}
			setFolded(&existing.series, s.Name, len(s.Entries) > 0)
		}
		r.writeSeries(id, collection, &s)
	}
	return nil
}

// writeCounters writes one command that sets or deletes the given counters, and updates *existing,
// if given. In an operation of the type Put, Delta is the counter's new value.
func (r *renderer) writeCounters(id, collection string, counters []load.Counter, existing *existingDocument) {
	if len(counters) == 0 {
		return
	}
	r.beginCommand("Counters", collection, id)
	r.text = append(jsondoc.AppendString(append(r.text, `,"FromEtl":true,"Counters":{"DocumentId":`...), id), `,"Operations":[`...)
	for _, c := range counters {
		r.text = jsondoc.AppendString(append(r.text, `{"CounterName":`...), c.Name)
		if c.Deleted {
			r.text = append(r.text, `,"Type":"Delete"},`...)
		} else {
			r.text = append(strconv.AppendInt(append(r.text, `,"Type":"Put","Delta":`...), c.Value, 10), "},"...)
		}
		if existing != nil && c.Deleted {
			delete(existing.counters, fold(c.Name))
		} else if existing != nil {
			setFolded(&existing.counters, c.Name, true)
		}
	}
	r.text = append(r.text[:len(r.text)-1], "]}}"...)
}

// writeSeries writes the command for a change to a time series. An incremental series only supports
// increments, so the time range of its entries is deleted first. Their values are then added to
// zero, and a repeated batch gives the same result.
func (r *renderer) writeSeries(id, collection string, s *load.Series) {
	if len(s.Deleted)+len(s.Entries) == 0 {
		return
	}
	deleted, entriesPrefix := s.Deleted, `],"Appends":[`
	if timeseries.KindOf(s.Name) != timeseries.Plain && len(s.Entries) > 0 {
		deleted, entriesPrefix = append(slices.Clip(deleted),
			load.Range{From: s.Entries[0].At, To: s.Entries[len(s.Entries)-1].At}), `],"Increments":[`
	}
	r.beginCommand("TimeSeries", collection, id)
	text := append(jsondoc.AppendString(append(r.text, `,"TimeSeries":{"Name":`...), s.Name), `,"Deletes":[`...)
	for i, span := range deleted {
		text = appendTime(append(appendComma(text, i), `{"From":`...), span.From)
		text = append(appendTime(append(text, `,"To":`...), span.To), '}')
	}
	text = append(text, entriesPrefix...)
	for i, e := range s.Entries {
		if text = appendTime(append(appendComma(text, i), `{"Timestamp":`...), e.At); e.Tag != "" {
			text = jsondoc.AppendString(append(text, `,"Tag":`...), e.Tag)
		}
		text = append(bundle.AppendSeriesValues(append(text, `,"Values":`...), e.Values), '}')
	}
	r.text = append(text, "]}}"...)
}

// appendComma appends a comma unless i is the index of the first element.
func appendComma(dst []byte, i int) []byte {
	if i > 0 {
		return append(dst, ',')
	}
	return dst
}

func appendTime(dst []byte, at time.Time) []byte {
	return jsondoc.AppendString(dst, timeseries.InstantOf(at).String())
}
