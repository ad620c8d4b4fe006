package foreign

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Finding is one kind of thing that was changed or left out. Findings that are equal are counted together.
type Finding struct {
	What   string // in the plural, such as "dates converted to strings"
	Remedy string // what the user can do; with one, the finding is a warning
}

// Log counts findings, in the order in which they first came up. The zero value is ready.
type Log struct {
	entries []logEntry
}

type logEntry struct {
	Finding
	count    int64 // 0: What is a whole sentence
	examples []string
}

// Count counts a finding.
func (l *Log) Count(f Finding) { l.entry(f).count++ }

// CountNamed counts a finding, and keeps the names of the first ones.
func (l *Log) CountNamed(f Finding, name string) {
	e := l.entry(f)
	e.count++
	if len(e.examples) < examplesMax && name != "" && !slices.Contains(e.examples, Quote(name)) {
		e.examples = append(e.examples, Quote(name))
	}
}

// Say adds a finding that has no count, once.
func (l *Log) Say(f Finding) { l.entry(f) }

func (l *Log) entry(f Finding) *logEntry {
	for i := range l.entries {
		if l.entries[i].Finding == f {
			return &l.entries[i]
		}
	}
	if len(l.entries) >= findingsMax && f != others {
		return l.entry(others)
	}
	l.entries = append(l.entries, logEntry{Finding: f})
	return &l.entries[len(l.entries)-1]
}

var others = Finding{"other items that were skipped", "compare the counts with the source"}

// Append appends a sentence for each finding to the notes or the warnings.
func (l *Log) Append(notes, warnings []string) (_, _ []string) {
	for _, e := range l.entries {
		text := e.What
		if e.count > 0 {
			text = fmt.Sprintf("%s: %d", text, e.count)
		}
		if list := strings.Join(e.examples, ", "); e.count > int64(len(e.examples)) && list != "" {
			text += " (such as " + list + ")"
		} else if list != "" {
			text += " (" + list + ")"
		}
		if e.Remedy == "" {
			notes = append(notes, text)
		} else {
			warnings = append(warnings, text+"; "+e.Remedy)
		}
	}
	return notes, warnings
}

// Quote returns s in quotes, short enough for a message.
func Quote(s string) string {
	if len(s) > shownBytesMax {
		return strconv.Quote(strings.ToValidUTF8(s[:shownBytesMax], "")) + "…"
	}
	return strconv.Quote(s)
}
