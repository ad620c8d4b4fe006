package monitorapi

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/export/raven"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Options holds the sources that the routes report on.
type Options struct {
	Raven   *raven.Exporter
	Traffic *Traffic
	Logs    *logbuffer.Handler
}

// handler holds the dependencies of this package's routes.
type handler struct {
	env      *web.Env
	server   *server.Server
	monitor  *monitor.Service
	executor *executor.Executor
	now      func() time.Time

	traffic   *Traffic
	metrics   metricsCache
	startedAt time.Time
	logs      *logbuffer.Handler
	logConfig atomic.Pointer[logConfiguration] // nil until a client sets it
}

// Routes returns the routes for statistics, logs, traffic and debug packages.
func Routes(env *web.Env, o Options) []web.Route {
	h := &handler{
		env:       env,
		server:    env.Server,
		monitor:   env.Monitor,
		executor:  env.Executor,
		now:       env.Now,
		traffic:   o.Traffic,
		startedAt: time.Now(),
		logs:      o.Logs,
	}
	return slices.Concat(
		h.alertRoutes(),
		h.nodeRoutes(),
		h.metricsHistoryRoutes(),
		exportRoutes(env, o),
		h.diagnosisRoutes(),
		h.databaseRoutes(),
		h.diagnosticRoutes(),
	)
}

// Descriptions of query parameters that several routes share.
var (
	listParam = openapi.Param{"list", "bool", "list the contents instead"}
)

func (h *handler) nodeRoutes() []web.Route {
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/admin/stats", Permission: access.Operate,
			Handler: h.getNodeMetrics,
			Summary: "Returns server metrics: CPU, memory, requests, disk I/O and databases.",
			Responses: []string{`200 {Time: time, Interval: number, Processor: {Cores: int, Process: number | null, Machine: number | null},
				Memory: {Resident: int, Limit: int, Available: int, Severity: string, Parts: {Name: string, Bytes: int}[]},
				Runtime: {Goroutines: int, Heap: int, Collections: int, Paused: number},
				Requests: {Running: int, Total: int, Unsecured: int, PerSecond: number, FailedPerSecond: number, ReceivedPerSecond: number, SentPerSecond: number, AverageDuration: number,
				P50: number, P95: number, P99: number},
				IO: {Type: string, PerSecond: number, BytesPerSecond: number, AverageDuration: number}[],
				Databases: {Name: string, Documents: int, Size: int, Indexes: int, StaleIndexes: int, IndexErrors: int, Queries: int,
					LastProvenRestore: time | null, UnprotectedSec: number | null}[]}`},
		},
		{
			Method: "GET", Path: "/admin/stats/live", Permission: access.Operate,
			Handler:   h.getLiveNodeMetrics,
			Summary:   "Sends server metrics over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/admin/stats/history", Permission: access.Operate,
			Handler: h.getProcessHistory,
			Summary: "Returns CPU and memory metrics of the last 30 minutes.",
			Responses: []string{`200 {Results: {Time: time, Resident: int, Available: int, Process: number | null, Machine: number | null, Goroutines: int, Heap: int, Collections: int,
				Paused: number}[]}`},
		},
		{
			Method: "GET", Path: "/admin/traffic-watch", Permission: access.Operate,
			Handler:   h.getTrafficWatch,
			Summary:   "Sends information about every HTTP request over a WebSocket.",
			Query:     []openapi.Param{{"resourceName", "string", "the name of a database, to report only its requests"}},
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/admin/traffic-watch/configuration", Permission: access.Operate,
			Handler: h.getTrafficWatchConfiguration,
			Summary: "Returns which HTTP requests this node logs.",
			Responses: []string{`200 {TrafficWatchMode: string, Databases: string[] | null, StatusCodes: int[] | null,
				HttpMethods: string[] | null, ChangeTypes: string[] | null, CertificateThumbprints: string[] | null,
				MinimumResponseSizeInBytes: int, MinimumRequestSizeInBytes: int, MinimumDurationInMs: int}`},
		},
		{
			Method: "POST", Path: "/admin/traffic-watch/configuration", Permission: access.Operate,
			Handler: h.postTrafficWatchConfiguration,
			Summary: "Sets which HTTP requests this node logs, until it restarts.",
			Bodies: []string{`{TrafficWatchMode?: string | null, Databases?: string[] | null, StatusCodes?: int[] | null,
				HttpMethods?: string[] | null, ChangeTypes?: string[] | null, CertificateThumbprints?: string[] | null,
				MinimumResponseSizeInBytes?: int | null, MinimumRequestSizeInBytes?: int | null, MinimumDurationInMs?: int | null}`},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/traffic-history", Permission: access.Operate,
			Handler: h.getTrafficHistory,
			Summary: "Returns the number of HTTP requests in each second of the last five minutes.",
			Query: []openapi.Param{
				{"resourceName", "string", "the name of a database, to count only its requests"},
				{"seconds", "int = 300", "how far to go back; 300 at most"},
			},
			Responses: []string{`200 {From: time, To: time, LastRequestId: int, Results: {Time: time, DatabaseName: string, HttpMethod: string, Route: string, ResponseStatusCode: int,
				Count: int, RequestSizeInBytes: int, ResponseSizeInBytes: int, ElapsedMilliseconds: number}[]}`},
		},
		{
			Method: "GET", Path: "/admin/logs/watch", Permission: access.Operate,
			Handler:   h.getLogWatch,
			Summary:   "Sends log messages over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/admin/logs/download", Permission: access.Operate,
			Handler: h.getLogDownload,
			Summary: "Returns recent log messages as a ZIP file.",
			Query: []openapi.Param{
				{"from", "string", "only messages from this time on"}, {"to", "string", "only messages up to this time"},
			},
			Responses: []string{"200 application/zip"},
		},
		{
			Method: "GET", Path: "/admin/logs/configuration", Permission: access.Operate,
			Handler: h.getLogConfiguration,
			Summary: "Returns the log configuration.",
			Responses: []string{
				"200 {CurrentMode: LogMode, Mode: LogMode, Path: string, UseUtcTime: bool, RetentionTime: string, RetentionSize: int | null, Compress: bool, " +
					"Logs: {CurrentMinLevel: string, MinLevel: string}}",
			},
		},
		{
			Method: "POST", Path: "/admin/logs/configuration", Permission: access.Operate,
			Handler: h.postLogConfiguration,
			Summary: "Changes the log configuration until the server restarts.",
			Bodies: []string{
				"{Mode?: LogMode, Logs?: {MinLevel: string}, RetentionTime?: string | null, RetentionSize?: int | null, Compress?: bool, Persist?: bool}",
			},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/configuration/settings", Permission: access.Operate,
			Handler:   h.getNodeSettings,
			Summary:   "Lists the server settings and their sources.",
			Responses: []string{"200 Settings"},
		},
		{
			Method: "GET", Path: "/admin/debug/info-package", Permission: access.Operate,
			Handler:   h.getInfoPackage,
			Summary:   "Returns the debug package of the server and its databases as a ZIP file.",
			Query:     []openapi.Param{{"database", "string[]", "database names (default: all open databases)"}, listParam},
			Responses: []string{"200 application/zip", "200 PackageFiles"},
		},
		{
			Method: "DELETE", Path: "/admin/quarantine", Permission: access.Operate,
			Handler:   h.deleteQuarantine,
			Summary:   "Lets background work on this node try the items again on which it has crashed.",
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/debug/memory/stats", Permission: access.Operate,
			Handler: h.getMemoryStats,
			Summary: "Returns memory usage details.",
			Responses: []string{`200 {Resident: int, Explained: int, Untouched: int, Anonymous: int, Limit: {Bytes: int, Source: string}, Severity: string, Available: int, LowLimit: int,
				Changes: object[], TimesGivenBack: int, AddressSpace: {Used: int, Limit: int, Warning: bool}, Parts: {Name: string, Bytes: int, InMemory: bool}[],
				DataFiles: {Path: string, Mapped: int, Resident: int}[], Databases: {Name: string, PagesHeld: int, PagesUnflushed: int}[], Profile: {[name]: int},
				Budget: MemoryBudget}`},
		},
	})
}

