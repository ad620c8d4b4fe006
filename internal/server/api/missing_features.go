package api

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// missingFeatures lists the features of RavenDB that Rookery does not have. Rookery serves
// RavenDB's HTTP API, so RavenDB's clients may request them. Each key is a prefix of the paths of a
// feature, in which "{db}" is a placeholder for "/databases/NAME".
//
// The list lets the error name the feature, instead of only saying that there is no such route.
var missingFeatures = map[string]string{
	"{db}/admin/ai":                    "AI agents",
	"{db}/ai":                          "AI agents",
	"{db}/admin/attachments/remote":    "remote attachments",
	"{db}/admin/cdc-sink":              "change data capture from other databases",
	"{db}/admin/revisions/bin-cleaner": "the cleaner of the revisions bin",
	"{db}/admin/revisions/orphaned":    "adopting orphaned revisions",
	"{db}/admin/sharding":              "sharding",
	"/debug/is-loaded":                 "RavenDB's debug endpoints",
	"{db}/admin/etl/raven":             "RavenDB's own tests of ETL tasks",
	"{db}/admin/etl/sql":               "RavenDB's own tests of ETL tasks",
	"{db}/admin/etl/olap":              "RavenDB's own tests of ETL tasks",
	"{db}/admin/etl/elasticsearch":     "RavenDB's own tests of ETL tasks",
	"{db}/admin/etl/queue":             "RavenDB's own tests of ETL tasks",
	"{db}/etl":                         "the diagnostics of RavenDB's ETL",
	"{db}/replication":                 "the diagnostics of RavenDB's replication (use debug/replication)",
	"{db}/debug/subscriptions":         "the diagnostics of RavenDB's subscriptions",
	"{db}/admin/integrations":          "the PostgreSQL protocol",
	"{db}/admin/configuration/studio":  "the configuration of RavenDB's Studio",
	"{db}/configuration/studio":        "the configuration of RavenDB's Studio",
	"/admin/configuration/studio":      "the configuration of RavenDB's Studio",
	"/configuration/studio":            "the configuration of RavenDB's Studio",
	"{db}/notification-center":         "RavenDB's notification routes (use /admin/alerts)",
	"/server/notification-center":      "RavenDB's notification routes (use /admin/alerts)",
	"/admin/configuration/server-wide": "server-wide tasks other than backups and external replication",
	"/admin/debug/node":                "the diagnostics of connections between nodes",
	"/admin/rachis":                    "the diagnostics of RavenDB's consensus",
	"/rachis":                          "the diagnostics of RavenDB's consensus",
	"/admin/databases/orchestrator":    "sharding",
	"/admin/databases/shard":           "sharding",
	"/admin/databases/unused-ids":      "removing database IDs from change vectors",
	"/admin/migrate":                   "migration from other databases",
	"{db}/admin/migrate":               "migration from other databases",
	"/admin/license":                   "license management",
	"/license":                         "license management",
	"/admin/metrics":                   "RavenDB's monitoring endpoints",
	"{db}/metrics":                     "RavenDB's monitoring endpoints",
	"/authentication/2fa":              "two-factor authentication",
	"/admin/certificates/2fa":          "two-factor authentication",
	"{db}/admin/sql-migration":         "migration from other databases",
	"{db}/admin/smuggler/migrate":      "migration from other databases",
	"{db}/subscriptions/performance":   "the diagnostics of RavenDB's subscriptions",
	"/admin/debug/cpu/stats":           "RavenDB's debug endpoints",
	"/admin/debug/memory":              "RavenDB's debug endpoints",
	"/admin/debug/proc":                "RavenDB's debug endpoints",
	"/admin/debug/threads":             "RavenDB's debug endpoints",
	"/admin/memory":                    "RavenDB's debug endpoints",
	"{db}/admin/debug":                 "RavenDB's debug endpoints",
	"{db}/debug/documents":             "RavenDB's debug endpoints",
	"{db}/debug/queries/cache":         "RavenDB's debug endpoints",
	"{db}/debug/script-runners":        "RavenDB's debug endpoints",
	"/eula":                            "license management",
	"/setup":                           "RavenDB's setup wizard",
}

// missingFeature returns the unsupported feature that path belongs to, or "" if there is none. It
// looks for the longest prefix in missingFeatures that consists of whole segments of path, ignoring
// case.
func missingFeature(path string) string {
	if _, rest, ok := web.SplitDatabase(path); ok {
		path = "{db}" + rest
	}
	for path = unicode15.ToLower(path); path != ""; path = path[:max(0, strings.LastIndexByte(path, '/'))] {
		if feature := missingFeatures[path]; feature != "" {
			return feature
		}
	}
	return ""
}

// noRouteError returns the error for a request that matches no route. allowed lists the methods
// that the path supports, if any.
func noRouteError(method, path, allowed string) error {
	if feature := missingFeature(path); feature != "" && allowed == "" {
		return &web.MissingFeatureError{Feature: feature, Method: method, Path: path}
	}
	return &routeError{method: method, path: path, allowed: allowed}
}
