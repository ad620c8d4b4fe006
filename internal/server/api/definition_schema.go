package api

import (
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

// The types of the HTTP API leave these nested objects open, because clients add properties to them.
// The schemas of files list their properties, to detect misspellings.
const (
	indexFileProperties = `Fields?: {[field]: {Indexing?: string | null, Storage?: string | null,
		Analyzer?: string | null, TermVector?: string | null, Suggestions?: bool | null,
		Vector?: {SourceEmbeddingType?: string | null, DestinationEmbeddingType?: string | null, Dimensions?: int | null,
			NumberOfEdges?: int | null, NumberOfCandidatesForIndexing?: int | null} | null,
		Spatial?: {Type?: string, Strategy?: string, MaxTreeLevel?: int, Units?: string,
			MinX?: number, MaxX?: number, MinY?: number, MaxY?: number} | null} | null} | null`

	targetProperties = `Disabled?: bool,
		GetBackupConfigurationScript?: {Exec?: string, Arguments?: string, TimeoutInMs?: int} | null`
	remoteTargetProperties = targetProperties + `, RemoteFolderName?: string, SecretName?: string`
	backupFileProperties   = `Name: string, LocalSettings?: {` + targetProperties + `, FolderPath?: string} | null,
		S3Settings?: {` + remoteTargetProperties + `, BucketName?: string, AwsRegionName?: string,
			CustomServerUrl?: string, ForcePathStyle?: bool, ObjectLockMode?: string,
			AwsAccessKey?: string, AwsSecretKey?: string, AwsSessionToken?: string} | null,
		AzureSettings?: {` + remoteTargetProperties + `, StorageContainer?: string, CustomServerUrl?: string,
			AccountName?: string, AccountKey?: string, SasToken?: string} | null,
		SftpSettings?: {` + remoteTargetProperties + `, Host?: string, Port?: int, HostKeyFingerprint?: string,
			UserName?: string, Password?: string, PrivateKey?: string, PrivateKeyPassphrase?: string} | null`

	conflictFileProperties = `ResolveByCollection?: {[collection]: {Script?: string | null, LastModifiedTime?: any}} | null`

	periodType               = `{Value?: int, Unit?: string | int} | null`
	rollupType               = `{Name?: string, RetentionTime?: ` + periodType + `, AggregationTime?: ` + periodType + `}`
	timeSeriesFileProperties = `Collections?: {[collection]: {Disabled?: bool,
		RawPolicy?: ` + rollupType + ` | null, Policies?: ` + rollupType + `[] | null}} | null`
)

// definitionFiles describes each kind of definition file (see package deploy). The key is the
// kind's folder, or the name of a file in the folder "settings". Ongoing tasks are open, because the
// server stores and exports the properties that clients add to them.
func definitionFiles() map[string]openapi.File {
	local := []string{"TaskId", "MentorNode", "PinToMentorNode"}
	ongoing := func(typeName string) openapi.File {
		return openapi.File{Type: typeName, Properties: "Name: string", Omitted: local, Open: true}
	}
	sink := ongoing("ReplicationSink")
	sink.Properties += ", HubName?: string, HubDefinitionName?: string"
	sink.RequiredAny = []string{"HubName", "HubDefinitionName"}
	code := openapi.File{Type: "Code", Omitted: []string{"ServerWide"}}
	return map[string]openapi.File{
		"indexes":   {Type: "IndexDefinition", Properties: indexFileProperties, Omitted: []string{"State"}},
		"analyzers": code,
		"sorters":   code,
		"subscriptions": {
			Type:       "SubscriptionDefinition",
			Properties: "Name: string, Query: string",
			Omitted:    append([]string{"Id", "CreateNew", "ChangeVector"}, local...),
		},
		"backups": {
			Type:       "BackupDefinition",
			Properties: backupFileProperties,
			Omitted:    append([]string{"ExcludedDatabases"}, local...),
		},
		"etl":          ongoing("EtlDefinition"),
		"queue-sinks":  ongoing("QueueSinkDefinition"),
		"replications": ongoing("ExternalReplication"),
		"hubs":         ongoing("ReplicationHub"),
		"sinks":        sink,

		"unique-constraints": {Type: "UniqueConstraint", Properties: "Name: string"},

		"revisions":           {Type: "RevisionsConfiguration"},
		"conflict-revisions":  {Type: "Kept"},
		"conflict-resolution": {Type: "ConflictResolution", Properties: conflictFileProperties},
		"expiration":          {Type: "ScheduleConfiguration", Omitted: []string{"RefreshFrequencyInSec", "ArchiveFrequencyInSec"}},
		"refresh":             {Type: "ScheduleConfiguration", Omitted: []string{"DeleteFrequencyInSec", "ArchiveFrequencyInSec"}},
		"data-archival":       {Type: "ScheduleConfiguration", Omitted: []string{"DeleteFrequencyInSec", "RefreshFrequencyInSec"}},
		"schema-validation":   {Type: "SchemaValidation"},
		"time-series":         {Type: "TimeSeriesConfiguration", Properties: timeSeriesFileProperties},
		"compression":         {Type: "CompressionConfiguration"},
		"consistency":         {Type: "ConsistencySettings", RequiredAny: []string{"Mode", "WriteConcern", "WriteTimeoutInSec"}},
	}
}

// getDefinitionSchema responds with the JSON Schema of one kind of definition file.
func getDefinitionSchema(r *web.Request) error {
	files, kind := definitionFiles(), r.Params.Get("kind")
	file, ok := files[kind]
	if !ok {
		kinds := strings.Join(slices.Sorted(maps.Keys(files)), ", ")
		return &web.InvalidError{What: "parameter kind", Value: web.Truncate(kind), Want: "one of " + kinds}
	}
	text, err := openapi.FileSchema(Describe(nil, ""), file)
	if err != nil {
		return err
	}
	r.Raw(text)
	return nil
}