func (h *handler) databaseRoutes() []web.Route {
	failure := openapi.Param{"failure", "string", "check: the request is a health check, which fails on a node that its cluster refuses"}
	return web.InGroup("Database management", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/admin/configuration/settings", Permission: access.AdminDatabase,
			Handler:   h.getDatabaseSettings,
			Summary:   "Lists the effective settings of the database and their sources.",
			Responses: []string{"200 Settings"},
		},
		{
			Method: "GET", Path: "/databases/{db}/stats", Permission: access.ReadDatabase,
			Handler:   h.getStats,
			Summary:   "Returns database statistics.",
			Query:     []openapi.Param{failure, {"wait-for-indexing", "string", "accepted and ignored"}},
			Responses: []string{"200 Stats", "304"},
		},
		{
			Method: "GET", Path: "/databases/{db}/stats/essential", Permission: access.ReadDatabase,
			Handler:   h.getStats,
			Summary:   "Alias of /stats, which newer clients use.",
			Responses: []string{"200 Stats", "304"},
		},
		{
			Method: "GET", Path: "/databases/{db}/stats/detailed", Permission: access.ReadDatabase,
			Handler:   h.getDetailedStats,
			Summary:   "Returns database statistics, including identities and compare-exchange values.",
			Responses: []string{"200 Stats", "304"},
		},
		{
			Method: "GET", Path: "/databases/{db}/stats/live", Permission: access.ReadDatabase,
			Handler:   h.getLiveStats,
			Summary:   "Sends database and index statistics over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/databases/{db}/stats/history", Permission: access.ReadDatabase,
			Handler:   h.getDatabaseHistory,
			Summary:   "Returns the writes, indexing and size of the last five minutes.",
			Responses: []string{"200 {Results: {Time: time, LastEtag: int, Indexed: int, Size: int}[]}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/collections/stats", Permission: access.ReadDatabase,
			Handler:   h.getCollectionStats,
			Summary:   "Returns the number of documents in each collection.",
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 {CountOfDocuments: int, CountOfConflicts: int, Collections: {[name]: int}}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/collections/stats/detailed", Permission: access.ReadDatabase,
			Handler: h.getDetailedCollectionStats,
			Summary: "Returns the number of documents and the size of each collection.",
			Headers: []string{"Rookery-Snapshot"},
			Responses: []string{`200 {CountOfDocuments: int, CountOfConflicts: int, Collections: {[name]: {Name: string, CountOfDocuments: int, Size: Size, DocumentsSize: Size,
				DocumentsSizeBeforeCompression: Size, TombstonesSize: Size, RevisionsSize: Size}}}`},
		},
	})
}

