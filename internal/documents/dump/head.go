package dump

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// The functions in this file inspect the first bytes of a JSON file to detect its origin. Their
// results never depend on how the input is split into reads, so a Reader that resumes at a Mark
// decides exactly as the Reader that returned the Mark did.

// peekHead returns the next sniffBytes bytes, or more if the first value is longer, up to
// headBytesMax. It consumes nothing.
func peekHead(w *window) []byte {
	var scanner valueScanner
	scanned := 0
	for size := sniffBytes; ; size *= 2 {
		b := w.lookAhead(size)
		b = b[:min(len(b), size)]
		if _, done := scanner.scan(b[scanned:]); done || scanner.problem != "" || len(b) < size || size >= headBytesMax {
			return b
		}
		scanned = len(b)
	}
}

// cutValue splits b after its first value. If that value does not end within b, value is all of b
// and complete is false.
func cutValue(b []byte) (value, rest []byte, complete bool) {
	var x valueScanner
	n, complete := x.scan(b)
	if !complete {
		return b, nil, false
	}
	return b[:n], b[n:], true
}

const blanks = " \t\r\n"

// members yields the name and value text of each member of a possibly truncated object.
func members(object []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		rest, ok := bytes.CutPrefix(object, []byte("{"))
		for ok {
			var name, value []byte
			if name, rest, ok = cutValue(bytes.TrimLeft(rest, blanks+",")); !ok || name[0] != '"' {
				return
			}
			value, rest, ok = cutValue(bytes.TrimLeft(rest, blanks+":"))
			if !yield(string(name[1:len(name)-1]), value) {
				return
			}
		}
	}
}

// sampleObjects parses up to originSampleDocsMax objects at the start of b, with or without commas
// between them. An object that is not valid JSON is parsed again as the output of the MongoDB
// shell, and is skipped if that fails too.
func sampleObjects(b []byte) (sample []jsondoc.Value) {
	for len(sample) < originSampleDocsMax {
		value, rest, complete := cutValue(bytes.TrimLeft(b, blanks+","))
		if !complete || value[0] != '{' {
			break
		}
		doc, err := jsondoc.Parse(value)
		if err != nil {
			doc, err = jsondoc.Parse(foreign.ShellToExtendedJSON(value))
		}
		if err == nil {
			sample = append(sample, doc.Root())
		}
		b = rest
	}
	return sample
}
