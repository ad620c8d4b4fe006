package monitorapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// exportRoutes returns the routes for monitoring systems.
func exportRoutes(env *web.Env, o Options) []web.Route {
	h := &exportHandler{env: env, raven: o.Raven}
	exposition := []string{"200 text/plain string", "200 application/vnd.google.protobuf"}
	names := []openapi.Param{{"name", "string[]", "the databases to report; all by default"}}
	results := []string{"200 {PublicServerUrl: string | null, NodeTag: string, Results: object[]}"}
	values := []string{"200 {Results: {OID: string, Value: string | null}[]}"}
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/metrics", Permission: access.Operate,
			Handler:   h.getMetrics,
			Summary:   "Returns the metrics of this node for Prometheus.",
			Responses: exposition,
		},
		{
			Method: "GET", Path: "/admin/monitoring/v1/prometheus", Permission: access.Operate,
			Handler: h.getRavenMetrics,
			Summary: "Returns metrics for Prometheus under RavenDB's names.",
			Query: []openapi.Param{
				{"skipServerMetrics", "bool", "omit the metrics of the node"},
				{"skipDatabasesMetrics", "bool", "omit the metrics of databases"},
				{"skipIndexesMetrics", "bool", "omit the metrics of indexes"},
				{"skipCollectionsMetrics", "bool", "omit the metrics of collections"},
			},
			Responses: exposition,
		},
		{
			Method: "GET", Path: "/admin/monitoring/v1/server", Permission: access.Operate,
			Handler:   h.getServer,
			Summary:   "Returns the metrics of this node for Telegraf.",
			Responses: []string{"200 object"},
		},
		{
			Method: "GET", Path: "/admin/monitoring/v1/databases", Permission: access.Operate,
			Handler:   h.forDatabases((*raven.View).Databases),
			Summary:   "Returns the metrics of open databases for Telegraf.",
			Query:     names,
			Responses: results,
		},
		{
			Method: "GET", Path: "/admin/monitoring/v1/indexes", Permission: access.Operate,
			Handler:   h.forDatabases((*raven.View).Indexes),
			Summary:   "Returns the metrics of indexes for Telegraf.",
			Query:     names,
			Responses: results,
		},
		{
			Method: "GET", Path: "/admin/monitoring/v1/collections", Permission: access.Operate,
			Handler:   h.forDatabases((*raven.View).Collections),
			Summary:   "Returns the sizes of collections for Telegraf.",
			Query:     names,
			Responses: results,
		},
		{
			Method: "GET", Path: "/monitoring/snmp", Permission: access.Operate,
			Handler:   h.withAgent(getSNMPValue),
			Summary:   "Returns the value of an OID.",
			Query:     []openapi.Param{{"oid!", "string", "such as 1.3.6.1.2.1.1.3.0"}},
			Responses: []string{"200 {Value: string}"},
		},
		{
			Method: "GET", Path: "/monitoring/snmp/bulk", Permission: access.Operate,
			Handler:   h.withAgent(getSNMPValues),
			Summary:   "Returns the values of several OIDs.",
			Query:     []openapi.Param{{"oid!", "string[]", "the OIDs"}},
			Responses: values,
		},
		{
			Method: "POST", Path: "/monitoring/snmp/bulk", Permission: access.Operate,
			Handler:   h.withAgent(postSNMPValues),
			Summary:   "Returns the values of the OIDs in the body.",
			Bodies:    []string{"{OIDs: string[]}"},
			Responses: values,
		},
		{
			Method: "GET", Path: "/monitoring/snmp/oids", Permission: access.Operate,
			Handler:   h.withAgent(getSNMPCatalog),
			Summary:   "Lists the OIDs of this node, its databases and their indexes.",
			Responses: []string{"200 {Server: object[], Cluster: object[], Databases: object}"},
		},
	})
}
