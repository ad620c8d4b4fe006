package api

// permission is what a route asks of its caller. On a server without certificates every caller has all of them.
type permission uint8

const (
	anyone     permission = iota // also those who have not said who they are
	mayRead                      // read documents of the database in the path
	mayWrite                     // change documents of the database in the path
	mayAdmin                     // change the settings of the database in the path
	anyUser                      // a registered user of any database
	isOperator                   // create, change and delete databases
)

// String returns the permission as the route listing shows it.
func (p permission) String() string {
	return [...]string{"anyone", "database read", "database write", "database admin", "valid user", "operator"}[p]
}

// route is one line of the surface. Paths match without regard to case; {db} stands for one path segment.
type route struct {
	method string
	path   string
	needs  permission
	handle func(*handler, *request) error
}

// routes is the whole HTTP surface. Start reading the API here.
func routes() []route {
	return []route{
		{"GET", "/", anyone, (*handler).getRoot},
		{"GET", "/build/version", anyone, (*handler).getBuildVersion},
		{"GET", "/debug/routes", anyone, (*handler).getRoutes},
		{"GET", "/openapi.json", anyone, (*handler).getOpenAPI},
		{"GET", "/info/tcp", anyUser, (*handler).getInfoTCP},

		{"GET", "/admin/stats", isOperator, (*handler).getNodeFigures},
		{"GET", "/admin/stats/live", isOperator, (*handler).getLiveNodeFigures},
		{"GET", "/admin/stats/history", isOperator, (*handler).getStatsHistory},
		{"GET", "/admin/traffic-watch", isOperator, (*handler).getTrafficWatch},
		{"GET", "/admin/logs/watch", isOperator, (*handler).getLogWatch},
		{"GET", "/admin/logs/download", isOperator, (*handler).getLogDownload},
		{"GET", "/admin/logs/configuration", isOperator, (*handler).getLogConfiguration},
		{"POST", "/admin/logs/configuration", isOperator, (*handler).postLogConfiguration},
		{"GET", "/admin/configuration/settings", isOperator, (*handler).getNodeSettings},
		{"GET", "/admin/debug/info-package", isOperator, (*handler).getInfoPackage},
		{"GET", "/admin/debug/memory/stats", isOperator, (*handler).getMemoryStats},
		{"GET", "/debug/queries/running", isOperator, (*handler).getRunningQueries},
		{"GET", "/debug/queries/running/live", isOperator, (*handler).getLiveRunningQueries},

		{"GET", "/topology", anyUser, (*handler).getDatabaseTopology},
		{"GET", "/cluster/topology", anyUser, (*handler).getClusterTopology},
		{"GET", "/cluster/node-info", anyUser, (*handler).getNodeInfo},
		{"GET", "/rachis/waitfor", anyUser, (*handler).awaitIndex},
		{"GET", "/admin/cluster/status", isOperator, (*handler).getClusterStatus},
		{"GET", "/admin/cluster/log", isOperator, (*handler).getClusterLog},
		{"GET", "/admin/debug/node/ping", isOperator, (*handler).pingNodes},
		{"PUT", "/admin/cluster/node", isOperator, (*handler).putNode},
		{"POST", "/admin/cluster/node", isOperator, (*handler).moveNode},
		{"DELETE", "/admin/cluster/node", isOperator, (*handler).deleteNode},
		{"POST", "/admin/cluster/promote", isOperator, (*handler).promoteNode},
		{"POST", "/admin/cluster/demote", isOperator, (*handler).demoteNode},
		{"POST", "/admin/cluster/bootstrap", isOperator, (*handler).bootstrapCluster},
		{"POST", "/admin/cluster/reelect", isOperator, (*handler).reelectLeader},
		{"POST", "/admin/cluster/timeout", isOperator, (*handler).startElection},
		{"POST", consolePath, isOperator, (*handler).postConsole},

		{"GET", "/databases", anyUser, (*handler).getDatabases},
		{"GET", "/admin/databases", isOperator, (*handler).getDatabaseRecord},
		{"PUT", "/admin/databases", isOperator, (*handler).putDatabase},
		{"DELETE", "/admin/databases", isOperator, (*handler).deleteDatabases},
		{"POST", "/admin/databases/enable", isOperator, (*handler).enableDatabases},
		{"POST", "/admin/databases/disable", isOperator, (*handler).disableDatabases},
		{"POST", "/admin/databases/set-lock", isOperator, (*handler).setDatabaseLock},
		{"PUT", "/admin/databases/node", isOperator, (*handler).putReplica},
		{"POST", "/admin/databases/promote", isOperator, (*handler).promoteReplica},
		{"POST", "/admin/replication/conflicts/solver", isOperator, (*handler).postConflictSolver},
		{"POST", "/admin/databases/reorder", isOperator, (*handler).reorderMembers},
		{"POST", "/admin/databases/topology/modify", isOperator, (*handler).modifyTopology},
		{"POST", "/admin/compact", isOperator, (*handler).postCompact},

		{"GET", "/operations/state", anyUser, (*handler).getOperationState},
		{"GET", "/admin/operations", isOperator, (*handler).getOperations},
		{"GET", "/admin/operations/next-operation-id", isOperator, (*handler).getNextOperationID},
		{"POST", "/admin/operations/kill", isOperator, (*handler).killOperation},
		{"GET", "/databases/{db}/operations", mayRead, (*handler).getOperations},
		{"GET", "/databases/{db}/operations/state", mayRead, (*handler).getOperationState},
		{"GET", "/databases/{db}/operations/next-operation-id", mayRead, (*handler).getNextOperationID},
		{"POST", "/databases/{db}/operations/kill", mayWrite, (*handler).killOperation},
		{"POST", "/admin/secrets", isOperator, (*handler).postSecret},
		{"GET", "/admin/secrets/generate", isOperator, (*handler).getNewSecret},

		{"GET", "/databases/{db}/healthcheck", mayRead, (*handler).getHealth},
		{"GET", "/databases/{db}/info/tcp", mayRead, (*handler).getInfoTCP},
		{"GET", "/databases/{db}/admin/record", mayAdmin, (*handler).getOwnRecord},
		{"GET", "/databases/{db}/admin/configuration/settings", mayAdmin, (*handler).getDatabaseSettings},
		{"PUT", "/databases/{db}/admin/configuration/settings", mayAdmin, (*handler).putSettings},
		{"GET", "/databases/{db}/configuration/client", mayRead, (*handler).getClientConfiguration},
		{"PUT", "/databases/{db}/admin/configuration/client", mayAdmin, (*handler).putClientConfiguration},

		{"GET", "/databases/{db}/stats", mayRead, (*handler).getStats},
		{"GET", "/databases/{db}/stats/essential", mayRead, (*handler).getStats},
		{"GET", "/databases/{db}/stats/detailed", mayRead, (*handler).getDetailedStats},
		{"GET", "/databases/{db}/stats/live", mayRead, (*handler).getLiveStats},
		{"GET", "/databases/{db}/collections/stats", mayRead, (*handler).getCollectionStats},
		{"GET", "/databases/{db}/collections/stats/detailed", mayRead, (*handler).getDetailedCollectionStats},

		{"GET", "/databases/{db}/debug/io-metrics", mayRead, (*handler).getIOMetrics},
		{"GET", "/databases/{db}/debug/io-metrics/live", mayRead, (*handler).getLiveIOMetrics},
		{"GET", "/databases/{db}/debug/perf-metrics", mayRead, (*handler).getPerfMetrics},
		{"GET", "/databases/{db}/debug/performance-hints", mayRead, (*handler).getPerformanceHints},
		{"GET", "/databases/{db}/debug/txinfo", mayRead, (*handler).getTransactionInfo},
		{"GET", "/databases/{db}/debug/jobs", mayRead, (*handler).getJobs},
		{"GET", "/databases/{db}/debug/change-feed", mayRead, (*handler).getChangeFeed},
		{"GET", "/databases/{db}/debug/replication", mayRead, (*handler).getReplication},
		{"GET", "/databases/{db}/debug/info-package", mayAdmin, (*handler).getDatabaseInfoPackage},
		{"GET", "/databases/{db}/debug/queries/running", mayRead, (*handler).getRunningQueries},
		{"GET", "/databases/{db}/debug/queries/running/live", mayRead, (*handler).getLiveRunningQueries},
		{"POST", "/databases/{db}/debug/queries/kill", mayWrite, (*handler).killQuery},
		{"GET", "/databases/{db}/debug/storage/report", mayRead, (*handler).getStorageReport},
		{"GET", "/databases/{db}/debug/storage/all-environments/report", mayRead, (*handler).getStorageReport},

		{"GET", "/databases/{db}/changes", mayRead, (*handler).getChanges},

		{"GET", "/databases/{db}/docs", mayRead, (*handler).getDocuments},
		{"POST", "/databases/{db}/docs", mayRead, (*handler).postDocuments},
		{"HEAD", "/databases/{db}/docs", mayRead, (*handler).headDocument},
		{"PUT", "/databases/{db}/docs", mayWrite, (*handler).putDocument},
		{"DELETE", "/databases/{db}/docs", mayWrite, (*handler).deleteDocument},
		{"PATCH", "/databases/{db}/docs", mayWrite, (*handler).patchDocument},
		{"POST", "/databases/{db}/bulk_docs", mayWrite, (*handler).postBulkDocs},
		{"POST", "/databases/{db}/bulk_insert", mayWrite, (*handler).postBulkInsert},
		{"POST", "/databases/{db}/multi_get", mayRead, (*handler).postMultiGet},
		{"POST", "/databases/{db}/snapshots", mayRead, (*handler).postSnapshot},
		{"PUT", "/databases/{db}/snapshots", mayRead, (*handler).putSnapshot},
		{"DELETE", "/databases/{db}/snapshots", mayRead, (*handler).deleteSnapshot},
		{"GET", "/databases/{db}/queries", mayRead, (*handler).getQuery},
		{"POST", "/databases/{db}/queries", mayRead, (*handler).postQuery},
		{"PATCH", "/databases/{db}/queries", mayWrite, (*handler).patchByQuery},
		{"PATCH", "/databases/{db}/queries/test", mayWrite, (*handler).testByQuery},
		{"DELETE", "/databases/{db}/queries", mayWrite, (*handler).deleteByQuery},

		{"PUT", "/databases/{db}/indexes", mayWrite, (*handler).putIndexes},
		{"PUT", "/databases/{db}/admin/indexes", mayAdmin, (*handler).putIndexes},
		{"GET", "/databases/{db}/indexes", mayRead, (*handler).getIndexes},
		{"DELETE", "/databases/{db}/indexes", mayWrite, (*handler).deleteIndex},
		{"RESET", "/databases/{db}/indexes", mayWrite, (*handler).resetIndex},
		{"POST", "/databases/{db}/indexes/has-changed", mayRead, (*handler).postIndexChanged},
		{"POST", "/databases/{db}/indexes/test", mayRead, (*handler).postIndexTest},
		{"POST", "/databases/{db}/indexes/set-lock", mayWrite, (*handler).postIndexLock},
		{"POST", "/databases/{db}/indexes/set-priority", mayWrite, (*handler).postIndexPriority},
		{"POST", "/databases/{db}/admin/indexes/stop", mayAdmin, (*handler).postStopIndexes},
		{"POST", "/databases/{db}/admin/indexes/start", mayAdmin, (*handler).postStartIndexes},
		{"POST", "/databases/{db}/admin/indexes/disable", mayAdmin, (*handler).postDisableIndex},
		{"POST", "/databases/{db}/admin/indexes/enable", mayAdmin, (*handler).postEnableIndex},
		{"GET", "/databases/{db}/indexes/status", mayRead, (*handler).getIndexStatus},
		{"GET", "/databases/{db}/indexes/stats", mayRead, (*handler).getIndexStats},
		{"GET", "/databases/{db}/indexes/errors", mayRead, (*handler).getIndexErrors},
		{"DELETE", "/databases/{db}/indexes/errors", mayWrite, (*handler).deleteIndexErrors},
		{"GET", "/databases/{db}/indexes/performance", mayRead, (*handler).getIndexPerformance},
		{"GET", "/databases/{db}/indexes/performance/live", mayRead, (*handler).getLiveIndexPerformance},
		{"GET", "/databases/{db}/indexes/map-reduce", mayRead, (*handler).getMapReduce},
		{"GET", "/databases/{db}/indexes/terms", mayRead, (*handler).getIndexTerms},
		{"GET", "/databases/{db}/analyzers", mayRead, (*handler).getAnalyzers},
		{"PUT", "/databases/{db}/admin/analyzers", mayAdmin, (*handler).putAnalyzers},
		{"DELETE", "/databases/{db}/admin/analyzers", mayAdmin, (*handler).deleteAnalyzer},
		{"GET", "/databases/{db}/sorters", mayRead, (*handler).getSorters},
		{"PUT", "/databases/{db}/admin/sorters", mayAdmin, (*handler).putSorters},
		{"DELETE", "/databases/{db}/admin/sorters", mayAdmin, (*handler).deleteSorter},
		{"GET", "/admin/analyzers", isOperator, (*handler).getAnalyzers}, // those of all databases
		{"PUT", "/admin/analyzers", isOperator, (*handler).putAnalyzers},
		{"DELETE", "/admin/analyzers", isOperator, (*handler).deleteAnalyzer},
		{"GET", "/admin/sorters", isOperator, (*handler).getSorters},
		{"PUT", "/admin/sorters", isOperator, (*handler).putSorters},
		{"DELETE", "/admin/sorters", isOperator, (*handler).deleteSorter},

		{"GET", "/databases/{db}/attachments", mayRead, (*handler).getAttachment},
		{"POST", "/databases/{db}/attachments", mayRead, (*handler).postAttachment},
		{"PUT", "/databases/{db}/attachments", mayWrite, (*handler).putAttachment},
		{"DELETE", "/databases/{db}/attachments", mayWrite, (*handler).deleteAttachment},
		{"POST", "/databases/{db}/attachments/bulk", mayRead, (*handler).postAttachments},
		{"GET", "/databases/{db}/streams/docs", mayRead, (*handler).getDocumentStream},
		{"GET", "/databases/{db}/streams/queries", mayRead, (*handler).getQueryStream},
		{"POST", "/databases/{db}/streams/queries", mayRead, (*handler).postQueryStream},

		{"GET", "/databases/{db}/revisions", mayRead, (*handler).getRevisions},
		{"GET", "/databases/{db}/revisions/bin", mayRead, (*handler).getRevisionsBin},
		{"GET", "/databases/{db}/revisions/count", mayRead, (*handler).getRevisionCount},
		{"GET", "/databases/{db}/revisions/config", mayRead, (*handler).getRevisionsConfiguration},
		{"POST", "/databases/{db}/admin/revisions/config", mayAdmin, (*handler).postRevisionsConfiguration},
		{"POST", "/databases/{db}/admin/revisions/config/enforce", mayAdmin, (*handler).postEnforceRevisions},
		{"DELETE", "/databases/{db}/admin/revisions", mayAdmin, (*handler).deleteRevisions},
		{"POST", "/databases/{db}/revisions/revert", mayAdmin, (*handler).postRevert},
		{"POST", "/databases/{db}/revisions/revert/docs", mayWrite, (*handler).postRevertDocuments},
		{"GET", "/databases/{db}/revisions/conflicts/config", mayRead, (*handler).getConflictRevisionsConfiguration},
		{"POST", "/databases/{db}/admin/revisions/conflicts/config", mayAdmin, (*handler).postConflictRevisionsConfiguration},
		{"GET", "/databases/{db}/replication/conflicts", mayRead, (*handler).getConflicts},
		{"GET", "/databases/{db}/expiration/config", mayRead, (*handler).getExpirationConfiguration},
		{"POST", "/databases/{db}/admin/expiration/config", mayAdmin, (*handler).postExpirationConfiguration},
		{"GET", "/databases/{db}/refresh/config", mayRead, (*handler).getRefreshConfiguration},
		{"POST", "/databases/{db}/admin/refresh/config", mayAdmin, (*handler).postRefreshConfiguration},
		{"GET", "/databases/{db}/documents-compression/config", mayRead, (*handler).getCompressionConfiguration},
		{"POST", "/databases/{db}/admin/documents-compression/config", mayAdmin, (*handler).postCompressionConfiguration},

		{"GET", "/databases/{db}/timeseries", mayRead, (*handler).getTimeSeries},
		{"POST", "/databases/{db}/timeseries", mayWrite, (*handler).postTimeSeries},
		{"GET", "/databases/{db}/timeseries/ranges", mayRead, (*handler).getTimeSeriesRanges},
		{"GET", "/databases/{db}/timeseries/stats", mayRead, (*handler).getTimeSeriesStats},
		{"GET", "/databases/{db}/timeseries/config", mayRead, (*handler).getTimeSeriesConfiguration},
		{"POST", "/databases/{db}/timeseries/names/config", mayAdmin, (*handler).postTimeSeriesNames},
		{"POST", "/databases/{db}/admin/timeseries/config", mayAdmin, (*handler).postTimeSeriesConfiguration},
		{"PUT", "/databases/{db}/admin/timeseries/policy", mayAdmin, (*handler).putTimeSeriesPolicy},
		{"DELETE", "/databases/{db}/admin/timeseries/policy", mayAdmin, (*handler).deleteTimeSeriesPolicy},
		{"GET", "/databases/{db}/counters", mayRead, (*handler).getCounters},
		{"POST", "/databases/{db}/counters", mayWrite, (*handler).postCounters},

		{"GET", "/databases/{db}/hilo/next", mayWrite, (*handler).getNextHiLo},
		{"PUT", "/databases/{db}/hilo/return", mayWrite, (*handler).putReturnHiLo},
		{"POST", "/databases/{db}/identity/next", mayWrite, (*handler).postNextIdentity},
		{"POST", "/databases/{db}/identity/seed", mayWrite, (*handler).postSeedIdentity},
		{"GET", "/databases/{db}/debug/identities", mayRead, (*handler).getIdentities},
		{"GET", "/databases/{db}/cmpxchg", mayRead, (*handler).getCompareExchange},
		{"PUT", "/databases/{db}/cmpxchg", mayWrite, (*handler).putCompareExchange},
		{"DELETE", "/databases/{db}/cmpxchg", mayWrite, (*handler).deleteCompareExchange},
		{"POST", "/databases/{db}/admin/transactions/start-recording", mayAdmin, (*handler).postStartRecording},
		{"POST", "/databases/{db}/admin/transactions/stop-recording", mayAdmin, (*handler).postStopRecording},
		{"POST", "/databases/{db}/transactions/replay", mayAdmin, (*handler).postReplay},
		{"GET", "/databases/{db}/smuggler/export", mayRead, (*handler).getExport},
		{"POST", "/databases/{db}/smuggler/export", mayRead, (*handler).postExport},
		{"POST", "/databases/{db}/smuggler/import", mayAdmin, (*handler).postImport}, // a file may hold the database's settings
		{"POST", "/databases/{db}/studio/sample-data", mayWrite, (*handler).postSampleData},
		{"GET", "/databases/{db}/studio/collections/preview", mayRead, (*handler).getPreview},
		{"GET", "/databases/{db}/studio/collections/fields", mayRead, (*handler).getCollectionFields},
	}
}
