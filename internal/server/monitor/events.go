package monitor

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// Events returns the events of this node's log that q selects.
func (s *Service) Events(q eventlog.Query) ([]eventlog.Event, eventlog.Status) {
	return s.events.List(q)
}

// RecordStart adds the start of a node to its event log. If the log's last event is not the one
// that RecordStop writes, the node did not shut down cleanly, and the new event is a warning.
// version may be empty.
func RecordStart(events *eventlog.Log, tag, version string) (isAfterCrash bool) {
	e := eventlog.Event{Kind: eventlog.NodeEvent, Severity: eventlog.Info, Node: tag, Text: fmt.Sprintf("Node %s started", tag)}
	if version != "" {
		e.Text += " with version " + version
	}
	if last, _ := events.List(eventlog.Query{Limit: 1}); len(last) > 0 && last[0].Text != stoppedText(last[0].Node) {
		e.Severity = eventlog.Warning
		e.Text += uncleanStartSuffix
	}
	events.Add(e)
	return e.IsUncleanStart()
}

// RecordStop adds the clean shutdown of a node to its event log. No event may follow it.
func RecordStop(events *eventlog.Log, tag string) {
	events.FlushRepeats()
	events.Add(eventlog.Event{Kind: eventlog.NodeEvent, Severity: eventlog.Info, Node: tag, Text: stoppedText(tag)})
}

func stoppedText(tag string) string { return fmt.Sprintf("Node %s stopped", tag) }

const uncleanStartSuffix = " after an unclean shutdown"

// countUncleanStarts returns the number of unclean starts that are still in the event log.
func countUncleanStarts(events *eventlog.Log) int {
	list, _ := events.List(eventlog.Query{Kinds: []eventlog.Kind{eventlog.NodeEvent}, Text: uncleanStartSuffix})
	return len(list)
}
