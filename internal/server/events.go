package server

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/server/eventlog"
)

// Event is something that happened in the cluster, as this node has seen it.
type Event = eventlog.Event

// The severities of events.
const (
	Info    eventlog.Severity = "Info"
	Good    eventlog.Severity = "Good" // something works again
	Warning eventlog.Severity = "Warning"
)

// The kinds of events.
const (
	NodeEvent       eventlog.Kind = "Node" // started, stopped, away, draining, sick, cut off
	ElectionEvent   eventlog.Kind = "Election"
	MembershipEvent eventlog.Kind = "Membership"
	RefusalEvent    eventlog.Kind = "Refusal" // of a join or a connection
	ObserverEvent   eventlog.Kind = "Observer"
	ReplicaEvent    eventlog.Kind = "Replica"
	TaskEvent       eventlog.Kind = "Task"
	SettingsEvent   eventlog.Kind = "Settings"
	VersionEvent    eventlog.Kind = "Version"
)

// EventKinds returns all kinds of events.
func EventKinds() []eventlog.Kind {
	return []eventlog.Kind{NodeEvent, ElectionEvent, MembershipEvent, RefusalEvent, ObserverEvent, ReplicaEvent, TaskEvent, SettingsEvent, VersionEvent}
}

// Events returns those events of this node's log that q chooses.
func (s *Server) Events(q eventlog.Query) ([]Event, eventlog.Status) { return s.events.List(q) }

// note records an event of this node. It never waits.
func (s *Server) note(e Event) { s.events.Add(completed(e)) }

// noteRepeated is note for what may happen again and again: repeats are counted.
func (s *Server) noteRepeated(e Event) { s.events.AddRepeated(completed(e)) }

func completed(e Event) Event {
	if e.Kind == "" {
		e.Kind = NodeEvent
	}
	if e.Severity == "" {
		e.Severity = Info
	}
	return e
}

// NoteFailedJoin records why this node cannot join the cluster of the node at seed.
func (s *Server) NoteFailedJoin(seed string, why error) {
	s.noteRepeated(Event{Kind: RefusalEvent, Severity: Warning, Text: withoutPassword(seed, fmt.Sprintf("This node cannot join the cluster at %s: %v", seed, why))})
}

func (s *Server) noteRefusedJoin(from, why string) {
	s.noteRepeated(Event{Kind: RefusalEvent, Severity: Warning, Text: withoutPassword(from, fmt.Sprintf("The node at %s was not added: %s", from, why))})
}

// withoutPassword returns a text that quotes a URL without the password in that.
func withoutPassword(address, text string) string {
	if u, err := url.Parse(address); err == nil && u.User != nil {
		return strings.ReplaceAll(text, address, u.Redacted())
	}
	return text
}

// openEvents opens the event log, and notes the start.
func (s *Server) openEvents() {
	s.events = eventlog.Open(eventlog.Options{FS: s.fs, Path: s.layout.events(), Now: s.now, Logger: s.log})
	e := Event{Node: s.NodeTag(), Text: fmt.Sprintf("Node %s started", s.NodeTag())}
	if s.version != "" {
		e.Text += " with version " + s.version
	}
	if last, _ := s.events.List(eventlog.Query{Limit: 1}); len(last) > 0 && last[0].Text != stoppedText(last[0].Node) {
		e.Severity, e.Text = Warning, e.Text+" after an unclean shutdown"
	}
	s.note(e)
}

// closeEvents notes the stop, as the last event: by that the next start tells a clean shutdown.
func (s *Server) closeEvents() {
	if s.events == nil {
		return
	}
	s.events.Unfold()
	s.note(Event{Node: s.NodeTag(), Text: stoppedText(s.NodeTag())})
	s.events.Close()
}

func stoppedText(tag string) string { return fmt.Sprintf("Node %s stopped", tag) }
