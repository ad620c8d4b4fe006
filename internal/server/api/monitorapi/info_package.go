package monitorapi

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// debugFile describes a file in a debug package: its name, a description of its contents, and the
// route whose response it holds.
type debugFile struct{ name, description, route string }

// nodeDebugFiles and databaseDebugFiles must expose no documents and no secrets. That is why the
// database record, which may hold passwords, is not included.
var nodeDebugFiles = []debugFile{
	{"version.json", "server version", "/build/version"},
	{"node.json", "node, operating system and CPU", "/cluster/node-info"},
	{"cluster.json", "cluster topology", "/cluster/topology"},
	{"settings.json", "settings and their sources, without secrets", "/admin/configuration/settings"},
	{"figures.json", "current CPU, memory, request and disk metrics", "/admin/stats"},
	{"history.json", "memory and CPU over the last 30 minutes", "/admin/stats/history"},
	{"memory.json", "memory usage", "/admin/debug/memory/stats"},
	{"operations.json", "server operations", "/admin/operations"},
	{"databases.json", "database names", "/databases?namesOnly=true"},
	{diagnosis.EventsFile, "the event log", "/admin/cluster/events?pageSize=2048"},
	{diagnosis.AlertsFile, "current alerts of the cluster", "/admin/alerts"},
	{"cluster-status.json", "nodes, replicas and their lag", "/admin/cluster/status"},
	{"observer.json", "decisions of the cluster observer", "/admin/cluster/observer/decisions"},
}

var databaseDebugFiles = []debugFile{
	{"stats.json", "database statistics", "/stats/detailed"},
	{"collections.json", "collection sizes", "/collections/stats/detailed"},
	{"settings.json", "database settings, without secrets", "/admin/configuration/settings"},
	{"indexes.json", "index definitions", "/indexes"},
	{"index-stats.json", "index statistics", "/indexes/stats"},
	{"index-errors.json", "indexing errors, which may quote documents", "/indexes/errors"},
	{"operations.json", "database operations", "/operations"},
	{"io.ndjson", "recent disk operations", "/debug/io-metrics?format=file"},
	{"writes.json", "write and commit statistics", "/debug/perf-metrics"},
	{"hints.json", "performance hints", "/debug/performance-hints"},
	{"transactions.json", "open transactions", "/debug/txinfo"},
	{"jobs.json", "background jobs", "/debug/jobs"},
	{"change-feed.json", "change feed consumers", "/debug/change-feed"},
	{"storage.json", "storage report", "/debug/storage/report"},
	{"revisions.json", "revisions configuration", "/revisions/config"},
	{"expiration.json", "expiration configuration", "/expiration/config"},
	{"refresh.json", "refresh configuration", "/refresh/config"},
	{"compression.json", "compression configuration", "/documents-compression/config"},
	{"time-series.json", "time series configuration", "/timeseries/config"},
	{"query-shapes.json", "statistics of queries, without values", "/debug/queries/shapes"},
	{"slow-queries.json", "recent slow queries, without values", "/debug/queries/slow"},
	{"replication.json", "links to the other replicas", "/debug/replication"},
	{"tasks.json", "tasks with their owners and lag", "/tasks/status"},
	{"subscriptions.json", "state of subscriptions, without queries and webhooks", "/subscriptions/status"},
	{"etl.json", "state of ETL tasks", "/etl/stats"},
	{"backups.json", "state of backup tasks, without definitions", "/admin/backups"},
}

// getInfoPackage returns the debug package, a ZIP archive for remote troubleshooting, which the
// route calls "info package". It covers the node and all open databases, or the node and the
// databases named in the request.
func (h *handler) getInfoPackage(r *web.Request) error {
	return h.serveParts(r, "node", h.nodeParts(r.Caller, r.Params.All("database")))
}

// getDatabaseInfoPackage returns the debug package of only the database in the path.
func (h *handler) getDatabaseInfoPackage(r *web.Request) error {
	return h.serveParts(r, r.DB.Name(), h.databaseParts(r.Caller, r.DB.Name(), ""))
}

// getClusterInfoPackage returns an archive with the debug package of each node.
func (h *handler) getClusterInfoPackage(r *web.Request) error {
	p := diagnosis.ClusterPackage{Tag: h.server.NodeTag(), Databases: r.Params.All("database")}
	p.Parts = h.nodeParts(r.Caller, p.Databases)
	for _, n := range h.monitor.ClusterOverview().Nodes {
		if n.Tag != p.Tag {
			p.Peers = append(p.Peers, diagnosis.Peer{Tag: n.Tag, LastReport: n.LastReport.UTC(), Report: n.Record})
		}
	}
	return h.serveArchive(r, "cluster", func(sink diagnosis.Sink) error {
		return h.server.Diagnosis().CollectCluster(r.HTTP.Context(), p, sink)
	})
}

