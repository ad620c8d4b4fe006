package metrics

// The metrics of replicas and logs that do not work, and of the checks of their integrity.
const (
	ReplicaState        Name = "replica_state"
	ReplicaDifferences  Name = "replica_differences"
	ScrubCompleted      Name = "scrub_completed_timestamp_seconds"
	SystemDamaged       Name = "system_damaged"
	DatabaseUnavailable Name = "database_unavailable"
	DatabaseLogStuck    Name = "database_log_stuck"
	ClusterLogStuck     Name = "cluster_log_stuck"
	CredentialExpiry    Name = "credential_expiry_timestamp_seconds"
	TelemetryFailing    Name = "telemetry_failing"
)

var symptomDefinitions = []Definition{
	{
		Name: ReplicaState, Type: Gauge, Labels: []string{"database", "state"}, Note: "the cause",
		Help: "1 if this node's replica is Behind, Stuck or Damaged. Absent while it is serving.",
	},
	{
		Name: ReplicaDifferences, Type: Gauge, Labels: []string{"database"},
		Help: "Differences that the last comparison of the replicas has left. Absent if there are none.",
	},
	{Name: ScrubCompleted, Type: Gauge, Help: "When the node last finished reading all its pages."},
	{Name: SystemDamaged, Type: Gauge, Internal: true, Help: "1 if the files of the cluster's state are damaged.", Note: "the damage"},
	{
		Name: DatabaseUnavailable, Type: Gauge, Labels: []string{"database"}, Internal: true, Note: "what fails, and why",
		Help: "1 if too few nodes of a database are up for reads or writes.",
	},
	{
		Name: DatabaseLogStuck, Type: Gauge, Labels: []string{"database"}, Internal: true, Note: "the error",
		Help: "1 if a replica fails to apply committed transactions.",
	},
	{Name: ClusterLogStuck, Type: Gauge, Internal: true, Help: "1 if the node cannot store the Raft log.", Note: "the error"},
	{
		Name: CredentialExpiry, Type: Gauge, Internal: true, Note: "the names of those credentials",
		Help: "The earliest expiry among the client credentials that are in use and expire soon.",
	},
	{Name: TelemetryFailing, Type: Gauge, Internal: true, Help: "1 if the last OTLP export has failed.", Note: "the error"},
}
