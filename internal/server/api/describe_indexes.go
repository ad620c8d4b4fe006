package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeIndexes() []openapi.Route {
	name := openapi.Param{"name!", "string", "the name of an index, in any case"}
	one := openapi.Param{"name", "string", "index name (default: all)"}
	some := openapi.Param{"name", "string[]", "index names (default: all)"}
	wide := openapi.Param{"clusterWide", "bool", "accepted: what is decided holds for all nodes"}
	put := []string{"{Indexes: IndexDefinition[]}"}
	made := []string{"201 {Results: {Index: string, RaftCommandIndex: int}[]}"}
	return append(describeCode(), []openapi.Route{
		{At: "PUT /databases/{db}/indexes", Does: "Creates or updates indexes.", Query: []openapi.Param{requestID}, Takes: put, Gives: made},
		{At: "PUT /databases/{db}/admin/indexes", Does: "Creates or updates indexes. Requires the permission that C# definitions need in RavenDB.", Query: []openapi.Param{requestID}, Takes: put, Gives: made},
		{
			At: "GET /databases/{db}/indexes", Does: "Returns one index definition or all of them.", Gives: []string{"200 {Results: (IndexDefinition | string)[]}", "404"},
			Query: []openapi.Param{one, start, pageSize, {"namesOnly", "bool", "answer with names alone"}},
		},
		{At: "DELETE /databases/{db}/indexes", Does: "Deletes an index. Succeeds even if the index does not exist.", Query: []openapi.Param{name, requestID}, Gives: []string{"204"}},
		{At: "RESET /databases/{db}/indexes", Does: "Resets an index.", Query: []openapi.Param{name, {"mode", "'InPlace' | 'SideBySide'", "SideBySide keeps the old index until the new one is up to date"}, requestID}, Gives: []string{"200 {Index: string}"}},
		{
			At: "POST /databases/{db}/indexes/has-changed", Does: "Checks whether an index definition differs from the existing one.",
			Takes: []string{"IndexDefinition"}, Gives: []string{"200 {Changed: bool}"},
		},
		{
			At: "POST /databases/{db}/indexes/test", Does: "Tests an index definition on some documents, without saving anything.",
			Takes: []string{"{Definition: IndexDefinition, Documents?: int | null, Ids?: string[] | null, Query?: string | null, QueryParameters?: object | null, Start?: int | null, PageSize?: int | null}"},
			Gives: []string{"200 IndexTest"},
		},
		{
			At: "POST /databases/{db}/indexes/set-lock", Does: "Sets the lock mode of indexes.", Query: []openapi.Param{requestID},
			Takes: []string{"{IndexNames: string[], Mode: 'Unlock' | 'LockedIgnore' | 'LockedError'}"}, Gives: []string{"204"},
		},
		{
			At: "POST /databases/{db}/indexes/set-priority", Does: "Sets the priority of indexes.", Query: []openapi.Param{requestID},
			Takes: []string{"{IndexNames: string[], Priority: 'Low' | 'Normal' | 'High'}"}, Gives: []string{"204"},
		},
		{At: "POST /databases/{db}/admin/indexes/stop", Does: "Pauses one index or all indexes until the database reloads.", Query: []openapi.Param{one}, Gives: []string{"204"}},
		{At: "POST /databases/{db}/admin/indexes/start", Does: "Resumes one index or all indexes.", Query: []openapi.Param{one}, Gives: []string{"204"}},
		{At: "POST /databases/{db}/admin/indexes/disable", Does: "Disables an index.", Query: []openapi.Param{name, wide, requestID}, Gives: []string{"204"}},
		{At: "POST /databases/{db}/admin/indexes/enable", Does: "Enables an index.", Query: []openapi.Param{name, wide, requestID}, Gives: []string{"204"}},
		{
			At: "GET /databases/{db}/indexes/status", Does: "Returns the status of all indexes.",
			Gives: []string{`200 {Status: 'Running' | 'Paused', Indexes: {Name: string, Status: 'Running' | 'Paused' | 'Disabled'}[]}`},
		},
		{At: "GET /databases/{db}/indexes/stats", Does: "Returns statistics of one index or of all indexes.", Query: []openapi.Param{some}, Gives: []string{"200 {Results: IndexStats[]}", "404"}},
		{
			At: "GET /databases/{db}/indexes/errors", Does: "Lists recent indexing errors.", Query: []openapi.Param{some},
			Gives: []string{`200 {Results: {Name: string, Errors: IndexError[]}[]}`, "404"},
		},
		{At: "GET /databases/{db}/indexes/performance", Does: "Returns performance data of recent indexing batches.", Query: []openapi.Param{some}, Gives: []string{"200 {Results: IndexPerformance[]}", "404"}},
		{At: "GET /databases/{db}/indexes/performance/live", Does: "The same on a WebSocket, as it comes.", Query: []openapi.Param{some}, Gives: []string{"101", "400 text/plain string"}},
		{At: "DELETE /databases/{db}/indexes/errors", Does: "Clears the indexing errors.", Query: []openapi.Param{some}, Gives: []string{"204"}},
		{
			At: "GET /databases/{db}/indexes/map-reduce", Does: "Returns the reduce tree of a map-reduce index.", Gives: []string{"200 MapReduce", "404"},
			Query: []openapi.Param{
				name,
				{"docId", "string", "the id of a document: the ways from it to all results that it has a part in"},
				{"key", "string", "JSON: an array with what the rows of a result have in common, such as [\"London\"]"},
				{"through", "int = 0", "the Number of an item, to go through it to the rows; else the way ends at the root"},
				{"pageSize", "int = 100", "how many results are listed, without docId and key"},
			},
		},
		{
			At: "GET /databases/{db}/indexes/terms", Does: "Lists the terms of an index field.", Gives: []string{"200 {Terms: string[], ResultEtag: int, IndexName: string}", "404"},
			Query: []openapi.Param{
				name, {"field!", "string", "the name of a field"}, {"fromValue", "string", "start after this term"}, {"pageSize", "int | ''", "how many at most"},
			},
		},
	}...)
}

