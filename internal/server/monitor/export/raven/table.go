package raven

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// field is one row of the table. An empty name means that the interface does not have the field.
type field struct {
	oid        string // relative to the OID of the object
	json       string // a property, or Group.Property
	prometheus string // without Prefix
	format     format
	read       readFunc
	help       string
}

func serverFields() []field {
	return append([]field{
		{"1.1.1", "Config.ServerUrls", "", asList, stat(statURLs), "Addresses for HTTP, as configured."},
		{"1.1.2", "Config.PublicServerUrl", "", asString, stat(statPublicURL), "Public URL."},
		{"1.1.3", "Config.TcpServerUrls", "", asList, stat(statTCPURLs), "Addresses for TCP, as configured."},
		{"1.1.4", "Config.PublicTcpServerUrls", "", asList, stat(statPublicTCPURL), "Public TCP address."},
		{"1.2.1", "ServerVersion", "", asString, stat(statVersion), "Compatible version of RavenDB."},
		{"1.2.2", "ServerFullVersion", "", asString, stat(statFullVersion), "Compatible version of RavenDB, in full."},
		{
			"1.3", "UpTimeInSec", "server_uptime_seconds",
			asWholeSeconds, since(stat(statStartedAt)), "Time since the server started.",
		},
		{"1.4", "ServerProcessId", "server_process_id", asInt32, stat(statProcessID), "Process ID."},
		{
			"1.5.1", "Cpu.ProcessUsage", "cpu_process_usage",
			asFloat, percent(total(metrics.CPUUsedRatio)), "CPU usage of the process, in percent.",
		},
		{
			"1.5.2", "Cpu.MachineUsage", "cpu_machine_usage",
			asFloat, percent(ratio(statRate(statBusyTicks), statRate(statCPUTicks))),
			"CPU usage of the machine, in percent.",
		},
		{
			"1.5.4", "Cpu.MachineIoWait", "cpu_machine_io_wait",
			asFloat, percent(ratio(statRate(statIOWaitTicks), statRate(statCPUTicks))),
			"I/O wait of the machine, in percent.",
		},
		{
			"1.6.1", "Memory.AllocatedMemoryInMb", "memory_allocated_bytes",
			asMebibytes, total(metrics.MemoryBytes), "Memory that the process holds.",
		},
		{
			"", "Memory.PhysicalMemoryInMb", "memory_physical_bytes",
			asMebibytes, stat(statPhysicalBytes), "Memory of the machine.",
		},
		{
			"", "Memory.InstalledMemoryInMb", "memory_installed_bytes",
			asMebibytes, stat(statPhysicalBytes), "Memory of the machine.",
		},
		{"1.6.2", "", "", asBool, total(metrics.MemoryLow), "Whether memory is low."},
		{
			"", "Memory.LowMemorySeverity", "memory_low_memory_severity",
			asEnum("None", "Low", "ExtremelyLow"), total(metrics.MemoryLow), "Lack of memory.",
		},
		{
			"1.6.3", "Memory.TotalSwapSizeInMb", "memory_total_swap_size_bytes",
			asMebibytes, stat(statSwapBytes), "Swap space.",
		},
		{
			"1.6.4", "Memory.TotalSwapUsageInMb", "memory_total_swap_usage_bytes",
			asMebibytes, stat(statSwapUsedBytes), "Swap space in use.",
		},
		{
			"1.6.5", "Memory.WorkingSetSwapUsageInMb", "memory_working_set_swap_usage_bytes",
			asMebibytes, stat(statProcessSwapBytes), "Swap space that the process uses.",
		},
		{
			"1.6.6", "Memory.TotalDirtyInMb", "memory_total_dirty_bytes",
			asMebibytes, sumDatabases(stat(statDirtyBytes)), "Pages of documents that are not in the data files yet.",
		},
		{"1.6.7", "", "", asMebibytes, labeled(metrics.MemoryBytes, "heap"), "Size of the Go heap."},
		{"1.6.13", "", "", asMebibytes, total(metrics.MemoryAvailableBytes), "Memory that the process can still use."},
		{
			"1.7.1", "Network.ConcurrentRequestsCount", "network_concurrent_requests_count",
			asInt64, total(metrics.RequestsRunning), "Requests that are being served.",
		},
		{
			"1.7.2", "Network.TotalRequests", "network_total_requests",
			asInt64, total(metrics.RequestsTotal), "Completed requests.",
		},
		{
			"1.7.3", "Network.RequestsPerSec", "network_requests_per_second",
			asFloat, totalRate(metrics.RequestsTotal, rateWindow), "Requests per second.",
		},
		{
			"1.7.3.1", "", "",
			asFloat, totalRate(metrics.RequestsTotal, 2*metrics.HistoryInterval),
			"Requests per second, over 5 to 10 seconds.",
		},
		{"1.7.4", "", "", asMilliseconds, meanRequestSeconds, "Mean duration of the requests of the last minute."},
		{
			"1.8", "Network.LastRequestTimeInSec", "network_last_request_time_in_seconds",
			asSeconds, since(lastRequestAt), "Time since the last request, to 5 seconds, for half an hour.",
		},
		{
			"1.10.1", "Disk.SystemStoreUsedDataFileSizeInMb", "server_disk_system_store_used_data_file_size_bytes",
			asMebibytes, stat(statUsedBytes), "Used part of the data file of the cluster state.",
		},
		{
			"1.10.2", "Disk.SystemStoreTotalDataFileSizeInMb", "server_disk_system_store_total_data_file_size_bytes",
			asMebibytes, stat(statAllocatedBytes), "Size of the data file of the cluster state.",
		},
		{
			"1.10.3", "Disk.TotalFreeSpaceInMb", "server_storage_total_free_space_bytes",
			asMebibytes, total(metrics.DiskFreeBytes), "Free disk space.",
		},
		{
			"1.10.4", "Disk.RemainingStorageSpacePercentage", "server_disk_remaining_storage_space_percentage",
			asInt64, percent(ratio(total(metrics.DiskFreeBytes), total(metrics.DiskSizeBytes))),
			"Free disk space, in percent.",
		},
		{
			"1.10.6", "", "server_storage_io_write_operations",
			asFloat, totalRate(metrics.DiskDurationSeconds, rateWindow), "Writes and syncs of the server per second.",
		},
		{
			"1.10.8", "", "server_storage_write_throughput_bytes",
			asKibibytes, totalRate(metrics.DiskWrittenBytesTotal, rateWindow),
			"Data that the server writes per second.",
		},
		{"1.11.1", "", "", asTime, certificateExpiry, "When the server certificate expires."},
		{
			"1.11.2", "Certificate.ServerCertificateExpirationLeftInSec", "certificate_server_certificate_expiration_left_seconds",
			asSeconds, until(certificateExpiry), "Time until the server certificate expires.",
		},
		{
			"1.11.3", "Certificate.WellKnownAdminCertificates", "",
			asList, stat(statAdminCertificates), "Thumbprints of the well-known administrators.",
		},
		{"1.12.1", "Cpu.ProcessorCount", "cpu_processor_count", asInt32, stat(statProcessors), "Processors."},
		{
			"1.12.2", "Cpu.AssignedProcessorCount", "cpu_assigned_processor_count",
			asInt32, stat(statAssignedProcessors), "Processors that the process may use at once.",
		},
		{
			"1.13.1", "Backup.CurrentNumberOfRunningBackups", "backup_current_number_of_running_backups",
			asInt32, stat(statBackups), "Running backups and restore drills.",
		},
		{
			"1.13.2", "Backup.MaxNumberOfConcurrentBackups", "backup_max_number_of_concurrent_backups",
			asInt32, stat(statBackupsMax), "Limit of running backups.",
		},
		{
			"1.15.1", "Network.TcpActiveConnections", "network_tcp_active_connections",
			asInt64, total(metrics.Connections), "Open connections.",
		},
		{"1.17.2", "", "", asInt64, stat(statMappingsMax), "Limit of memory mappings."},
		{"1.17.3", "", "", asInt64, stat(statThreads), "Threads of the process."},
		{"1.17.4", "", "", asInt64, stat(statThreadsMax), "Limit of threads."},
		{"3.1.1", "Cluster.NodeTag", "", asString, stat(statNodeTag), "Node tag."},
		{
			"3.1.2", "Cluster.NodeState", "cluster_node_state",
			asEnum("Passive", "Candidate", "Follower", "LeaderElect", "Leader"), stat(statState),
			"Role in the cluster.",
		},
		{"3.2.1", "Cluster.CurrentTerm", "cluster_current_term", asInt64, total(metrics.ClusterTerm), "Raft term."},
		{
			"3.2.2", "Cluster.Index", "cluster_index",
			asInt64, total(metrics.ClusterAppliedIndex), "Last applied Raft index.",
		},
		{"3.2.3", "Cluster.Id", "", asString, stat(statClusterID), "Cluster ID."},
		{
			"5.1.1", "Databases.TotalCount", "databases_total_count",
			asInt32, stat(statDatabases), "Databases in the cluster.",
		},
		{
			"5.1.2", "Databases.LoadedCount", "databases_loaded_count",
			asInt32, sumDatabases(isLoaded), "Open databases.",
		},
		{
			"5.1.3", "", "",
			asSeconds, since(oldestBackupAt), "Longest time since the last backup of a database that has one.",
		},
		{"5.1.4", "", "", asInt32, stat(statDisabledDatabases), "Disabled databases."},
		{"5.1.5", "", "", asInt32, stat(statEncryptedDatabases), "Encrypted databases."},
		{"5.1.6", "", "", asInt32, sumDatabases(one), "Databases on this node."},
		{"5.1.7.1", "", "", asInt32, sumDatabases(sumIndexes(one)), "Indexes."},
		{"5.1.7.2", "", "", asInt32, sumDatabases(sumIndexes(stat(statStale))), "Stale indexes."},
		{"5.1.7.3", "", "", asInt32, sumDatabases(sumIndexes(isErrored)), "Indexes in the state Error."},
		{"5.1.7.4", "", "", asInt32, sumDatabases(sumIndexes(isFaulty)), "Faulty indexes."},
		{"5.1.8.1", "", "", asFloat, sumDatabases(indexedRate), "Items that map indexes map per second."},
		{"5.1.8.2", "", "", asFloat, sumDatabases(mappedRate), "Items that map-reduce indexes map per second."},
		{"5.1.8.3", "", "", asFloat, sumDatabases(reducedRate), "Groups reduced per second."},
		{"5.1.9.1", "", "", asFloat, sumDatabases(statRate(statLastEtag)), "Writes per second."},
		{
			"5.1.9.2", "", "",
			asFloat, sumDatabases(statRate(statJournaledBytes)),
			"Bytes written to the journals of documents per second.",
		},
		{"5.1.10", "", "", asInt32, sumDatabases(not(metric(metrics.DatabaseUp))), "Databases that have failed."},
	}, taskFields()...)
}

