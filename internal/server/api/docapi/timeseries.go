package docapi

import (
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getTimeSeries returns the entries of one time series in a time range, or a page of them.
func (h *handler) getTimeSeries(r *web.Request) error {
	q, err := readSeriesQuery(r)
	if err != nil {
		return err
	}
	q.alwaysTotal = q.paged
	rng, err := readRange(r)
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		_, _, ok, err := r.DB.Store().Series(tx, q.id, rng.name)
		if err != nil {
			return err
		}
		if !ok {
			r.Status = http.StatusNotFound
			return nil
		}
		return writeSeriesRange(r, tx, &q, rng)
	})
}

// streamTimeSeries returns the entries of one time series in a time range, in the same envelope as
// the other streams. A missing series has no entries.
func (h *handler) streamTimeSeries(r *web.Request) error {
	id, err := requiredDocID(r)
	if err != nil {
		return err
	}
	rng, err := readRange(r)
	if err != nil {
		return err
	}
	if offset, ok := web.ParseOptionalSpan(r.Params.Get("offset")); !ok || offset != 0 {
		return &web.UnsupportedError{What: "an offset in a time series stream", Hint: "use a time series query"}
	}
	w := seriesWriter{Request: r, query: &seriesQuery{id: id, remaining: math.MaxInt}, isRollup: timeseries.IsRollup(rng.name)}
	return r.View(func(tx *storage.ReadTx) error {
		view, _, ok, err := r.DB.Store().Series(tx, id, rng.name)
		if err != nil {
			return err
		}
		r.Str(`{"Results":[`)
		if ok {
			err = w.writeEntries(view, rng)
		}
		r.Str(`]}`)
		return err
	})
}

// getTimeSeriesRanges returns any number of ranges from the time series of one document. Paging
// applies across all ranges.
func (h *handler) getTimeSeriesRanges(r *web.Request) error {
	q, err := readSeriesQuery(r)
	if err != nil {
		return err
	}
	groups, err := parseRanges(r.Params)
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		doc, ok, err := r.DB.Store().Get(tx, q.id)
		if err != nil {
			return err
		}
		if !ok {
			r.Status = http.StatusNotFound
			return nil
		}
		r.Str(`{"Id":`)
		r.Quote(doc.ID)
		r.Str(`,"Values":`)
		err = writeSeriesGroups(r, tx, &q, groups)
		r.Str(`}`)
		return err
	})
}

// getTimeSeriesStats returns the number of entries and the first and last timestamp of each time
// series of a document.
func (h *handler) getTimeSeriesStats(r *web.Request) error {
	id, err := requiredDocID(r)
	if err != nil {
		return err
	}
	return r.View(func(tx *storage.ReadTx) error {
		if r.Client().WantsEmptyNotFound() {
			if etag, err := r.DB.Store().DocumentEtag(tx, id); etag == 0 {
				r.Status = http.StatusNotFound
				return err
			}
		}
		r.Str(`{"DocumentId":`)
		r.Quote(id)
		r.Str(`,"TimeSeries":[`)
		first := true
		for s, err := range r.DB.Store().SeriesRecords(tx, id) {
			if err != nil {
				return err
			}
			if !first {
				r.Str(`,`)
			}
			first = false
			writeSeriesStats(r.Response, &s)
		}
		r.Str(`]}`)
		return nil
	})
}

func writeSeriesStats(r *web.Response, s *seriesstore.Record) {
	r.Str(`{"Name":`)
	r.Quote(s.Name)
	r.IntField(`,"NumberOfEntries":`, int64(s.Entries))
	writeInstant(r, `,"StartDate":`, s.Start)
	writeInstant(r, `,"EndDate":`, s.End)
	r.Str(`}`)
}

