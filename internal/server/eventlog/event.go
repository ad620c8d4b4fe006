package eventlog

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Event is something that happened in the cluster, as one node has seen it.
type Event struct {
	Number   uint64 // from 1 on, in this node's log
	At       time.Time
	Kind     Kind
	Severity Severity
	Node     string `json:",omitempty"` // tag of the node that it is about
	Database string `json:",omitempty"`
	Term     uint64 `json:",omitempty"` // of an election
	Count    uint32 `json:",omitempty"` // of the repeats that it stands for; 0: it is one event
	Text     string
}

// Kind says what an event is about.
type Kind string

// Severity says how much attention an event asks for.
type Severity string

// fitted returns e as a slot holds it. Its texts may come from other nodes and from users: nothing is left in them that a terminal would obey.
func (e Event) fitted() Event {
	e.At = time.Unix(0, e.At.UnixNano()).UTC()
	e.Kind, e.Severity = Kind(fit(string(e.Kind), wordBytesMax)), Severity(fit(string(e.Severity), wordBytesMax))
	e.Node, e.Database = fit(e.Node, wordBytesMax), fit(e.Database, databaseBytesMax)
	e.Text = fit(e.Text, textsBytesMax-len(e.Kind)-len(e.Severity)-len(e.Node)-len(e.Database))
	return e
}

func fit(text string, bytesMax int) string {
	const more = "…"
	text = Printable(text[:min(len(text), utf8.UTFMax*slotBytes)])
	if len(text) <= bytesMax {
		return strings.Clone(text) // or it would keep a long one alive
	}
	end := bytesMax - len(more)
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + more
}

// Printable returns text as one line of valid UTF-8, with a space for each character that controls a terminal or the direction of writing.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			return ' '
		}
		return r
	}, text)
}

// Query chooses events. Members that are zero choose all.
type Query struct {
	After, Before  uint64 // numbers, themselves left out
	Since          time.Time
	Kinds          []Kind
	Severity       Severity
	Node, Database string // case-insensitive
	Text           string // that the event's text contains, case-insensitive
	OldestFirst    bool
	Limit          int
}
