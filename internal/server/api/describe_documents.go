package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeDocuments() []openapi.Route {
	related := []openapi.Param{
		{"include", "string[]", "paths of properties with document IDs; includes these documents (Includes)"},
		{"revisions", "string[]", "paths of properties with change vectors; includes their revisions (RevisionIncludes)"},
		{"revisionsBefore", "time", "a date; includes the latest revisions up to that date (RevisionIncludes)"},
		{"counter", "string[]", "counters to include, or @all_counters (CounterIncludes)"},
		{"cmpxchg", "string[]", "compare-exchange keys to include, or paths of properties with keys (CompareExchangeValueIncludes)"},
		{"timeseries", "string[]", "time series to include, each with from and to (TimeSeriesIncludes)"},
		{"from", "string[]", "where each range of timeseries begins"},
		{"to", "string[]", "where each range of timeseries ends"},
		{"timeseriestime", "string[]", "names of time series, with timeType=Last, timeValue and timeUnit for each"},
		{"timeType", "string[]", "Last"},
		{"timeValue", "int[]", "how many of timeUnit"},
		{"timeUnit", "string[]", "Second, Minute, Hour, Day, Month …"},
		{"timeseriescount", "string[]", "names of time series, with countType=Last and countValue for each"},
		{"countType", "string[]", "Last"},
		{"countValue", "int[]", "how many entries"},
		{"txMode", "string", "ClusterWide: change vectors are those of atomic guards"},
		metadataOnly,
	}
	return []openapi.Route{
		{
			At: "GET /databases/{db}/docs", Does: "Returns documents by ID, by ID prefix, or the most recently modified ones.",
			Query: append([]openapi.Param{
				{"id", "string[]", "document IDs"},
				{"startsWith", "string", "ID prefix; results are sorted by ID"},
				{"matches", "string", "patterns for the rest of the ID, with * and ?; separate alternatives with |"},
				{"exclude", "string", "patterns of IDs to exclude"},
				{"startAfter", "string", "start after this ID"},
				start, pageSize,
			}, related...),
			Headers: []string{"If-None-Match", "Rookery-Snapshot"}, Gives: []string{"200 Documents", "304", "404 Documents"},
		},
		{
			At: "POST /databases/{db}/docs", Does: "Returns documents by ID, with the IDs in the request body.",
			Query:   append([]openapi.Param{{"loadHash", "string", "for HTTP caches; ignored by the server"}}, related...),
			Headers: []string{"If-None-Match", "Rookery-Snapshot"}, Takes: []string{"{Ids: (string | null)[]}"}, Gives: []string{"200 Documents", "304", "404 Documents"},
		},
		{
			At: "HEAD /databases/{db}/docs", Does: "Returns the change vector of a document in the ETag header, or 404 if the document does not exist.",
			Query: []openapi.Param{documentID}, Headers: []string{"If-None-Match", "Rookery-Snapshot"}, Gives: []string{"200", "304", "404"},
		},
		{
			At: "PUT /databases/{db}/docs", Does: "Stores a document.",
			Query: []openapi.Param{{"id", "string", "the document ID: empty for a GUID; ending with / for a number from the server, with | for an identity"}}, Headers: []string{"If-Match"},
			Takes: []string{"Document"}, Gives: []string{"201 Put"},
		},
		{
			At: "DELETE /databases/{db}/docs", Does: "Deletes a document. Succeeds even if the document does not exist.",
			Query: []openapi.Param{documentID}, Headers: []string{"If-Match"}, Gives: []string{"204"},
		},
		{
			At: "PATCH /databases/{db}/docs", Does: "Patches a document with a script or with JSON Patch (RFC 6902).",
			Query: []openapi.Param{
				documentID,
				{"skipPatchIfChangeVectorMismatch", "bool", "return the status Skipped instead of an error if the change vector does not match If-Match"},
				{"debug", "bool", "include the output and actions of the script"},
				{"test", "bool", "write nothing"},
			},
			Headers: []string{"If-Match", writeIDHeader, triedHeader}, Takes: []string{"{Patch?: Script | null, PatchIfMissing?: Script | null, JsonPatch?: JsonPatch | null}"}, Gives: []string{"200 Patched", "304"},
		},
		{
			At: "POST /databases/{db}/bulk_docs", Does: "Runs a batch of commands in one transaction.",
			Query: []openapi.Param{
				{"numberOfReplicasToWaitFor", "string", "number of other nodes that must have the batch, or majority"},
				{"waitForReplicasTimeout", "span", "how long to wait for them"},
				{"throwOnTimeoutInWaitForReplicas", "bool = true", "whether it is an error when they do not"},
				{"waitForIndexesTimeout", "span", "how long to wait for indexes"},
				{"waitForIndexThrow", "bool", "whether it is an error when they take longer"},
				{"waitForSpecificIndex", "string[]", "which indexes to wait for"},
				{"disableAtomicDocumentWrites", "bool", "in a cluster-wide transaction: no atomic guards"},
				requestID,
			},
			Headers: []string{writeIDHeader, triedHeader}, Takes: []string{"Batch", "multipart/form-data"}, Gives: []string{"201 {Results: object[], TransactionIndex?: int}"},
		},
		{
			At: "POST /databases/{db}/bulk_insert", Does: "Inserts documents from a streamed request body.",
			Query: []openapi.Param{
				{"id", "int", "an ID from operations/next-operation-id, to track the progress"},
				{"skipOverwriteIfUnchanged", "bool", "skip documents that already exist with the same content"},
				nodeTag,
			},
			Takes: []string{"application/json"}, Gives: []string{"204"},
		},
		{
			At: "POST /databases/{db}/multi_get", Does: "Runs several read requests on one snapshot.", Headers: []string{"Rookery-Snapshot"},
			Takes: []string{"{Requests: ({Url: string, Query?: string | null, Method?: string | null, Headers?: object | null, Content?: any} | null)[]}"},
			Gives: []string{"200 {Results: {Result: any, StatusCode: int, Headers: {[name]: string}}[]}"},
		},
		{
			At: "GET /databases/{db}/streams/docs", Does: "Streams documents by ID prefix or in write order.",
			Query: []openapi.Param{
				{"startsWith", "string", "ID prefix; results are sorted by ID"},
				{"matches", "string", "patterns for the rest of the id"},
				{"exclude", "string", "patterns of IDs to exclude"},
				{"startAfter", "string", "start after this ID"},
				{"fromEtag", "int", "all that were written from this etag on, in that order"},
				{"format", "'json' | 'jsonl' | 'csv' | 'array' | 'lines'", "jsonl, lines: a document a line; csv: a table; array: the documents alone"},
				{"field", "string", "a column of the table, given once for each; all that the documents have unless given"},
				forSpreadsheet, spreadsheetDecimal, start, pageSizeAll,
			},
			Headers: []string{"Rookery-Snapshot"}, Gives: []string{"200 {Results: Document[]} | Document[]", "200 application/x-ndjson", "200 text/csv"},
		},
		{At: "GET /databases/{db}/changes", Does: "Sends change notifications over a WebSocket.", Gives: []string{"101", "400 text/plain string"}},
	}
}

