package api

import (
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/query"
)

// queryIncludes appends what comes with the rows of a query, as members of which the first is Includes. All rows must have been read.
func (h *handler) queryIncludes(r *request, result *query.Result) error {
	related, err := result.Includes()
	if err != nil {
		return err
	}
	found := make([]foundDocument, len(related))
	for i := range related {
		found[i] = foundDocument{doc: related[i], ok: true}
	}
	r.str(`"Includes":`)
	if err := r.includes(found); err != nil {
		return err
	}
	in := result.Included()
	if in.Counters != nil {
		if err := r.queriedCounters(result); err != nil {
			return err
		}
	}
	if in.Series != nil {
		r.str(`,"TimeSeriesIncludes":`)
		if r.body, err = result.AppendSeries(r.body, r.spillBody); err != nil {
			return err
		}
	}
	if in.Revisions != nil {
		list := make([]includedRevision, len(in.Revisions))
		for i, rev := range in.Revisions {
			list[i] = includedRevision{before: rev.Before, found: foundDocument{doc: rev.Revision, ok: true}}
		}
		if err := r.revisionIncludes(list); err != nil {
			return err
		}
	}
	if in.Keys != nil {
		return h.queriedValues(r, in.Keys)
	}
	return nil
}

// queriedCounters appends counters by document, and the names that were asked for.
func (r *request) queriedCounters(result *query.Result) (err error) {
	r.str(`,"CounterIncludes":`)
	if r.body, err = result.AppendCounters(r.body, r.spillBody); err != nil {
		return err
	}
	r.str(`,"IncludedCounterNames":`)
	r.body = result.AppendCounterNames(r.body)
	return nil
}

// spillBody is spill for those who append to the body themselves.
func (r *reply) spillBody(body []byte) ([]byte, error) {
	r.body = body
	err := r.spill()
	return r.body, err
}

// queriedValues appends compare-exchange values by key; one that is missing has no value, so that clients know.
func (h *handler) queriedValues(r *request, keys []string) error {
	vector := h.exchangeVector(r)
	r.str(`,"CompareExchangeValueIncludes":{`)
	err := h.server.Cluster().ViewValues(r.dbName, func(v *values.View) error {
		for i, key := range keys {
			if i > 0 {
				r.str(`,`)
			}
			r.quote(key)
			r.str(`:`)
			value, ok, err := v.Get(key)
			if err != nil {
				return err
			}
			if ok {
				r.exchange(value, vector)
				continue
			}
			r.str(`{"Key":`)
			r.quote(key)
			r.str(`,"Index":-1,"ChangeVector":null,"Value":null}`)
		}
		return nil
	})
	r.str(`}`)
	return err
}