// PeerParts returns the source of the debug package that other nodes get. The requesting node has
// checked that its client is an operator.
func PeerParts(env *web.Env, logs *logbuffer.Handler) diagnosis.PartSource {
	h := &handler{env: env, server: env.Server, now: env.Now, logs: logs}
	operator := access.Caller{Clearance: access.Operator, Via: access.ViaCertificate}
	return func(databases []string) []diagnosis.Part { return h.nodeParts(operator, databases) }
}

// nodeParts returns the parts for the node and the given databases, or else all open databases.
func (h *handler) nodeParts(caller access.Caller, databases []string) []diagnosis.Part {
	parts := append(h.server.Diagnosis().Parts(),
		diagnosis.Part{Name: "log.txt", Description: "recent log messages", Read: h.readLog},
		diagnosis.Part{
			Name: "queries.json", Description: "running queries, without values",
			Read: func(context.Context) ([]byte, error) { return json.Marshal(render.ListRunningShapes(h.env)) },
		},
	)
	for _, file := range nodeDebugFiles {
		parts = append(parts, h.routePart("", file, web.ReportRequest{Route: file.route, Caller: caller}))
	}
	if len(databases) == 0 {
		for _, db := range h.server.OpenDatabases() {
			databases = append(databases, db.Name())
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(databases))) {
		folder := url.PathEscape(name)
		if strings.Trim(folder, ".") == "" {
			folder = "_" + folder // not a valid name, but it must not select another folder
		}
		parts = append(parts, h.databaseParts(caller, name, "databases/"+folder+"/")...)
	}
	return parts
}

func (h *handler) databaseParts(caller access.Caller, database, dir string) (parts []diagnosis.Part) {
	for _, file := range databaseDebugFiles {
		request := web.ReportRequest{Route: "/databases/{db}" + file.route, Database: database, Caller: caller}
		parts = append(parts, h.routePart(dir, file, request))
	}
	return parts
}

// routePart returns a part below dir that holds the response to request.
func (h *handler) routePart(dir string, file debugFile, request web.ReportRequest) diagnosis.Part {
	read := func(ctx context.Context) ([]byte, error) {
		body, err := h.env.Dispatcher.Report(ctx, request)
		if err != nil {
			return nil, err
		}
		return filterPackageFile(file.name, body, withhold.ForName(h.server.Cluster().State(), request.Database))
	}
	return diagnosis.Part{Name: dir + file.name, Description: file.description, Read: read}
}

func (h *handler) readLog(context.Context) ([]byte, error) {
	var b bytes.Buffer
	err := h.writeLog(&b, time.Time{}, h.now().Add(time.Hour))
	return b.Bytes(), err
}

// listedFile is an entry in the list of a debug package's files. Holds describes the contents.
type listedFile struct{ Name, Holds string }

// serveParts responds with an archive of the parts. If the query parameter "list" is true, it
// responds with only their names and descriptions.
func (h *handler) serveParts(r *web.Request, subject string, parts []diagnosis.Part) error {
	listOnly, err := r.BoolParam("list")
	if err != nil {
		return err
	}
	if listOnly {
		var list struct{ Files []listedFile }
		for _, part := range parts {
			list.Files = append(list.Files, listedFile{part.Name, part.Description})
		}
		return r.JSON(list)
	}
	return h.serveArchive(r, subject, func(sink diagnosis.Sink) error {
		return h.server.Diagnosis().Collect(r.HTTP.Context(), parts, sink)
	})
}

// serveArchive responds with a ZIP archive of the files that collect produces. subject becomes part
// of the archive's file name.
func (h *handler) serveArchive(r *web.Request, subject string, collect func(diagnosis.Sink) error) error {
	if err := r.ReserveEstimate(0, packageBytes); err != nil {
		return err
	}
	setDownloadHeaders(r.Response, "application/zip",
		"rookery-info-"+url.PathEscape(subject)+"-"+h.now().UTC().Format("2006-01-02-15-04-05")+".zip")
	archive := zip.NewWriter(web.BodyWriter{Response: r.Response})
	err := collect(func(name string, content []byte) error {
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: h.now().UTC()})
		if err == nil {
			_, err = w.Write(content)
		}
		return err
	})
	if err != nil {
		return err
	}
	return archive.Close()
}