func databaseFields() []field {
	return []field{
		{"1.1", "DatabaseName", "", asString, objectName, "Name."},
		{"1.2", "Indexes.Count", "database_indexes_count", asInt64, sumIndexes(one), "Indexes."},
		{
			"1.3", "Indexes.StaleCount", "database_indexes_stale_count",
			asInt32, sumIndexes(stat(statStale)), "Stale indexes.",
		},
		{
			"1.4", "Counts.Documents", "database_documents_count",
			asInt64, metric(metrics.DatabaseDocuments), "Documents.",
		},
		{"1.5", "Counts.Revisions", "database_revisions_count", asInt64, stat(statRevisions), "Revisions."},
		{"1.6", "Counts.Attachments", "database_attachments_count", asInt64, stat(statAttachments), "Attachments."},
		{
			"1.7", "Counts.UniqueAttachments", "database_unique_attachments_count",
			asInt64, stat(statUniqueAttachments), "Distinct contents of attachments.",
		},
		{"1.10", "Counts.Alerts", "database_alerts_count", asInt64, alerts("warning", "critical"), "Raised alerts."},
		{"1.11", "DatabaseId", "", asString, stat(statDatabaseID), "ID of the replica."},
		{
			"1.12", "UptimeInSec", "database_uptime_seconds",
			asWholeSeconds, since(stat(statStartedAt)), "Time since the database was opened.",
		},
		{"1.13", "", "", asBool, isLoaded, "Whether the database is open."},
		{"1.14", "Counts.Rehabs", "database_rehabs_count", asInt32, stat(statRehabs), "Replicas in rehab."},
		{
			"1.15", "Counts.PerformanceHints", "database_performance_hints_count",
			asInt64, alerts("hint"), "Raised hints.",
		},
		{
			"1.16", "Indexes.ErrorsCount", "database_indexes_errors_count",
			asInt64, sumIndexes(stat(statErrors)), "Stored indexing errors.",
		},
		{
			"", "Counts.ReplicationFactor", "database_replication_factor",
			asInt32, metric(metrics.DatabaseReplicationFactor), "Replication factor.",
		},
		{
			"", "TimeSinceLastBackupInSec", "database_time_since_last_backup_seconds",
			asSeconds, since(metric(metrics.BackupLastSuccess)), "Time since the last backup.",
		},
		{
			"2.1", "Storage.DocumentsAllocatedDataFileInMb", "database_storage_documents_allocated_data_file_bytes",
			asMebibytes, stat(statAllocatedBytes), "Size of the data file of documents.",
		},
		{
			"2.2", "Storage.DocumentsUsedDataFileInMb", "database_storage_documents_used_data_file_bytes",
			asMebibytes, stat(statUsedBytes), "Used part of the data file of documents.",
		},
		{
			"2.3", "Storage.IndexesAllocatedDataFileInMb", "database_storage_indexes_allocated_data_file_bytes",
			asMebibytes, sumIndexes(stat(statAllocatedBytes)), "Size of the data files of indexes.",
		},
		{
			"2.4", "Storage.IndexesUsedDataFileInMb", "database_storage_indexes_used_data_file_bytes",
			asMebibytes, sumIndexes(stat(statUsedBytes)), "Used part of the data files of indexes.",
		},
		{
			"2.5", "Storage.TotalAllocatedStorageFileInMb", "database_storage_total_allocated_storage_file_bytes",
			asMebibytes, stat(statTotalBytes), "Size of all data files and journals.",
		},
		{
			"2.6", "Storage.TotalFreeSpaceInMb", "database_storage_total_free_space_bytes",
			asMebibytes, total(metrics.DiskFreeBytes), "Free disk space.",
		},
		{
			"3.1", "Statistics.DocPutsPerSec", "database_statistics_doc_puts_per_second",
			asFloat, statRate(statLastEtag), "Writes of any kind per second.",
		},
		{
			"3.2", "Statistics.MapIndexIndexesPerSec", "database_statistics_map_index_indexes_per_second",
			asFloat, indexedRate, "Items that map indexes map per second.",
		},
		{
			"3.3", "Statistics.MapReduceIndexMappedPerSec", "database_statistics_map_reduce_index_mapped_per_second",
			asFloat, mappedRate, "Items that map-reduce indexes map per second.",
		},
		{
			"3.4", "Statistics.MapReduceIndexReducedPerSec", "database_statistics_map_reduce_index_reduced_per_second",
			asFloat, reducedRate, "Groups reduced per second.",
		},
		{
			"3.5", "Statistics.RequestsPerSec", "database_statistics_requests_per_second",
			asFloat, statRate(statRequests), "Requests per second.",
		},
		{
			"3.6", "Statistics.RequestsCount", "database_statistics_requests_count",
			asInt32, stat(statRequests), "Requests since the database was first measured.",
		},
		{
			"3.7", "Statistics.RequestAverageDurationInMs", "database_statistics_request_average_duration_seconds",
			asMilliseconds, meanDatabaseRequestSeconds, "Mean duration of the requests of the last minute.",
		},
		{"5.1", "", "", asInt32, sumIndexes(one), "Indexes."},
		{
			"5.2", "Indexes.StaticCount", "database_indexes_static_count",
			asInt32, sumIndexes(not(isAuto)), "Static indexes.",
		},
		{"5.3", "Indexes.AutoCount", "database_indexes_auto_count", asInt32, sumIndexes(isAuto), "Auto-indexes."},
		{
			"5.4", "Indexes.IdleCount", "database_indexes_idle_count",
			asInt32, sumIndexes(contains(statState, "Idle")), "Idle indexes.",
		},
		{
			"5.5", "Indexes.DisabledCount", "database_indexes_disabled_count",
			asInt32, sumIndexes(contains(statState, "Disabled")), "Disabled indexes.",
		},
		{
			"5.6", "Indexes.ErroredCount", "database_indexes_errored_count",
			asInt32, sumIndexes(isErrored), "Indexes in the state Error.",
		},
		{"5.7", "", "", asInt32, sumIndexes(isFaulty), "Faulty indexes."},
		{"6.1", "", "", asFloat, statRate(statLastEtag), "Writes per second."},
		{"6.2", "", "", asFloat, statRate(statJournaledBytes), "Bytes written to the journal of documents per second."},
	}
}

