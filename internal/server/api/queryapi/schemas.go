package queryapi

import "github.com/rookerydb/rookery/internal/server/openapi"

// IndexTypes returns the request and response schemas of the index routes. Package openapi explains
// the notation.
func IndexTypes() []openapi.Type {
	return []openapi.Type{
		{Name: "Code", Definition: `{Name: string, Code: string, ServerWide?: bool, ...}`},
		{
			Name: "IndexDefinition",
			Definition: `{Name: string, Maps: string[], Reduce?: string | null, Fields?: {[field]: object | null} | null, Configuration?: {[key]: string | null} | null,
			AdditionalSources?: object | null, AdditionalAssemblies?: any[] | null, CompoundFields?: any[] | null,
			OutputReduceToCollection?: string | null, ReduceOutputIndex?: int | null,
			PatternForOutputReduceToCollectionReferences?: string | null, PatternReferencesCollectionName?: string | null,
			LockMode?: string | null, Priority?: string | null, State?: string | null, DeploymentMode?: string | null,
			Type?: string | null, SourceType?: string | null, ArchivedDataProcessingBehavior?: string | null, ...}`,
		},
		{Name: "IndexStats", Definition: `{Name: string, MapAttempts: int, MapSuccesses: int, MapErrors: int, MapReferenceAttempts: int | null, MapReferenceSuccesses: int | null,
			MapReferenceErrors: int | null, ReduceAttempts: int | null, ReduceSuccesses: int | null, ReduceErrors: int | null, ReduceOutputCollection: string | null,
			ReduceOutputReferencePattern: string | null, PatternReferencesCollectionName: string | null, MappedPerSecondRate: number, ReducedPerSecondRate: number,
			MaxNumberOfOutputsPerDocument: int, Collections: {[collection]: {LastProcessedDocumentEtag: int, LastProcessedTombstoneEtag: int, DocumentLag: int, TombstoneLag: int}},
			LastQueryingTime: time | null, IsStale: bool, State: string, LockMode: string, Priority: string, Type: string, SourceType: string, LastIndexingTime: time | null,
			CreatedTimestamp: time | null, SearchEngineType: string, Status: string, EntriesCount: int, ErrorsCount: int, IsTestIndex: bool, Stale: bool,
			Compounds?: {Fields: string[], IsComplete: bool}[]}`},
		{Name: "IndexPerformance", Description: "The recent batches of an index, oldest first. Lost counts the batches that are no longer recorded.", Definition: `{Name: string, Lost: int, Performance: {Id: int, Batches: int, Started: time,
			Completed: time, DurationInMs: number, InputCount: int, SuccessCount: int, FailedCount: int, OutputCount: int, RemovedCount: int, ChangedResults: int, Size: int,
			EndedBy: 'Done' | 'Bytes' | 'Time' | 'Close' | 'Error', Error: string | null, Details: Took}[]}`},
		{Name: "IndexError", Definition: `{Timestamp: time, Document: string | null, Action: string, Error: string}`},
		{Name: "IndexTest", Description: "The output of a definition for some documents. ReduceResults is null without a reduce.", Definition: `{Documents: int, EndedBy: 'Done' | 'Bytes' | 'Time', Fields: string[],
			MapResults: {Document: string, Rows: object[]}[], ReduceResults: object[] | null, AllReduceResults: bool, Errors: IndexError[], QueryResults: Rows | null}`},
		// Chosen is the index in Items through which the path continues, or -1 if it ends there.
		{Name: "MapReduce", Description: "Reduce results with their trees. A value above 4,096 bytes is null, and a Size of 0 means that the reduce failed.", Definition: `{Name: string, CountOfResults: int,
			CountOfDocuments: int, Results: {Key: any[], Result: object | null, Row: object | null,
			Nodes: {Level: int, Chosen: int, Items: {Number: int, Document: string | null, Rows: int, Value: object | null, Size: int}[]}[]}[]}`},
		// Took is the timing of an indexing batch or of one of its steps.
		{Name: "Took", Definition: `{Name: string, DurationInMs: number, Operations: Took[]}`},
	}
}