// describeCode describes the routes of analyzers and sorters, each of which is there for a database and for all.
func describeCode() (all []openapi.Route) {
	all = append(all, openapi.Route{
		At: "POST /databases/{db}/analyzers/test", Does: "Returns the terms that the code of an analyzer makes of a text, without saving anything.",
		Takes: []string{"{Code: string, Text: string, Name?: string}"}, Gives: []string{"200 {Terms: string[], Truncated: bool}"},
	})
	name := openapi.Param{"name!", "string", "its name, in any case"}
	for _, of := range [...]struct{ path, read, whose string }{
		{"/databases/{db}", "/databases/{db}", "that the database has, its own and those of all"}, {"", "/admin", "of all databases"},
	} {
		for _, kind := range [...]struct{ path, member, does string }{
			{"analyzers", "Analyzers", "analyzers, which cut texts into terms: a recipe, or C# text that amounts to one"},
			{"sorters", "Sorters", "sorters, which order by custom(field, 'name'): functions in JavaScript"},
		} {
			body := "{" + kind.member + ": Code[]}"
			all = append(all,
				openapi.Route{At: "GET " + of.read + "/" + kind.path, Does: "Lists the " + kind.path + " " + of.whose + ".", Gives: []string{"200 " + body}},
				openapi.Route{
					At: "PUT " + of.path + "/admin/" + kind.path, Does: "Puts " + kind.does + ".", Query: []openapi.Param{requestID}, Takes: []string{body}, Gives: []string{"201"},
				},
				openapi.Route{
					At: "DELETE " + of.path + "/admin/" + kind.path, Does: "Deletes one. Succeeds even if it does not exist.", Query: []openapi.Param{name, requestID}, Gives: []string{"204"},
				},
			)
		}
	}
	return all
}

func indexTypes() []openapi.Type {
	return []openapi.Type{
		{Name: "Code", Is: `{Name: string, Code: string, ServerWide?: bool, ...}`},
		{Name: "IndexDefinition", Is: `{Name: string, Maps: string[], Reduce?: string | null, Fields?: {[field]: object | null} | null, Configuration?: {[key]: string | null} | null, ...}`},
		{Name: "IndexStats", Is: `{Name: string, MapAttempts: int, MapSuccesses: int, MapErrors: int, MapReferenceAttempts: int | null, MapReferenceSuccesses: int | null,
			MapReferenceErrors: int | null, ReduceAttempts: int | null, ReduceSuccesses: int | null, ReduceErrors: int | null, ReduceOutputCollection: string | null,
			ReduceOutputReferencePattern: string | null, PatternReferencesCollectionName: string | null, MappedPerSecondRate: number, ReducedPerSecondRate: number,
			MaxNumberOfOutputsPerDocument: int, Collections: {[collection]: {LastProcessedDocumentEtag: int, LastProcessedTombstoneEtag: int, DocumentLag: int, TombstoneLag: int}},
			LastQueryingTime: time | null, IsStale: bool, State: string, LockMode: string, Priority: string, Type: string, SourceType: string, LastIndexingTime: time | null,
			CreatedTimestamp: time | null, SearchEngineType: string, Status: string, EntriesCount: int, ErrorsCount: int, IsTestIndex: bool, Stale: bool}`},
		{Name: "IndexPerformance", Means: "What an index did, oldest first; of Lost batches nothing is known any more.", Is: `{Name: string, Lost: int, Performance: {Id: int, Batches: int, Started: time,
			Completed: time, DurationInMs: number, InputCount: int, SuccessCount: int, FailedCount: int, OutputCount: int, RemovedCount: int, ChangedResults: int, Size: int,
			EndedBy: 'Done' | 'Bytes' | 'Time' | 'Close' | 'Error', Error: string | null, Details: Took}[]}`},
		{Name: "IndexError", Is: `{Timestamp: time, Document: string | null, Action: string, Error: string}`},
		{Name: "IndexTest", Means: "What a definition makes of some documents. ReduceResults is null without a reduce.", Is: `{Documents: int, EndedBy: 'Done' | 'Bytes' | 'Time', Fields: string[],
			MapResults: {Document: string, Rows: object[]}[], ReduceResults: object[] | null, AllReduceResults: bool, Errors: IndexError[], QueryResults: Rows | null}`},
		{Name: "MapReduce", Means: "Results of an index, and how they come about. Of Size bytes, more than 4096 are null; a Size of 0 is where the reduce has failed.", Is: `{Name: string, CountOfResults: int,
			CountOfDocuments: int, Results: {Key: any[], Result: object | null, Row: object | null,
			Nodes: {Level: int, Chosen: int, Items: {Number: int, Document: string | null, Rows: int, Value: object | null, Size: int}[]}[]}[]}`},
		{Name: "Took", Is: `{Name: string, DurationInMs: number, Operations: Took[]}`},
	}
}
