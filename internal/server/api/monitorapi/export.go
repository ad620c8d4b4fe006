package monitorapi

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/export/prometheus"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
	"github.com/rookerydb/rookery/internal/server/monitor/export/snmp"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// NewRavenExporter returns the exporter for Options.Raven.
func NewRavenExporter(env *web.Env) *raven.Exporter {
	return raven.New(raven.Options{
		Sampler: env.Monitor.Sampler(), Cluster: env.Server.Cluster(), Config: env.Server.Config(),
		Version: web.ProductVersion, FullVersion: web.CompatibleVersion, StartedAt: env.Server.StartedAt(),
		RunningBackups: env.Backups.RunningCount,
	})
}

// exportHandler holds the dependencies of the routes for monitoring systems.
type exportHandler struct {
	env   *web.Env
	raven *raven.Exporter
}

func (h *exportHandler) seriesMax() int { return h.env.Server.Config().Export.SeriesMax }

func (h *exportHandler) getMetrics(r *web.Request) error {
	format := prometheus.Negotiate(r.Header)
	r.ContentType = string(format)
	latest := h.env.Monitor.Metrics().Latest()
	return prometheus.Write(web.BodyWriter{Response: r.Response}, format, latest, h.seriesMax())
}

func (h *exportHandler) getRavenMetrics(r *web.Request) error {
	var skip raven.Skip
	var errs [4]error
	skip.Server, errs[0] = r.BoolParam("skipServerMetrics")
	skip.Databases, errs[1] = r.BoolParam("skipDatabasesMetrics")
	skip.Indexes, errs[2] = r.BoolParam("skipIndexesMetrics")
	skip.Collections, errs[3] = r.BoolParam("skipCollectionsMetrics")
	if err := cmp.Or(errs[:]...); err != nil {
		return err
	}
	families, dropped := h.raven.View().Families(skip, h.seriesMax())
	format := prometheus.Negotiate(r.Header)
	r.ContentType = string(format)
	w := web.BodyWriter{Response: r.Response}
	if err := prometheus.WriteFamilies(w, format, raven.Prefix, families...); err != nil {
		return err
	}
	return prometheus.WriteFamilies(w, format, metrics.Prefix, export.Dropped(dropped))
}

func (h *exportHandler) getServer(r *web.Request) error { return r.JSON(h.raven.View().Server()) }

// forDatabases returns a handler that reports on the databases that the query string names.
func (h *exportHandler) forDatabases(report func(*raven.View, []string) raven.Results) func(*web.Request) error {
	return func(r *web.Request) error {
		names := r.Params.All("name")
		// Telegraf omits "name=" before the first name, as in "?Shop&name=Stock".
		if first, _, _ := strings.Cut(r.RawQuery, "&"); first != "" && !strings.Contains(first, "=") {
			names = append(names, web.Unescape(first))
		}
		return r.JSON(report(h.raven.View(), names))
	}
}

// withAgent returns a handler that fails unless the SNMP agent runs.
func (h *exportHandler) withAgent(handle func(*web.Request, *raven.Agent) error) func(*web.Request) error {
	return func(r *web.Request) error {
		agent := h.raven.Agent()
		if agent == nil {
			return fault.Errorf(fault.Invalid,
				"the SNMP agent is not running: set Monitoring.Snmp.Enabled=true, or see the log if it is set")
		}
		return handle(r, agent)
	}
}

func getSNMPCatalog(r *web.Request, agent *raven.Agent) error { return r.JSON(agent.Catalog()) }

func getSNMPValue(r *web.Request, agent *raven.Agent) error {
	found, err := findSNMPValue(agent.Tree(), r.Params.Get("oid"))
	if err != nil {
		return err
	}
	if found.Value == nil {
		return fault.Errorf(fault.NotFound, "OID %s has no value: see /monitoring/snmp/oids", found.OID)
	}
	return r.JSON(struct{ Value string }{*found.Value})
}

func getSNMPValues(r *web.Request, agent *raven.Agent) error {
	return writeSNMPValues(r, agent.Tree(), r.Params.All("oid"))
}

func postSNMPValues(r *web.Request, agent *raven.Agent) error {
	var body struct{ OIDs []string }
	if err := r.DecodeBody(&body, `an object with the list "OIDs"`); err != nil {
		return err
	}
	return writeSNMPValues(r, agent.Tree(), body.OIDs)
}

type snmpValue struct {
	OID   string
	Value *string // nil if the OID has no value
}

func findSNMPValue(tree snmp.Tree, text string) (snmpValue, error) {
	oid, err := snmp.ParseOID(text)
	if err != nil {
		return snmpValue{}, err
	}
	found := snmpValue{OID: text}
	if v, ok := tree.Find(oid); ok {
		found.Value = new(fmt.Sprint(v.Value.Data))
	}
	return found, nil
}

func writeSNMPValues(r *web.Request, tree snmp.Tree, oids []string) (err error) {
	if len(oids) == 0 || len(oids) > oidsMax {
		return fault.Errorf(fault.Invalid, "the request has %d OIDs: expected 1 to %d", len(oids), oidsMax)
	}
	results := make([]snmpValue, len(oids))
	for i, oid := range oids {
		if results[i], err = findSNMPValue(tree, oid); err != nil {
			return err
		}
	}
	return r.JSON(struct{ Results []snmpValue }{results})
}