func describeSnapshots() []openapi.Route {
	seconds := openapi.Param{"seconds", "int = 10", "duration in seconds, 1 to 30"}
	return []openapi.Route{
		{At: "POST /databases/{db}/snapshots", Does: "Opens a snapshot for use in several requests.", Query: []openapi.Param{seconds}, Gives: []string{"201 Snapshot"}},
		{
			At: "PUT /databases/{db}/snapshots", Does: "Extends a snapshot.", Query: []openapi.Param{seconds},
			Headers: []string{"Rookery-Snapshot"}, Gives: []string{"200 Snapshot"},
		},
		{At: "DELETE /databases/{db}/snapshots", Does: "Closes a snapshot.", Headers: []string{"Rookery-Snapshot"}, Gives: []string{"204"}},
	}
}

func describeQueries() []openapi.Route {
	text := openapi.Param{"query!", "string", "the query"}
	values := openapi.Param{"parameters", "string", "query parameters as a JSON object"}
	format := openapi.Param{"format", "'json' | 'jsonl' | 'csv' | 'array' | 'lines'", "jsonl: a line for each row, as its member Item; csv: a table; array and lines: the rows alone, as an array or one a line"}
	field := openapi.Param{"field", "string", "a column of the table, given once for each; all that the rows have unless given"}
	stream := []string{"200 {Results: Document[], ResultEtag: int, IsStale: bool, IndexName: string, TotalResults: int, IndexTimestamp: string, Includes?: {[id]: Document}, ...} | Document[]", "200 application/x-ndjson", "200 text/csv"}
	debug := openapi.Param{"debug", "'explain' | 'entries'", "explain: show which index would be used, and why; entries: return index entries instead of documents"}
	byQuery := []openapi.Param{
		{"allowStale", "bool", "accept stale results"},
		{"staleTimeout", "string", "how long to wait for the index: milliseconds or a time span such as 00:00:15"},
		{"maxOpsPerSec", "int", "maximum number of documents per second"},
		{"details", "bool", "include details for each document in the result"},
	}
	anySteps := openapi.Param{"ignoreMaxStepsForScript", "bool", "ignore the maximum number of script steps"}
	return []openapi.Route{
		{
			At: "PATCH /databases/{db}/queries", Does: "Starts an operation that patches all documents matching a query.",
			Query: append(byQuery[:4:4], anySteps), Takes: []string{"{Query: Query}"}, Gives: []string{"202 Begun"},
		},
		{
			At: "PATCH /databases/{db}/queries/test", Does: "Tests a patch by query on one document, without saving anything.",
			Query: []openapi.Param{{"id", "string", "ID of the document to test on (default: the first match)"}, anySteps},
			Takes: []string{"{Query: Query}"}, Gives: []string{"200 {TotalResults: int, IndexName: string, IsStale: bool, Hints?: Hint[], Id: string | null, Patched: Patched | null}"},
		},
		{
			At: "DELETE /databases/{db}/queries", Does: "Starts an operation that deletes all documents matching a query.", Query: byQuery,
			Takes: []string{"Query"}, Gives: []string{"202 Begun"},
		},
		{
			At: "POST /databases/{db}/queries", Does: "Runs a query.", Query: []openapi.Param{queryHash, metadataOnly, {"addTimeSeriesNames", "bool", "accepted and ignored"}, debug},
			Headers: []string{"If-None-Match", "Rookery-Snapshot"}, Takes: []string{"Query"}, Gives: []string{"200 Rows | Explained", "304"},
		},
		{
			At: "GET /databases/{db}/queries", Does: "Runs a query from the URL.", Query: []openapi.Param{text, values, start, pageSizeAll, metadataOnly, debug},
			Headers: []string{"If-None-Match", "Rookery-Snapshot"}, Gives: []string{"200 Rows | Explained", "304"},
		},
		{
			At: "POST /databases/{db}/streams/queries", Does: "Streams all results of a query from one snapshot.", Query: []openapi.Param{format, field, forSpreadsheet, spreadsheetDecimal},
			Headers: []string{"Rookery-Snapshot"}, Takes: []string{"Query"}, Gives: stream,
		},
		{
			At: "GET /databases/{db}/streams/queries", Does: "The same with the query in the URL.", Query: []openapi.Param{text, values, start, pageSizeAll, format, field, forSpreadsheet, spreadsheetDecimal},
			Headers: []string{"Rookery-Snapshot"}, Gives: stream,
		},
	}
}
