package raven

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// statistic is the last label of metrics.RavenNode and its siblings.
type statistic string

const (
	// Statistics of the node.
	statURLs               statistic = "urls"
	statPublicURL          statistic = "public_url"
	statTCPURLs            statistic = "tcp_urls"
	statPublicTCPURL       statistic = "public_tcp_url"
	statVersion            statistic = "version"
	statFullVersion        statistic = "full_version"
	statProcessID          statistic = "process_id"
	statAdminCertificates  statistic = "admin_certificates"
	statProcessors         statistic = "processors"
	statAssignedProcessors statistic = "assigned_processors"
	statBackups            statistic = "backups"
	statBackupsMax         statistic = "backups_max"
	statNodeTag            statistic = "node_tag"
	statClusterID          statistic = "cluster_id"
	statDatabases          statistic = "databases"
	statDisabledDatabases  statistic = "disabled_databases"
	statEncryptedDatabases statistic = "encrypted_databases"
	statEnabledTasks       statistic = "enabled_tasks" // see forKind
	statOwnedTasks         statistic = "owned_tasks"   // see forKind

	// Statistics of the machine.
	statCPUTicks         statistic = "cpu_ticks"
	statBusyTicks        statistic = "busy_ticks"
	statIOWaitTicks      statistic = "io_wait_ticks"
	statPhysicalBytes    statistic = "physical_bytes"
	statSwapBytes        statistic = "swap_bytes"
	statSwapUsedBytes    statistic = "swap_used_bytes"
	statProcessSwapBytes statistic = "process_swap_bytes"
	statThreads          statistic = "threads"
	statThreadsMax       statistic = "threads_max"
	statMappingsMax      statistic = "mappings_max"

	// Statistics of several kinds of objects.
	statStartedAt      statistic = "started_at"
	statState          statistic = "state"
	statAllocatedBytes statistic = "allocated_bytes"
	statUsedBytes      statistic = "used_bytes"
	statDocuments      statistic = "documents"

	// Statistics of a database.
	statLastEtag          statistic = "last_etag"
	statRequests          statistic = "requests"
	statRequestSeconds    statistic = "request_seconds"
	statDatabaseID        statistic = "database_id"
	statRehabs            statistic = "rehabs"
	statRevisions         statistic = "revisions"
	statAttachments       statistic = "attachments"
	statUniqueAttachments statistic = "unique_attachments"
	statTotalBytes        statistic = "total_bytes"
	statDirtyBytes        statistic = "dirty_bytes"
	statJournaledBytes    statistic = "journaled_bytes"

	// Statistics of an index.
	statType      statistic = "type"
	statPriority  statistic = "priority"
	statLockMode  statistic = "lock_mode"
	statStatus    statistic = "status"
	statStale     statistic = "stale"
	statErrors    statistic = "errors"
	statMapped    statistic = "mapped"
	statReduced   statistic = "reduced"
	statCreatedAt statistic = "created_at"
	statQueriedAt statistic = "queried_at"
	statIndexedAt statistic = "indexed_at"

	// Statistics of a collection.
	statDocumentBytes  statistic = "document_bytes"
	statTombstoneBytes statistic = "tombstone_bytes"
	statRevisionBytes  statistic = "revision_bytes"
)

// forKind returns the statistic for one kind of task.
func (s statistic) forKind(kind string) statistic { return s + "_" + statistic(kind) }

// objectID identifies the node, a database, an index or a collection.
type objectID struct {
	metric   metrics.Name // the metric that holds the statistics of this kind of object
	database string       // empty for the node
	name     string       // of an index or a collection
}

var nodeID = objectID{metric: metrics.RavenNode}

func databaseID(name string) objectID { return objectID{metric: metrics.RavenDatabase, database: name} }

// labels returns the names of the object, followed by last.
func (id objectID) labels(last string) metrics.Labels {
	switch id.metric {
	case metrics.RavenNode:
		return metrics.Labels{last}
	case metrics.RavenDatabase:
		return metrics.Labels{id.database, last}
	default:
		return metrics.Labels{id.database, id.name, last}
	}
}

// recorder adds the statistics of one object to a snapshot.
type recorder struct {
	snapshot *metrics.Snapshot
	id       objectID
}

func (r recorder) addFloat(s statistic, n float64) {
	r.snapshot.AddValue(r.id.metric, r.id.labels(string(s)), n)
}

func (r recorder) addInt(s statistic, n int64) { r.addFloat(s, float64(n)) }

// addString adds text unless it is empty.
func (r recorder) addString(s statistic, text string) {
	if text != "" {
		r.snapshot.Add(r.id.metric, metrics.Series{Labels: r.id.labels(string(s)), Value: 1, Note: text})
	}
}

// addTime adds t as Unix time in seconds, unless it is zero.
func (r recorder) addTime(s statistic, t time.Time) {
	if t.Unix() > 0 {
		r.addFloat(s, unixSeconds(t))
	}
}

func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
