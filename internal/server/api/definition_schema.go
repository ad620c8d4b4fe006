package api

import (
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
)

// definitionFiles describes each kind of definition file (see package deploy). The key is the
// kind's folder, or the name of a file in the folder "settings". A kind is closed if the server
// refuses unknown properties in its files.
func definitionFiles() map[string]openapi.File {
	name := []string{"Name"}
	code := openapi.File{Type: "Code", Omitted: []string{"ServerWide"}, Closed: true}
	return map[string]openapi.File{
		"indexes":   {Type: "IndexDefinition", Closed: true},
		"analyzers": code,
		"sorters":   code,
		"subscriptions": {
			Type:     "SubscriptionDefinition",
			Required: []string{"Name", "Query"},
			Omitted:  []string{"Id", "CreateNew", "ChangeVector"},
			Closed:   true,
		},
		"backups":      {Type: "BackupDefinition", Required: name, Closed: true},
		"etl":          {Type: "EtlDefinition", Required: name},
		"queue-sinks":  {Type: "QueueSinkDefinition", Required: name},
		"replications": {Type: "ExternalReplication", Required: name},
		"hubs":         {Type: "ReplicationHub", Required: name},
		"sinks":        {Type: "ReplicationSink", Required: name},

		"revisions":           {Type: "RevisionsConfiguration"},
		"conflict-revisions":  {Type: "Kept"},
		"conflict-resolution": {Type: "ConflictResolution"},
		"expiration":          {Type: "ScheduleConfiguration", Omitted: []string{"RefreshFrequencyInSec"}},
		"refresh":             {Type: "ScheduleConfiguration", Omitted: []string{"DeleteFrequencyInSec"}},
		"time-series":         {Type: "TimeSeriesConfiguration", Closed: true},
		"compression":         {Type: "CompressionConfiguration"},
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
