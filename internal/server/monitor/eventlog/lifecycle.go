package eventlog

import "strings"

// IsStart reports whether e records a start of the node that logged it.
func (e Event) IsStart() bool {
	return e.Kind == NodeEvent && strings.HasPrefix(e.Text, "Node "+e.Node+" started")
}

// IsUncleanStart reports whether e records a start after a crash or a kill.
func (e Event) IsUncleanStart() bool { return e.IsStart() && e.Severity == Warning }

// IsStop reports whether e records a clean shutdown of the node that logged it.
func (e Event) IsStop() bool { return e.Kind == NodeEvent && e.Text == "Node "+e.Node+" stopped" }
