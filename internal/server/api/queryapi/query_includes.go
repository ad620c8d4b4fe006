package queryapi

import (
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// writeIncludes appends everything that a query includes, as JSON properties. The first is
// Includes, with no comma before it. The caller must have read all results of the query, because
// the results determine what is included.
func (h *handler) writeIncludes(r *web.Request, result *query.Result) error {
	err := writeIncludedDocuments(r, result)
	if err != nil {
		return err
	}
	included := result.Included()
	if included.Counters != nil {
		if err := writeCounterIncludes(r, result); err != nil {
			return err
		}
	}
	if included.Series != nil {
		r.Str(`,"TimeSeriesIncludes":`)
		if r.Buf, err = result.AppendSeries(r.Buf, r.FlushSliceIfFull); err != nil {
			return err
		}
	}
	if included.Revisions != nil {
		list := make([]render.IncludedRevision, len(included.Revisions))
		for i, rev := range included.Revisions {
			list[i] = render.IncludedRevision{Before: rev.Before, Revision: render.LoadedDocument{Doc: rev.Revision, Found: true}}
		}
		if err := render.RevisionIncludes(r.Response, list); err != nil {
			return err
		}
	}
	if included.CompareExchangeKeys != nil {
		return h.writeCompareExchangeIncludes(r, included.CompareExchangeKeys)
	}
	return nil
}

func writeIncludedDocuments(r *web.Request, result *query.Result) error {
	r.Str(`"Includes":{`)
	count := 0
	for d, err := range result.IncludedDocuments() {
		if err != nil {
			return err
		}
		if d.Conflicted && !r.FromOfficialClient() {
			continue // Other callers rely on every included document having a body.
		}
		r.Comma(count)
		count++
		r.Quote(d.ID)
		r.Str(`:`)
		if err := render.Document(r.Response, &render.LoadedDocument{Doc: d.Document, Found: true, Conflicted: d.Conflicted}, false); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// writeCounterIncludes appends the included counters by document, and the counter names that were
// requested.
func writeCounterIncludes(r *web.Request, result *query.Result) (err error) {
	r.Str(`,"CounterIncludes":`)
	if r.Buf, err = result.AppendCounters(r.Buf, r.FlushSliceIfFull); err != nil {
		return err
	}
	r.Str(`,"IncludedCounterNames":`)
	r.Buf = result.AppendCounterNames(r.Buf)
	return nil
}

// writeCompareExchangeIncludes appends the included compare-exchange values by key. A missing key
// is listed with a null value, so that clients know that it does not exist.
func (h *handler) writeCompareExchangeIncludes(r *web.Request, keys []string) error {
	clusterTxID := render.ClusterTransactionID(h.env, r)
	r.Str(`,"CompareExchangeValueIncludes":{`)
	err := h.server.Cluster().ViewValues(r.DBName, func(v *values.View) error {
		for i, key := range keys {
			if i > 0 {
				r.Str(`,`)
			}
			r.Quote(key)
			r.Str(`:`)
			value, ok, err := v.Get(key)
			if err != nil {
				return err
			}
			if ok {
				if err := render.CompareExchange(r.Response, value, clusterTxID); err != nil {
					return err
				}
				continue
			}
			r.Str(`{"Key":`)
			r.Quote(key)
			r.Str(`,"Index":-1,"ChangeVector":null,"Value":null}`)
		}
		return nil
	})
	r.Str(`}`)
	return err
}
