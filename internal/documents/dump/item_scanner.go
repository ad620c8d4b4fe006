package dump

import (
	"bytes"
	"regexp"
	"sync"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// itemScanner finds the end of one item in text that arrives in pieces. The zero value finds the
// end of a JSON value, as valueScanner does.
//
// If column is set, an item with an unclosed quote or bracket does not include the objects after
// it. It ends before the first object that starts a line, at or to the left of column, and cannot
// be nested in the item. A valid item has no such object.
type itemScanner struct {
	valueScanner
	column int64 // the column in which the item starts, from 1
	// isRow is true if the next item is known to start on a new line. A malformed item then extends
	// to that line, instead of setting problem.
	isRow bool

	// needsLookahead is true if scan has stopped before an object that may be nested. The caller
	// must then call endsBefore.
	needsLookahead bool
	unclosed       bool  // the item has ended before another object
	malformed      bool  // the item is a row whose quotes and brackets are no longer tracked
	hasNested      bool  // an object at the start of a line was found to be nested
	lineColumn     int64 // the column of the next byte if only blanks precede it in its line, or else 0
	last           byte  // the last byte that is not blank
}

// scan is like valueScanner.scan, but may set needsLookahead.
func (s *itemScanner) scan(b []byte) (n int, done bool) {
	if s.column == 0 {
		return s.valueScanner.scan(b)
	}
	for n < len(b) {
		line := b[n:]
		if i := bytes.IndexByte(line, '\n'); i >= 0 {
			line = line[:i+1]
		}
		if indent, ok := s.startsObject(line); ok {
			// A valid item looks ahead only once, so that the window can spill a large one.
			s.needsLookahead = s.hasBadQuotes() || s.expectsValue() && !s.hasNested
			s.unclosed = !s.hasBadQuotes() && !s.expectsValue()
			if s.needsLookahead || s.unclosed {
				return n + indent, s.unclosed
			}
		}
		if used, done := s.scanLine(line); done || s.problem != "" {
			return n + used, done
		}
		n += len(line)
	}
	return n, false
}

// startsObject reports whether line starts with a brace at or to the left of s.column, and after
// how many bytes. line may be only a part of a line.
func (s *itemScanner) startsObject(line []byte) (indent int, ok bool) {
	if s.lineColumn == 0 {
		return 0, false
	}
	text := bytes.TrimLeft(line, blanks)
	indent = len(line) - len(text)
	if s.lineColumn += int64(indent); len(text) == 0 {
		return 0, false
	}
	ok = text[0] == '{' && s.lineColumn <= s.column
	s.lineColumn = 0
	return indent, ok
}

// hasBadQuotes reports, at the start of a line, whether the item's brackets are unknown.
func (s *itemScanner) hasBadQuotes() bool { return s.malformed || s.inString }

func (s *itemScanner) expectsValue() bool {
	return s.last == ':' || s.last == '[' || s.last == ',' && !s.inObject()
}

// endsBefore reports whether the item ends before the object at the n-th buffered byte of w. The
// object is nested if a comma or a closing bracket follows it. If the next sniffBytes do not show
// what follows, only an item with bad quotes ends.
func (s *itemScanner) endsBefore(w *window, n int) bool {
	next := w.lookAhead(n + sniffBytes)[n:]
	next = next[:min(len(next), sniffBytes)]
	_, rest, complete := cutValue(next)
	if rest = bytes.TrimLeft(rest, blanks); len(rest) > 0 {
		s.unclosed = rest[0] != ',' && rest[0] != ']' && rest[0] != '}'
	} else {
		s.unclosed = s.hasBadQuotes() || complete && len(next) < sniffBytes
	}
	s.needsLookahead, s.hasNested = false, !s.unclosed
	return s.unclosed
}

// scanLine is like scan for a line or a part of one.
func (s *itemScanner) scanLine(line []byte) (n int, done bool) {
	endsLine := line[len(line)-1] == '\n'
	if s.isRow && !s.started && line[0] != '{' && line[0] != '[' {
		s.malformed = true
	}
	if !s.malformed {
		n, done = s.valueScanner.scan(line)
		if s.isRow && (s.problem != "" || s.inString && endsLine) {
			s.malformed, s.problem = true, ""
		}
	}
	if text := bytes.TrimRight(line, blanks); len(text) > 0 {
		s.last = text[len(text)-1]
	}
	if endsLine {
		s.lineColumn = 1
	}
	return n, done
}

// mayEndAtEOF reports whether the item is complete if the text ends here, as a number or a
// malformed row is.
func (s *itemScanner) mayEndAtEOF() bool {
	return s.malformed || s.started && s.depth == 0 && !s.inString
}

// adjacentObjects matches the end of one object and the start of the next.
var adjacentObjects = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\}\s*,?\s*\{\s*"`) })

// hintSkippedText adds the end of an invalid item to its error if the item may include other items.
// That happens in an array if two of its documents each have a stray quote.
func hintSkippedText(syntax *jsondoc.SyntaxError, body []byte, end Position) {
	if rest := body[min(syntax.Off, len(body)):]; adjacentObjects().Match(rest) || bytes.Contains(body, []byte("\n{")) {
		if syntax.Hint != "" {
			syntax.Hint += "; "
		}
		syntax.Hint += "the item includes all objects up to " + end.String()
	}
}
