package dbrecord

import (
	"maps"
	"slices"
	"strings"
)

// unsupportedFeatures maps each property that clients know but this version does not implement to
// the name of its feature.
var unsupportedFeatures = map[string]string{
	"Sharding":          "sharding",
	"RemoteAttachments": "remote attachments",
	"Integrations":      "the PostgreSQL protocol",
	"AiAgents":          "AI agents",
	"GenAis":            "generative AI tasks",
	"SnowflakeEtls":     "Snowflake ETL",
}

// advisoryFeatures is like unsupportedFeatures, for properties without which an application works
// just the same. They are stored, and only cause a warning.
var advisoryFeatures = map[string]string{
	"Studio":                     "the configuration of RavenDB's Studio",
	"UnusedDatabaseIds":          "removing database IDs from change vectors",
	"SnowflakeConnectionStrings": "Snowflake ETL",
}

// taskRoutes maps each property that lists tasks to the route that creates such a task.
var taskRoutes = map[string]string{
	"PeriodicBackups":       "POST /databases/{db}/admin/periodic-backup",
	"RavenEtls":             "PUT /databases/{db}/admin/etl",
	"SqlEtls":               "PUT /databases/{db}/admin/etl",
	"OlapEtls":              "PUT /databases/{db}/admin/etl",
	"ElasticSearchEtls":     "PUT /databases/{db}/admin/etl",
	"QueueEtls":             "PUT /databases/{db}/admin/etl",
	"EmbeddingsGenerations": "PUT /databases/{db}/admin/etl",
	"QueueSinks":            "PUT /databases/{db}/admin/queue-sink",
	"ExternalReplications":  "POST /databases/{db}/admin/tasks/external-replication",
	"HubPullReplications":   "PUT /databases/{db}/admin/tasks/pull-replication/hub",
	"SinkPullReplications":  "POST /databases/{db}/admin/tasks/sink-pull-replication",
}

// definitionProperties are the objects that hold definitions by name.
var definitionProperties = []string{"Indexes", "AutoIndexes", "Sorters", "Analyzers"}

// statusProperties report the state of a database. A client cannot change that state through them.
var statusProperties = []string{
	"EtagForBackup", "DatabaseState", "DeletionInProgress", "RestoredFrom", "RollingIndexes",
	"TruncatedClusterTransactionIndex", "TruncatedClusterTransactionCommandsCount",
}

// otherProperties are the remaining properties that this version implements.
var otherProperties = []string{
	"DatabaseName", "Disabled", "Encrypted", "LockMode", "Topology", "Settings", "Client",
	"Etag", "IndexesHistory", "UniqueConstraints", "SchemaValidation", "DataArchival",
	"Revisions", "RevisionsForConflicts", "ConflictSolverConfig", "DocumentsCompression", "TimeSeries", "Expiration", "Refresh",
	"RavenConnectionStrings", "SqlConnectionStrings", "OlapConnectionStrings", "ElasticSearchConnectionStrings", "QueueConnectionStrings",
	"AiConnectionStrings",
}

// knownProperties returns the names of all properties that this version knows.
func knownProperties() []string {
	features, tasks := slices.Sorted(maps.Keys(unsupportedFeatures)), slices.Sorted(maps.Keys(taskRoutes))
	advisory := slices.Sorted(maps.Keys(advisoryFeatures))
	return slices.Concat(otherProperties, definitionProperties, statusProperties, features, advisory, tasks)
}

// canonicalName returns the canonical spelling of a property name, and whether the property is
// known.
func canonicalName(name string) (string, bool) {
	for _, candidate := range knownProperties() {
		if strings.EqualFold(name, candidate) {
			return candidate, true
		}
	}
	return name, false
}

// isActive reports whether the value of a property enables its feature. That is
// normally true for any value that is not empty. In the property Studio, however, the Environment
// "None" enables nothing, so only DisableAutoIndexCreation counts then.
func isActive(name string, value any) bool {
	object, _ := value.(map[string]any)
	switch name {
	case "Sharding": // a shard counts even if its topology is empty, which asks the server to place it
		if shards, _ := lookup(object, "Shards").(map[string]any); len(shards) > 0 {
			return true
		}
	case "DataArchival": // "Disabled": false alone enables archival
		if lookup(object, "Disabled") == false {
			return true
		}
	case "Studio":
		if lookup(object, "Environment") == "None" {
			return lookup(object, "Disabled") != true && lookup(object, "DisableAutoIndexCreation") == true
		}
	}
	return !isEmptyOrDisabled(value)
}

// isDefaultStatus reports whether the value of one of the statusProperties describes a database in
// normal use: it is empty, is the DatabaseState "Normal", or reports no deletion on any node.
func isDefaultStatus(value any) bool {
	if byNode, ok := value.(map[string]any); ok {
		for _, status := range byNode {
			if status != "No" && !isEmptyOrDisabled(status) { // DeletionInProgress has "No" for a node that keeps its replica
				return false
			}
		}
		return true
	}
	return value == "Normal" || isEmptyOrDisabled(value)
}