func (h *handler) diagnosticRoutes() []web.Route {
	return web.InGroup("Database diagnostics", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/debug/io-metrics", Permission: access.ReadDatabase,
			Handler: h.getIOMetrics,
			Summary: "Returns disk I/O metrics.",
			Query: []openapi.Param{
				{"pageSize", "int", "maximum number of events"}, {"format", "'json' | 'file'", "file returns a recording for rookery inspect io"},
			},
			Responses: []string{"200 {Database: string, Node: string, Environments: Environment[]}", "200 application/x-ndjson"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/io-metrics/live", Permission: access.ReadDatabase,
			Handler:   h.getLiveIOMetrics,
			Summary:   "Sends disk I/O metrics over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/perf-metrics", Permission: access.ReadDatabase,
			Handler: h.getPerfMetrics,
			Summary: "Returns write and commit metrics, and the longest recent write stalls with their likely cause.",
			Responses: []string{`200 {Transactions: {Count: int, Size: int}, Queue: {Waiting: int}, Batches: {Count: int, Commands: int, Refused: int, LargestBatch: int, Size: int, Duration: number,
				AverageDuration: number, MaxDuration: number, Histogram: Bar[], Recent: {Start: time, Duration: number, Commands: int, Refused: int, Size: int}[]},
				Stalls: {Start: time, Duration: number, Commands: int, Refused: int, Size: int, Cause: string, Index?: string}[]}`},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/performance-hints", Permission: access.ReadDatabase,
			Handler: h.getPerformanceHints,
			Summary: "Lists performance hints.",
			Responses: []string{
				`200 {Results: {Type: string, Title: string, Message: string, Database: string, Environment: string, Count: int, Running: object[], Recent: Event[]}[], TotalResults: int}`,
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/txinfo", Permission: access.AdminDatabase,
			Handler: h.getTransactionInfo,
			Summary: "Lists open transactions, and the requests and snapshots that have been open for a long time, " +
				"with the bytes of journals that they retain.",
			Responses: []string{`200 {Environments: {Name: string, Type: string,
				Transactions: {Kind: 'Read' | 'Write' | 'Commit', Id: int, Count?: int, Age: number, ReplacedAge?: number, PagesHeld?: int, HeldBytes?: int}[]}[],
				Readers: {Request: string, Since: time, TransactionId: int, HeldBytes: int}[]}`},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/jobs", Permission: access.ReadDatabase,
			Handler: h.getJobs,
			Summary: "Lists background jobs with their last and next runs.",
			Responses: []string{
				`200 {Jobs: {Name: string, RunsOn: 'EachNode' | 'OneNode', Enabled: bool, NextRun: time | null, LastRun: JobRun | null, LastFailure: JobRun | null}[]}`,
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/change-feed", Permission: access.ReadDatabase,
			Handler:   h.getChangeFeed,
			Summary:   "Lists change feed consumers with the tombstones they hold back.",
			Responses: []string{"200 {Consumers: {Name: string, Position: int, TombstonesHeldBack: int, Status: string}[]}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/info-package", Permission: access.AdminDatabase,
			Handler:   h.getDatabaseInfoPackage,
			Summary:   "Returns the debug package of a database as a ZIP file.",
			Query:     []openapi.Param{listParam},
			Responses: []string{"200 application/zip", "200 PackageFiles"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/storage/report", Permission: access.ReadDatabase,
			Handler: h.getStorageReport,
			Summary: "Returns the storage report of the database.",
			Query: []openapi.Param{
				{"details", "bool", "read all pages to measure how full they are"},
				{"name", "string", "only the environments of this name: documents, or an index"},
			},
			Responses: []string{"200 StorageReport"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/storage/all-environments/report", Permission: access.ReadDatabase,
			Handler: h.getStorageReport,
			Summary: "Alias of the storage report.",
			Query: []openapi.Param{
				{"details", "bool", "read all pages to measure how full they are"},
				{"name", "string", "only the environments of this name: documents, or an index"},
			},
			Responses: []string{"200 StorageReport"},
		},
	})
}
