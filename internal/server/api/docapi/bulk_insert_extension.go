package docapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/bulkinsert"
)

// This file decodes the bulk insert commands for document extensions: counters, time series and
// attachments.

// addCounters adds a Counters command to the current batch. The command has the same format as in
// bulk_docs.
func (b *bulkInsert) addCounters(c bulkinsert.Command, id string, v jsondoc.Value) error {
	counters, ok := v.Field("Counters")
	if !ok {
		return &web.InvalidError{What: "property Counters", Want: "an object with DocumentId and Operations"}
	}
	cmd, err := decodeCounterOps(counters, false)
	if err == nil {
		b.currentBatch.add(c, insertCounters, id, cmd)
	}
	return err
}

// addSeries adds a TimeSeriesBulkInsert command to the current batch. The command appends entries
// to one time series.
func (b *bulkInsert) addSeries(c bulkinsert.Command, id string, v jsondoc.Value) error {
	series, ok := v.Field("TimeSeries")
	if !ok || series.Kind() != jsondoc.Object {
		return &web.InvalidError{What: "property TimeSeries", Want: "an object with Name and Appends"}
	}
	format, err := web.StringField(series, "TimeFormat")
	if err != nil {
		return err
	}
	if format != "" && format != "UnixTimeInMs" {
		return &web.UnsupportedError{What: "time format " + format, Hint: "use UnixTimeInMs"}
	}
	cmd := &database.ChangeSeries{In: bundle.SeriesChange{ID: id}}
	if cmd.In.Name, err = requiredStringField(series, "Name", "the name of the time series"); err != nil {
		return err
	}
	list, err := web.ArrayField(series, "Appends", "arrays")
	if err != nil {
		return err
	}
	cmd.In.Appends = make([]timeseries.Entry, 0, list.Len())
	for item := range list.Items() {
		e, ok := decodeCompactEntry(item)
		if !ok {
			return &web.InvalidError{
				What: "an entry of Appends", JSON: web.Truncate(string(item.Raw())),
				Want: "[milliseconds, number of values, values …, tag]",
			}
		}
		if format == "" {
			e.At = instantFromTicksOrMilliseconds(int64(e.At))
		}
		cmd.In.Appends = append(cmd.In.Appends, e)
	}
	b.currentBatch.add(c, insertTimeSeries, id, cmd)
	return nil
}

// instantFromTicksOrMilliseconds decodes a time without a TimeFormat. The .NET client sends ticks of 100 ns
// since the year 1. From the year 2 on, these exceed the Unix milliseconds of any valid time.
func instantFromTicksOrMilliseconds(n int64) timeseries.Instant {
	const ticksPerMillisecond, ticksOfYear2, unixEpochMilliseconds = 10_000, 315_360_000_000_000, 62_135_596_800_000
	if n >= ticksOfYear2 {
		n = n/ticksPerMillisecond - unixEpochMilliseconds
	}
	return timeseries.Instant(n)
}

// decodeCompactEntry decodes a time series entry of a bulk insert. The entry is an array: the Unix
// time in milliseconds, the number of values, the values, and an optional tag.
func decodeCompactEntry(v jsondoc.Value) (e timeseries.Entry, ok bool) {
	if v.Kind() != jsondoc.Array || v.Len() < 3 {
		return e, false
	}
	millis, timeOK := v.At(0).Int64()
	valueCount, countOK := v.At(1).Int64()
	rest := v.Len() - 2
	if !timeOK || !countOK || valueCount < 1 || int64(rest) != valueCount && int64(rest) != valueCount+1 {
		return e, false
	}
	e.At, e.Values = timeseries.Instant(millis), make([]float64, valueCount)
	for i := range e.Values {
		if e.Values[i], ok = decodeSeriesValue(v.At(2 + i)); !ok {
			return e, false
		}
	}
	if int64(rest) > valueCount {
		tag := v.At(v.Len() - 1)
		e.Tag, ok = tag.Str(), tag.Kind() == jsondoc.String || tag.IsNull()
		return e, ok
	}
	return e, true
}

// addAttachment adds an attachment to the current batch. The content follows the command in the
// stream as raw bytes. Long content is written to the database as it arrives.
func (b *bulkInsert) addAttachment(stream *bulkinsert.Reader, c bulkinsert.Command, id string, v jsondoc.Value) error {
	name, err := requiredStringField(v, "Name", "the attachment's name")
	if err != nil {
		return err
	}
	contentType, err := web.StringField(v, "ContentType")
	if err != nil {
		return err
	}
	if remote, ok := v.Field("RemoteParameters"); ok && !remote.IsNull() {
		return &web.UnsupportedError{What: "a remote attachment", Hint: "leave out RemoteParameters"}
	}
	length, ok := v.Field("ContentLength")
	n, isInt := length.Int64()
	if !ok || !isInt || n < 0 {
		return &web.InvalidError{
			What: "property ContentLength", JSON: web.Truncate(string(length.Raw())), Want: "the number of bytes after the command",
		}
	}
	uploads := b.db.NewUploads()
	content, err := uploads.Read(b.r.HTTP.Context(), stream.Raw(n))
	if err != nil {
		uploads.Close()
		return err
	}
	// The uploads are added only now, as reading the content may have replaced b.currentBatch (see
	// bulkInsert.Read).
	b.currentBatch.uploads = append(b.currentBatch.uploads, uploads)
	b.currentBatch.add(c, insertAttachment, id, &database.PutAttachment{In: bundle.PutAttachment{
		DocumentID: id, Name: name, ContentType: contentType, Expected: docstore.Any(), Content: content,
	}})
	return nil
}
