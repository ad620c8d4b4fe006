package metrics

// Prefix precedes the name of every exported metric.
const Prefix = "rookery_"

// Name is the name of a metric, without Prefix. Released names never change.
type Name string

// The names of the metrics. Definitions describes them.
const (
	// Process.
	BuildInfo            Name = "build_info"
	UncleanStartsTotal   Name = "unclean_starts_total"
	CPUUsedRatio         Name = "cpu_used_ratio"
	MemoryBytes          Name = "memory_bytes"
	MemoryAvailableBytes Name = "memory_available_bytes"
	MemoryLow            Name = "memory_low"
	OpenFilesRatio       Name = "open_files_ratio"
	SourceAgeSeconds     Name = "source_age_seconds"
	SeriesDropped        Name = "series_dropped"
	CertificateExpiry    Name = "certificate_expiry_timestamp_seconds"
	AuthRefusalsTotal    Name = "auth_refusals_total"
	Connections          Name = "connections"

	// Requests.
	RequestsTotal          Name = "requests_total"
	RequestsQueued         Name = "requests_queued"
	RequestsRefusedTotal   Name = "requests_refused_total"
	RequestDurationSeconds Name = "request_duration_seconds"
	RequestsRunning        Name = "requests_running"

	// Disk.
	DiskFreeBytes          Name = "disk_free_bytes"
	DiskSizeBytes          Name = "disk_size_bytes"
	DiskOldestWriteSeconds Name = "disk_oldest_write_seconds"
	DiskDurationSeconds    Name = "disk_duration_seconds"
	DiskWrittenBytesTotal  Name = "disk_written_bytes_total"

	// Cluster.
	ClusterHasLeader               Name = "cluster_has_leader"
	ClusterIsLeader                Name = "cluster_is_leader"
	ClusterTerm                    Name = "cluster_term"
	ClusterAppliedIndex            Name = "cluster_applied_index"
	ClusterLeaderChangesTotal      Name = "cluster_leader_changes_total"
	ClusterProposalDurationSeconds Name = "cluster_proposal_duration_seconds"
	ClusterSettingsDiffering       Name = "cluster_settings_differing"
	PeerUp                         Name = "peer_up"
	PeerLinkUp                     Name = "peer_link_up"
	PeerClockOffsetSeconds         Name = "peer_clock_offset_seconds"

	// Databases.
	DatabaseUp                    Name = "database_up"
	DatabaseWritable              Name = "database_writable"
	DatabaseDocuments             Name = "database_documents"
	DatabaseConflicts             Name = "database_conflicts"
	DatabaseSizeBytes             Name = "database_size_bytes"
	DatabaseHeldBackBytes         Name = "database_held_back_bytes"
	DatabaseWritesTotal           Name = "database_writes_total"
	DatabaseWritesQueued          Name = "database_writes_queued"
	DatabaseCommitDurationSeconds Name = "database_commit_duration_seconds"
	DatabaseStallSecondsTotal     Name = "database_stall_seconds_total"
	DatabaseQueriesTotal          Name = "database_queries_total"
	DatabaseQuerySecondsTotal     Name = "database_query_seconds_total"
	DatabaseChecksumFailuresTotal Name = "database_checksum_failures_total"
	DatabaseMembers               Name = "database_members"
	DatabaseReplicationFactor     Name = "database_replication_factor"

	// Replication.
	ReplicationConnected  Name = "replication_connected"
	ReplicationLagSeconds Name = "replication_lag_seconds"
	ReplicationLagItems   Name = "replication_lag_items"

	// Indexes.
	IndexState            Name = "index_state"
	IndexLagSeconds       Name = "index_lag_seconds"
	IndexEntries          Name = "index_entries"
	IndexErrorsTotal      Name = "index_errors_total"
	IndexBusySecondsTotal Name = "index_busy_seconds_total"

	// Tasks.
	TaskState          Name = "task_state"
	TaskLagItems       Name = "task_lag_items"
	TaskLagSeconds     Name = "task_lag_seconds"
	TaskProcessedTotal Name = "task_processed_total"
	TaskFailuresTotal  Name = "task_failures_total"
	TaskDeadLetters    Name = "task_dead_letters"

	// Backups.
	BackupLastSuccess        Name = "backup_last_success_timestamp_seconds"
	BackupLastProven         Name = "backup_last_proven_timestamp_seconds"
	BackupUnprotectedSeconds Name = "backup_unprotected_seconds"

	// Alerts.
	AlertActive Name = "alert_active"

	// Inputs of alert rules that package notification measures.
	QuarantinedItems        Name = "quarantined_items"
	RecentUncleanStarts     Name = "recent_unclean_starts"
	PeerLastReport          Name = "peer_last_report_timestamp_seconds"
	DatabasePlannedAbsences Name = "database_planned_absences"
	DatabaseHeldBackLimit   Name = "database_held_back_limit_bytes"
	AddressSpaceRatio       Name = "address_space_ratio"
	NodeRefused             Name = "node_refused"
	JoinRefused             Name = "join_refused"
	MemoryLockFailures      Name = "memory_lock_failures"
	UnsafeSetting           Name = "unsafe_setting"
	BackupRequired          Name = "backup_required"
	HintOccurrences         Name = "hint_occurrences"

	// Inputs of alert rules.
	DatabaseDiskFull    Name = "database_disk_full"
	ReplicationPosition Name = "replication_position"
	IndexPosition       Name = "index_position"
	BackupTasks         Name = "backup_tasks"
	BackupWarning       Name = "backup_warning"
	CertificateRenews   Name = "certificate_renews"
)
