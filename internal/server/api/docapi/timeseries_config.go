package docapi

import (
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getTimeSeriesConfiguration answers with the configuration, policies in the order in which they work.
func (h *handler) getTimeSeriesConfiguration(r *web.Request) error {
	return h.recordField(r, "TimeSeries")
}

// postTimeSeriesConfiguration replaces the configuration.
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
	return h.putSeriesConfiguration(r, c)
}

// putTimeSeriesPolicy puts one policy, the raw one by its name, in place of that of the same name.
func (h *handler) putTimeSeriesPolicy(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	var p timeseries.Policy
	if err := json.Unmarshal(text, &p); err != nil {
		return &web.InvalidError{What: "the request body", JSON: web.Truncate(string(text)), Want: "a policy with Name, RetentionTime and AggregationTime: " + err.Error()}
	}
	return h.changeCollection(r, func(c *timeseries.CollectionConfiguration) error {
		if strings.EqualFold(p.Name, timeseries.RawPolicyName) {
			return c.SetRawPolicy(timeseries.RawPolicy{Name: timeseries.RawPolicyName, RetentionTime: p.RetentionTime})
		}
		return c.SetPolicy(p)
	})
}

// deleteTimeSeriesPolicy takes one policy out; one that is not there is no error.
func (h *handler) deleteTimeSeriesPolicy(r *web.Request) error {
	name := r.Params.Get("name")
	if name == "" {
		return &web.InvalidError{What: "parameter name", Want: "the name of a policy"}
	}
	return h.changeCollection(r, func(c *timeseries.CollectionConfiguration) error {
		_, err := c.RemovePolicy(name)
		return err
	})
}

// postTimeSeriesNames gives names to the values of a series.
func (h *handler) postTimeSeriesNames(r *web.Request) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	var in struct {
		Collection, TimeSeries string
		ValueNames             []string
		Update                 bool
	}
	if err := json.Unmarshal(text, &in); err != nil || in.Collection == "" || in.TimeSeries == "" {
		return &web.InvalidError{What: "the request body", JSON: web.Truncate(string(text)), Want: "an object with Collection, TimeSeries and ValueNames"}
	}
	return h.changeSeriesConfiguration(r, func(c *timeseries.Configuration) error {
		return c.NameValues(in.Collection, in.TimeSeries, in.ValueNames, in.Update)
	})
}

// changeCollection changes the policies of the collection that the URL names.
func (h *handler) changeCollection(r *web.Request, change func(*timeseries.CollectionConfiguration) error) error {
	name := r.Params.Get("collection")
	if name == "" {
		return &web.InvalidError{What: "parameter collection", Want: "the name of a collection"}
	}
	return h.changeSeriesConfiguration(r, func(c *timeseries.Configuration) error {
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

// changeSeriesConfiguration changes the configuration as it is. Requests of this node do so one after the other.
func (h *handler) changeSeriesConfiguration(r *web.Request, change func(*timeseries.Configuration) error) error {
	if err := h.env.LockConfiguration(r); err != nil {
		return err
	}
	defer h.env.UnlockConfiguration()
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
	return h.putSeriesConfiguration(r, c)
}

func (h *handler) putSeriesConfiguration(r *web.Request, c *timeseries.Configuration) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return h.putRecordField(r, "TimeSeries", text)
}