// postTimeSeries appends, increments or deletes entries of one series.
func (h *handler) postTimeSeries(r *web.Request) error {
	id, err := requiredDocID(r)
	if err != nil {
		return err
	}
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	cmd := &database.ChangeSeries{}
	if cmd.In, err = decodeSeriesChange(id, body); err != nil {
		return err
	}
	if err := r.DB.Do(r.HTTP.Context(), cmd); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// requiredDocID returns the query parameter docId, which must not be empty.
func requiredDocID(r *web.Request) (string, error) {
	id := r.Params.Get("docId")
	if id == "" {
		return "", &web.InvalidError{What: "parameter docId", Want: "the document ID"}
	}
	return id, nil
}

// seriesQuery holds the parameters that all time series reads share.
type seriesQuery struct {
	id               string
	start, remaining int // entries still to skip and still to return; reduced as ranges are written
	// whether the request limits the entries with start or pageSize
	paged bool
	// alwaysTotal selects whether official clients get TotalResults for a part of a series too.
	// They need it to page through a single range, and otherwise expect null.
	alwaysTotal bool
	// perNode selects whether to include each node's contribution to an incremental series, whose
	// values are the sums of the increments made on all nodes.
	perNode bool
	// whether to include the series' own document, and the documents whose IDs are tags of the
	// entries
	withDocument, withTaggedDocuments bool
}

func readSeriesQuery(r *web.Request) (q seriesQuery, err error) {
	if q.id, err = requiredDocID(r); err != nil {
		return q, err
	}
	if q.start, err = r.IntParam("start", 0); err != nil {
		return q, err
	}
	if q.remaining, err = r.IntParam("pageSize", math.MaxInt32); err != nil {
		return q, err
	}
	q.paged = q.start > 0 || q.remaining < math.MaxInt32
	for name, flag := range map[string]*bool{"full": &q.perNode, "includeDocument": &q.withDocument, "includeTags": &q.withTaggedDocuments} {
		if *flag, err = r.BoolParam(name); err != nil {
			return q, err
		}
	}
	return q, nil
}

// requestedRange is a time range of one series. An open end is represented by timeseries.InstantMin
// or timeseries.InstantMax.
type requestedRange struct {
	name     string
	from, to timeseries.Instant
	// fromFraction and toFraction are the fractions of a millisecond by which the requested bounds
	// exceed from and to. They select no entries, but the response repeats them.
	fromFraction, toFraction time.Duration
}

// readRange reads the parameters "name", which is required, "from" and "to".
func readRange(r *web.Request) (requestedRange, error) {
	rng, err := parseRange(r.Params.Get("name"), r.Params.Get("from"), r.Params.Get("to"))
	if err == nil && rng.name == "" {
		err = &web.InvalidError{What: "parameter name", Want: "the name of a time series"}
	}
	return rng, err
}

func parseRange(name, from, to string) (rng requestedRange, err error) {
	rng = requestedRange{name: name}
	if rng.from, rng.fromFraction, err = parseBound("parameter from", from, timeseries.InstantMin); err == nil {
		rng.to, rng.toFraction, err = parseBound("parameter to", to, timeseries.InstantMax)
	}
	return rng, err
}

func parseInstant(what, text string, fallback timeseries.Instant) (timeseries.Instant, error) {
	at, _, err := parseBound(what, text, fallback)
	return at, err
}

// parseBound parses a date into an instant and the remaining fraction of a millisecond. It returns
// fallback if text is empty.
func parseBound(what, text string, fallback timeseries.Instant) (timeseries.Instant, time.Duration, error) {
	if text == "" {
		return fallback, 0, nil
	}
	// Some clients do not escape the "+" of a UTC offset in the URL, so it arrives as a space.
	at, err := timestamp.ParseDate(strings.ReplaceAll(text, " ", "+"))
	if err != nil {
		return 0, 0, &web.InvalidError{What: what, Value: text, Want: "a date such as 2024-01-02T03:04:05.0000000Z"}
	}
	return timeseries.InstantOf(at), time.Duration(at.Nanosecond()) % time.Millisecond, nil
}

// parseRanges reads the repeated parameters "name", "from" and "to". Each "from" and "to" belongs
// to the closest preceding "name". parseRanges groups the ranges by series, in order of first
// appearance.
func parseRanges(params web.Params) ([][]requestedRange, error) {
	var list []requestedRange
	for i, param := range params {
		if !strings.EqualFold(param.Name, "name") {
			continue
		}
		end := i + 1
		for end < len(params) && !strings.EqualFold(params[end].Name, "name") {
			end++
		}
		rng, err := parseRange(param.Value, params[i+1:end].Get("from"), params[i+1:end].Get("to"))
		if err != nil {
			return nil, err
		}
		list = append(list, rng)
	}
	if len(list) == 0 {
		return nil, &web.InvalidError{What: "parameter name", Want: "the name of a time series, followed by from and to"}
	}
	return groupByName(list), nil
}
