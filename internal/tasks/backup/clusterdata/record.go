package clusterdata

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// includedFields lists the properties of a database record that every backup includes.
var includedFields = slices.Concat(indexFields, []string{
	"LockMode", "Settings", "Client", "Studio", "ConflictSolverConfig", "DocumentsCompression", "Sorters", "Analyzers",
	"Revisions", "RevisionsForConflicts", "TimeSeries", "Expiration", "Refresh", state.UniqueProperty,
	state.SchemaValidationProperty, state.DataArchivalProperty,
	"ExternalReplications", "HubPullReplications", "RavenEtls", "SqlEtls", "OlapEtls", "ElasticSearchEtls", "QueueEtls", "QueueSinks",
})

// indexFields lists the properties that define the database's indexes. A restore with
// ApplyOptions.SkipIndexes omits them.
var indexFields = []string{"Indexes", "AutoIndexes", "IndexesHistory"}

// secretFields lists the properties that hold passwords or private keys. Only encrypted backups
// include them, and the same applies to properties that this version does not know. recordEntries
// therefore does not need this list; a test uses it to check that every known property has been
// classified.
var secretFields = []string{
	"Integrations", "SinkPullReplications",
	"RavenConnectionStrings", "SqlConnectionStrings", "OlapConnectionStrings", "ElasticSearchConnectionStrings", "QueueConnectionStrings",
	"AiConnectionStrings",
}

// excludedFields maps the properties that no backup includes to the reason, which only serves as
// documentation. state.BackupsProperty is excluded because the real backup tasks are entries of
// backupKind; schedules that a client puts into that property are stored but never run.
var excludedFields = map[string]string{
	"DatabaseName":                     "the restore chooses it",
	"Encrypted":                        "the restore chooses it",
	"Topology":                         "the restore chooses it",
	"Disabled":                         "a restored database must be usable",
	"DatabaseState":                    "it describes the original database",
	"DeletionInProgress":               "it describes the original database",
	"RestoredFrom":                     "it describes the original database",
	"RollingIndexes":                   "it names nodes of the original",
	"UnusedDatabaseIds":                "it names replicas of the original",
	"Etag":                             "it is an index in the log of the original's cluster",
	"EtagForBackup":                    "it is an index in the log of the original's cluster",
	"TruncatedClusterTransactionIndex": "it is an index in the log of the original's cluster",
	state.BackupsProperty:              "schedules are entries of their own; this text never runs, and may have credentials",
}

// recordEntries returns the entries for the record's properties. It skips an empty value that
// AppendRecord filled in as a default, but not an empty value that a user stored, which d.Field
// returns. It also drops the settings for which isPathSetting is true. Unless withSecrets is set, a
// nonempty property that is not in includedFields yields only an entry of omittedKind.
func recordEntries(d *state.Database, withSecrets bool) (list []entry, err error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(d.AppendRecord(nil, nil), &fields); err != nil {
		return nil, err
	}
	settings := maps.Clone(d.Settings)
	maps.DeleteFunc(settings, func(key, _ string) bool { return isPathSetting(key) })
	fields["Settings"] = state.MustMarshal(settings)
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		switch value := fields[field]; {
		case excludedFields[field] != "" || isEmpty(value) && !bytes.Equal(value, d.Field(field)):
		case withSecrets || slices.Contains(includedFields, field):
			list = append(list, entry{Kind: recordFieldKind, Key: field, Value: value})
		case !isEmpty(value):
			list = append(list, entry{Kind: omittedKind, Key: field, Value: null})
		}
	}
	return list, nil
}

func isEmpty(value []byte) bool { return slices.Contains([]string{"null", "{}", "[]"}, string(value)) }

// isPathSetting reports whether a setting specifies where the original's files are stored.
func isPathSetting(setting string) bool {
	setting = unicode15.ToLower(setting)
	return setting == "datadir" || setting == "runinmemory" || strings.HasSuffix(setting, "path")
}
