package eventlog

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Event is something that happened in the cluster, as observed by one node.
type Event struct {
	Number   uint64 // sequence number in this node's log, starting at 1
	At       time.Time
	Kind     Kind
	Severity Severity
	Node     string `json:",omitempty"` // tag of the node that the event is about
	Database string `json:",omitempty"`
	Term     uint64 `json:",omitempty"` // Raft term of an election
	Count    uint32 `json:",omitempty"` // number of repeats that the event summarizes; 0 for a single event
	Text     string
}

// Kind is the category of an event.
type Kind string

// Severity is how much attention an event needs.
type Severity string

// sanitized returns e exactly as it would be read back from a slot, with its strings truncated to
// fit. It also replaces terminal control characters, because the strings may come from other nodes
// and from users.
func (e Event) sanitized() Event {
	e.At = time.Unix(0, e.At.UnixNano()).UTC()
	e.Kind, e.Severity = Kind(sanitize(string(e.Kind), labelBytesMax)), Severity(sanitize(string(e.Severity), labelBytesMax))
	e.Node, e.Database = sanitize(e.Node, labelBytesMax), sanitize(e.Database, databaseBytesMax)
	e.Text = sanitize(e.Text, textsBytesMax-len(e.Kind)-len(e.Severity)-len(e.Node)-len(e.Database))
	return e
}

// sanitize makes text printable, and truncates it to at most bytesMax bytes at a rune boundary.
// Truncated text ends with an ellipsis. To bound the work, it first cuts off the input after
// utf8.UTFMax*slotBytes bytes, which is more than can fit in a slot even if every rune shrinks to
// one byte.
func sanitize(text string, bytesMax int) string {
	const ellipsis = "…"
	text = Printable(text[:min(len(text), utf8.UTFMax*slotBytes)])
	if len(text) <= bytesMax {
		return strings.Clone(text) // do not retain the memory of a longer string
	}
	end := bytesMax - len(ellipsis)
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + ellipsis
}

// Printable returns text as one line of valid UTF-8. It replaces control characters, including
// bidirectional text controls, with spaces.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			return ' '
		}
		return r
	}, text)
}

// Query selects events. A field with the zero value does not filter.
type Query struct {
	After, Before  uint64 // exclusive bounds on the event number
	Since          time.Time
	Kinds          []Kind
	Severity       Severity
	Node, Database string // case-insensitive
	Text           string // case-insensitive substring of the event's text
	OldestFirst    bool
	Limit          int
}
