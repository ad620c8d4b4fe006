package foreign

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/dump/item"
	"github.com/rookerydb/rookery/internal/documents/dump/ravenseries"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// RavenSeries returns the dialect for the item that precedes the given time series segment. The
// dialect skips a segment that it cannot decode and verify.
func RavenSeries(segment []byte) Dialect {
	return func(c *Converter, v jsondoc.Value, d *Document) error {
		if hasKind(v, "Entries", jsondoc.Array) {
			return Plain(c, v, d)
		}
		if inner, ok := v.Field("@raven-data"); ok {
			v = inner
		}
		series := item.Series{Owner: ravenOwner(v), Name: stringField(v, "Name")}
		entries, err := decodeRavenSegment(v, segment)
		if err != nil {
			c.Log.Omit(Finding{"time series segments skipped because " + err.Error(), "copy these time series with a client"},
				series.Owner.ID+" "+series.Name)
			return nil
		}
		for i := range entries {
			if !entries[i].Dead {
				series.Add(&entries[i])
				c.Log.Count(Finding{What: "time series entries read and checked against the summaries of their segments"})
			}
		}
		c.text = appendDeletedRuns(series.Append(c.text), entries)
		return nil
	}
}

func decodeRavenSegment(header jsondoc.Value, segment []byte) ([]timeseries.Entry, error) {
	baseline, ok := instantField(header, "Baseline")
	if !ok {
		return nil, invalidf("the Baseline is not a time")
	}
	return ravenseries.Decode(segment, baseline)
}

// appendDeletedRuns adds the property Deleted to the text of an object, if any entries are dead.
// The property holds the first and last time of each run of dead entries.
func appendDeletedRuns(object []byte, entries []timeseries.Entry) []byte {
	var runs []byte
	for i := 0; i < len(entries); i++ {
		if !entries[i].Dead {
			continue
		}
		from := entries[i].At
		for i+1 < len(entries) && entries[i+1].Dead {
			i++
		}
		runs = fmt.Appendf(runs, ",[%d,%d]", int64(from), int64(entries[i].At))
	}
	return appendDeleted(object, runs)
}

// RavenDeletedRange converts a deleted time series range whose ends are dates.
func RavenDeletedRange(c *Converter, v jsondoc.Value, d *Document) error {
	if hasKind(v, "From", jsondoc.Number) {
		return Plain(c, v, d)
	}
	from, hasFrom := instantField(v, "From")
	to, hasTo := instantField(v, "To")
	deleted := item.DeletedRange{Owner: ravenOwner(v), Name: stringField(v, "Name"), From: from, To: to}
	if !hasFrom || !hasTo || deleted.Owner.ID == "" || deleted.Name == "" {
		c.Log.Omit(Finding{What: "deleted ranges of time series skipped because their format is unknown"}, deleted.Owner.ID)
		return nil
	}
	c.text = deleted.Append(c.text)
	return nil
}

func ravenOwner(v jsondoc.Value) item.Owner {
	return item.Owner{ID: ravenDocumentID(v), Collection: stringField(v, "Collection")}
}

func instantField(v jsondoc.Value, name string) (timeseries.Instant, bool) {
	at, err := timestamp.Parse(stringField(v, name))
	return timeseries.InstantOf(at), err == nil
}
