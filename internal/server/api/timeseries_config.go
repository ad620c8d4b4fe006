package api

import (
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// getTimeSeriesConfiguration answers with the configuration, policies in the order in which they work.
func (h *handler) getTimeSeriesConfiguration(r *request) error { return h.recordField(r, "TimeSeries") }

// postTimeSeriesConfiguration replaces the configuration.
func (h *handler) postTimeSeriesConfiguration(r *request) error {
	text, err := r.recordBody()
	if err != nil {
		return err
	}
	c, err := timeseries.ParseConfiguration(text)
	if err != nil {
		return err
	}
	if err := h.beginConfiguring(r); err != nil {
		return err
	}
	defer h.endConfiguring()
	return h.putSeriesConfiguration(r, c)
}

// putTimeSeriesPolicy puts one policy, the raw one by its name, in place of that of the same name.
func (h *handler) putTimeSeriesPolicy(r *request) error {
	text, err := r.recordBody()
	if err != nil {
		return err
	}
	var p timeseries.Policy
	if err := json.Unmarshal(text, &p); err != nil {
		return &invalidError{what: "the request body", json: clip(string(text)), want: "a policy with Name, RetentionTime and AggregationTime: " + err.Error()}
	}
	return h.changeCollection(r, func(c *timeseries.CollectionConfiguration) error {
		if strings.EqualFold(p.Name, timeseries.RawPolicyName) {
			return c.SetRawPolicy(timeseries.RawPolicy{Name: timeseries.RawPolicyName, RetentionTime: p.RetentionTime})
		}
		return c.SetPolicy(p)
	})
}

// deleteTimeSeriesPolicy takes one policy out; one that is not there is no error.
func (h *handler) deleteTimeSeriesPolicy(r *request) error {
	name := r.params.get("name")
	if name == "" {
		return &invalidError{what: "parameter name", want: "the name of a policy"}
	}
	return h.changeCollection(r, func(c *timeseries.CollectionConfiguration) error {
		_, err := c.RemovePolicy(name)
		return err
	})
}

// postTimeSeriesNames gives names to the values of a series.
func (h *handler) postTimeSeriesNames(r *request) error {
	text, err := r.recordBody()
	if err != nil {
		return err
	}
	var in struct {
		Collection, TimeSeries string
		ValueNames             []string
		Update                 bool
	}
	if err := json.Unmarshal(text, &in); err != nil || in.Collection == "" || in.TimeSeries == "" {
		return &invalidError{what: "the request body", json: clip(string(text)), want: "an object with Collection, TimeSeries and ValueNames"}
	}
	return h.changeSeriesConfiguration(r, func(c *timeseries.Configuration) error {
		return c.NameValues(in.Collection, in.TimeSeries, in.ValueNames, in.Update)
	})
}

// changeCollection changes the policies of the collection that the URL names.
func (h *handler) changeCollection(r *request, change func(*timeseries.CollectionConfiguration) error) error {
	name := r.params.get("collection")
	if name == "" {
		return &invalidError{what: "parameter collection", want: "the name of a collection"}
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
func (h *handler) changeSeriesConfiguration(r *request, change func(*timeseries.Configuration) error) error {
	if err := h.beginConfiguring(r); err != nil {
		return err
	}
	defer h.endConfiguring()
	record, ok := h.server.Cluster().State().Database(r.dbName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.dbName}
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

func (h *handler) putSeriesConfiguration(r *request, c *timeseries.Configuration) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return h.putRecordField(r, "TimeSeries", text)
}