func indexFields() []field {
	return []field{
		{"1", "", "", asBool, one, "Whether the index exists."},
		{"2", "IndexName", "", asString, objectName, "Name."},
		{"4", "Priority", "index_priority", asEnum("Low", "Normal", "High"), stat(statPriority), "Priority."},
		{"5", "State", "index_state", asEnum("Normal", "Disabled", "Idle", "Error"), stat(statState), "State."},
		{"6", "Errors", "index_errors", asInt32, stat(statErrors), "Stored errors."},
		{"7", "", "", asTime, stat(statQueriedAt), "Time of the last query."},
		{"8", "", "", asTime, stat(statIndexedAt), "Time of the last batch."},
		{
			"9", "TimeSinceLastQueryInSec", "index_time_since_last_query_seconds",
			asSeconds, since(stat(statQueriedAt)), "Time since the last query.",
		},
		{
			"10", "TimeSinceLastIndexingInSec", "index_time_since_last_indexing_seconds",
			asSeconds, since(stat(statIndexedAt)), "Time since the last batch.",
		},
		{
			"11", "LockMode", "index_lock_mode",
			asEnum("Unlock", "LockedIgnore", "LockedError"), stat(statLockMode), "Lock mode.",
		},
		{"12", "IsInvalid", "index_is_invalid", asBool, isErrored, "Whether the state is Error."},
		{
			"13", "Status", "index_status",
			asEnum("Running", "Paused", "Disabled", "Pending"), stat(statStatus), "Status.",
		},
		{"14", "MappedPerSec", "index_mapped_per_second", asFloat, statRate(statMapped), "Items mapped per second."},
		{
			"15", "ReducedPerSec", "index_reduced_per_second",
			asFloat, statRate(statReduced), "Groups reduced per second.",
		},
		{"16", "Type", "index_type", asIndexType, stat(statType), "Type."},
		{"", "EntriesCount", "index_entries_count", asInt32, metric(metrics.IndexEntries), "Entries."},
	}
}

