package docapi

import (
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getTimeSeriesConfiguration returns the time series configuration, with the policies in the order
// in which they are applied.
func (h *handler) getTimeSeriesConfiguration(r *web.Request) error {
	return h.writeRecordField(r, "TimeSeries")
}

// postTimeSeriesConfiguration replaces the time series configuration. It takes the same lock as
// updateSeriesConfiguration, so that a concurrent update does not write the old configuration back.
func (h *handler) postTimeSeriesConfiguration(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	c, err := timeseries.ParseConfiguration(text)
	if err != nil {
		return err
	}
	if err := h.env.LockConfiguration(r); err != nil {
		return err
	}
	defer h.env.UnlockConfiguration()
	return h.putSeriesConfiguration(r, c, 0)
}

// putTimeSeriesPolicy adds a policy to a collection, or replaces the policy with the same name. A
// policy defines a rollup, a series that aggregates entries over fixed intervals, and how long it
// is retained. The reserved name timeseries.RawPolicyName selects the raw policy, which sets the
// retention of the original entries instead.
func (h *handler) putTimeSeriesPolicy(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	var policy timeseries.Policy
	if err := json.Unmarshal(text, &policy); err != nil {
		return &web.InvalidError{
			What: "the request body", JSON: web.Truncate(string(text)),
			Want: "a policy with Name, RetentionTime and AggregationTime: " + err.Error(),
		}
	}
	return h.updateCollectionPolicies(r, func(c *timeseries.CollectionConfiguration) error {
		if strings.EqualFold(policy.Name, timeseries.RawPolicyName) {
			return c.SetRawPolicy(timeseries.RawPolicy{Name: timeseries.RawPolicyName, RetentionTime: policy.RetentionTime})
		}
		return c.SetPolicy(policy)
	})
}

// deleteTimeSeriesPolicy deletes a policy. It succeeds even if the policy does not exist.
func (h *handler) deleteTimeSeriesPolicy(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of a policy"}
	}
	return h.updateCollectionPolicies(r, func(c *timeseries.CollectionConfiguration) error {
		_, err := c.RemovePolicy(name)
		return err
	})
}

// postTimeSeriesNames gives names to the values of a time series' entries. It replaces existing
// names only if the property Update is set.
func (h *handler) postTimeSeriesNames(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	var request struct {
		Collection, TimeSeries string
		ValueNames             []string
		Update                 bool
	}
	if err := json.Unmarshal(text, &request); err != nil || request.Collection == "" || request.TimeSeries == "" {
		return &web.InvalidError{
			What: "the request body", JSON: web.Truncate(string(text)), Want: "an object with Collection, TimeSeries and ValueNames",
		}
	}
	return h.updateSeriesConfiguration(r, func(c *timeseries.Configuration) error {
		return c.SetValueNames(request.Collection, request.TimeSeries, request.ValueNames, request.Update)
	})
}

// updateCollectionPolicies applies change to the policies of the collection named in the URL.
func (h *handler) updateCollectionPolicies(r *web.Request, change func(*timeseries.CollectionConfiguration) error) error {
	name := r.Params.Get("collection")
	if name == "" {
		return &web.InvalidError{What: "parameter collection", Want: "the name of a collection"}
	}
	return h.updateSeriesConfiguration(r, func(c *timeseries.Configuration) error {
		collection := c.Collection(name)
		if collection == nil {
			collection = &timeseries.CollectionConfiguration{}
			if c.Collections == nil {
				c.Collections = map[string]*timeseries.CollectionConfiguration{}
			}
			c.Collections[name] = collection
		}
		return change(collection)
	})
}

// updateSeriesConfiguration applies change to the current configuration and saves it. A lock
// serializes this read-modify-write among the requests on this node, and the record's etag detects
// changes by other nodes.
func (h *handler) updateSeriesConfiguration(r *web.Request, change func(*timeseries.Configuration) error) error {
	if err := h.env.LockConfiguration(r); err != nil {
		return err
	}
	defer h.env.UnlockConfiguration()
	return state.RetryOnRecordConflict(func() error {
		record, ok := h.server.Cluster().State().Database(r.DBName)
		if !ok {
			return &state.DatabaseMissingError{Name: r.DBName}
		}
		c, err := timeseries.ParseConfiguration(record.Field("TimeSeries"))
		if err != nil {
			return err
		}
		if err := change(c); err != nil {
			return err
		}
		return h.putSeriesConfiguration(r, c, record.Etag)
	})
}

func (h *handler) putSeriesConfiguration(r *web.Request, c *timeseries.Configuration, etag uint64) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return h.putRecordFieldIfMatch(r, "TimeSeries", text, etag)
}
