package metrics

// The metrics that only health reports and the routes for statistics use.
const (
	ProcessResidentBytes      Name = "process_resident_bytes"
	HeapObjectBytes           Name = "heap_object_bytes"
	Goroutines                Name = "goroutines"
	GCCyclesTotal             Name = "gc_cycles_total"
	GCPauseSecondsTotal       Name = "gc_pause_seconds_total"
	CPUSecondsTotal           Name = "cpu_seconds_total"
	CPUMachineRatio           Name = "cpu_machine_ratio"
	RequestsPerSecond         Name = "requests_per_second"
	RequestBytesTotal         Name = "request_bytes_total"
	DiskOperationSeconds      Name = "disk_operation_seconds"
	DiskOperationBytesTotal   Name = "disk_operation_bytes_total"
	DiskSlowOperations        Name = "disk_slow_operations"
	HealthAgeSeconds          Name = "health_age_seconds"
	DatabaseLastEtag          Name = "database_last_etag"
	DatabaseIndexedTotal      Name = "database_indexed_total"
	DatabaseStoredIndexErrors Name = "database_stored_index_errors"
	ReplicationLagBytes       Name = "replication_lag_bytes"
	ReplicationLinkLagSeconds Name = "replication_link_lag_seconds"
	ReplicationRelaying       Name = "replication_relaying"
)

var viewDefinitions = []Definition{
	{
		Name: ProcessResidentBytes, Type: Gauge, Internal: true,
		Help: "Resident set size of the process.",
	},
	{
		Name: HeapObjectBytes, Type: Gauge, Internal: true,
		Help: "Size of the objects in the heap, including garbage.",
	},
	{
		Name: Goroutines, Type: Gauge, Internal: true,
		Help: "Number of goroutines.",
	},
	{
		Name: GCCyclesTotal, Type: Counter, Internal: true,
		Help: "Completed garbage collections.",
	},
	{
		Name: GCPauseSecondsTotal, Type: Counter, Internal: true,
		Help: "Time for which garbage collections paused the process.",
	},
	{
		Name: CPUSecondsTotal, Type: Counter, Labels: []string{"part"}, Internal: true,
		Help: "CPU time of the process, of the machine, and the machine's idle time.",
	},
	{
		Name: CPUMachineRatio, Type: Gauge, Labels: []string{"part"}, Internal: true,
		Help: "Share of all processors that the process, or the whole machine, uses.",
	},
	{
		Name: RequestsPerSecond, Type: Gauge, Internal: true,
		Help: "Requests completed in about the last second.",
	},
	{
		Name: RequestBytesTotal, Type: Counter, Labels: []string{"direction"}, Internal: true,
		Help: "Bytes in the bodies of requests (received) and responses (sent).",
	},
	{
		Name: DiskOperationSeconds, Type: Histogram, Labels: []string{"kind"}, Internal: true,
		Help: "Duration of each kind of disk operation.",
	},
	{
		Name: DiskOperationBytesTotal, Type: Counter, Labels: []string{"kind"}, Internal: true,
		Help: "Size of each kind of disk operation.",
	},
	{
		Name: DiskSlowOperations, Type: Gauge, Internal: true,
		Help: "Slow disk operations on documents since the last five minutes without any.",
	},
	{
		Name: HealthAgeSeconds, Type: Gauge, Internal: true,
		Help: "Like source_age_seconds, but only for the sources of health reports.",
	},
	{
		Name: DatabaseLastEtag, Type: Gauge, Labels: []string{"database"}, Internal: true,
		Help: "The etag of the last write.",
		Note: "the ID of the database",
	},
	{
		Name: DatabaseIndexedTotal, Type: Counter, Labels: []string{"database"}, Internal: true,
		Help: "Documents that the indexes have mapped.",
	},
	{
		Name: DatabaseStoredIndexErrors, Type: Gauge, Labels: []string{"database"}, Internal: true,
		Help: "Indexing errors that are stored.",
	},
	{
		Name: ReplicationLagBytes, Type: Gauge, Labels: []string{"database", "peer"}, Internal: true,
		Help: "Approximate size of the changes that the peer lacks.",
	},
	{
		Name: ReplicationLinkLagSeconds, Type: Gauge, Labels: []string{"database", "peer"}, Internal: true,
		Help: "Like replication_lag_seconds, but at most the age of the link.",
	},
	{
		Name: ReplicationRelaying, Type: Gauge, Labels: []string{"database", "peer"}, Internal: true,
		Help: "1 if this replica promptly forwards the changes of other replicas.",
	},
}