func collectionFields() []field {
	return []field{
		{"", "CollectionName", "", asString, objectName, "Name."},
		{"", "DocumentsCount", "collection_documents_count", asInt64, stat(statDocuments), "Documents."},
		{
			"", "TotalSizeInBytes", "collection_total_size_bytes",
			asInt64, stat(statTotalBytes), "Size of documents, tombstones and revisions.",
		},
		{
			"", "DocumentsSizeInBytes", "collection_documents_size_bytes",
			asInt64, stat(statDocumentBytes), "Size of documents.",
		},
		{
			"", "TombstonesSizeInBytes", "collection_tombstones_size_bytes",
			asInt64, stat(statTombstoneBytes), "Size of tombstones.",
		},
		{
			"", "RevisionsSizeInBytes", "collection_revisions_size_bytes",
			asInt64, stat(statRevisionBytes), "Size of revisions.",
		},
	}
}

// allKinds selects the tasks of every kind.
const allKinds = "All"

// taskKinds lists the kinds of tasks that have OIDs, in the order of those OIDs.
var taskKinds = []string{
	allKinds, state.ReplicationKind, state.RavenEtlKind, state.SQLEtlKind, state.OlapEtlKind,
	state.ElasticSearchEtlKind, state.QueueEtlKind, state.BackupKind, state.SubscriptionKind, state.SinkKind,
}

func taskFields() []field {
	var list []field
	add := func(s statistic, help string) {
		oid := fmt.Sprintf("5.1.11.%d", len(list)+1)
		list = append(list, field{oid: oid, format: asInt32, read: stat(s), help: help})
	}
	for _, kind := range taskKinds {
		add(statEnabledTasks.forKind(kind), kind+" tasks that are enabled.")
		add(statOwnedTasks.forKind(kind), kind+" tasks that are enabled and owned by this node.")
	}
	return list
}
