package eventlog

// The severities of events.
const (
	Info    Severity = "Info"
	Good    Severity = "Good" // recovery from an earlier problem
	Warning Severity = "Warning"
)

// The kinds of events.
const (
	NodeEvent       Kind = "Node" // a node started or stopped, or is unreachable, draining, unhealthy or isolated
	ElectionEvent   Kind = "Election"
	MembershipEvent Kind = "Membership"
	RefusalEvent    Kind = "Refusal" // a join or a connection was refused
	// ObserverEvent is a decision of the cluster observer, which manages database groups.
	ObserverEvent Kind = "Observer"
	// ReplicaEvent is a change in the state of a database's replica on a node.
	ReplicaEvent Kind = "Replica"
	TaskEvent    Kind = "Task"
	// SettingsEvent reports that a setting differs between nodes or is the same again, or that a
	// guarantee of a database has changed.
	SettingsEvent Kind = "Settings"
	// VersionEvent is about the cluster version and its upgrade.
	VersionEvent Kind = "Version"
	// AlertEvent reports that this node has raised or cleared an alert.
	AlertEvent Kind = "Alert"
)

// Kinds returns all kinds of events.
func Kinds() []Kind {
	return []Kind{
		NodeEvent, ElectionEvent, MembershipEvent, RefusalEvent, ObserverEvent, ReplicaEvent, TaskEvent,
		SettingsEvent, VersionEvent, AlertEvent,
	}
}
