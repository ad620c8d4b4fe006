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
	ObserverEvent   Kind = "Observer"
	ReplicaEvent    Kind = "Replica"
	TaskEvent       Kind = "Task"
	SettingsEvent   Kind = "Settings"
	VersionEvent    Kind = "Version"
)

// Kinds returns all kinds of events.
func Kinds() []Kind {
	return []Kind{
		NodeEvent, ElectionEvent, MembershipEvent, RefusalEvent, ObserverEvent, ReplicaEvent, TaskEvent,
		SettingsEvent, VersionEvent,
	}
}
