package foreign

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Finding describes one kind of change or omission during a conversion. Equal findings are counted
// together.
type Finding struct {
	What   string // in the plural, such as "dates converted to strings"
	Remedy string // what the user can do; if it is set, the finding is a warning
}

// Log counts findings, in the order of their first occurrence. The zero value is ready to use.
type Log struct {
	entries []logEntry
}

type logEntry struct {
	Finding
	count      int64 // 0 if What is a complete sentence that needs no count
	examples   []string
	isOmission bool
}

// Count counts one occurrence of a finding.
func (l *Log) Count(f Finding) { l.entry(f).count++ }

// CountWithExample is like Count, and also keeps the first few names as examples.
func (l *Log) CountWithExample(f Finding, name string) {
	e := l.entry(f)
	e.count++
	if len(e.examples) < examplesMax && name != "" && !slices.Contains(e.examples, Quote(name)) {
		e.examples = append(e.examples, Quote(name))
	}
}

// Omit is like CountWithExample, for data that is lost although the user did not exclude it.
func (l *Log) Omit(f Finding, name string) {
	l.CountWithExample(f, name)
	l.entry(f).isOmission = true
}

// Omissions returns the messages of the findings that were passed to Omit or AddOmission.
func (l *Log) Omissions() (messages []string) {
	for _, e := range l.entries {
		if e.isOmission {
			messages = append(messages, e.message())
		}
	}
	return messages
}

// Add adds a finding that has no count. Repeated calls add it only once.
func (l *Log) Add(f Finding) { l.entry(f) }

// AddOmission is like Add, for an omission.
func (l *Log) AddOmission(f Finding) { l.entry(f).isOmission = true }

func (l *Log) entry(f Finding) *logEntry {
	for i := range l.entries {
		if l.entries[i].Finding == f {
			return &l.entries[i]
		}
	}
	if len(l.entries) >= findingsMax && f != overflowFinding {
		return l.entry(overflowFinding)
	}
	l.entries = append(l.entries, logEntry{Finding: f})
	return &l.entries[len(l.entries)-1]
}

// overflowFinding is counted in place of each new finding once a Log has findingsMax of them.
var overflowFinding = Finding{"other items that were skipped", "compare the counts with the source"}

// Append appends a message for each finding, to warnings if the finding has a Remedy, and otherwise
// to notes.
func (l *Log) Append(notes, warnings []string) (_, _ []string) {
	for _, e := range l.entries {
		if e.Remedy == "" {
			notes = append(notes, e.message())
		} else {
			warnings = append(warnings, e.message())
		}
	}
	return notes, warnings
}

func (e *logEntry) message() string {
	text := e.What
	if e.count > 0 {
		text = fmt.Sprintf("%s: %d", text, e.count)
	}
	if list := strings.Join(e.examples, ", "); e.count > int64(len(e.examples)) && list != "" {
		text += " (such as " + list + ")"
	} else if list != "" {
		text += " (" + list + ")"
	}
	if e.Remedy != "" {
		text += "; " + e.Remedy
	}
	return text
}

// Quote returns s in quotes, shortened to fit into a message.
func Quote(s string) string {
	if len(s) > shownBytesMax {
		return strconv.Quote(strings.ToValidUTF8(s[:shownBytesMax], "")) + "…"
	}
	return strconv.Quote(s)
}
