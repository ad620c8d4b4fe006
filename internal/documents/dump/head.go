package dump

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// The first bytes of JSON, by which a file is recognized. They never depend on the pieces in which the file arrives, so a reader that
// resumes decides as the first one did.

// head returns the next sniffBytes, or more until the first value ends, up to sampleBytesMax. It consumes nothing.
func head(t *text) []byte {
	var x extent
	scanned := 0
	for size := sniffBytes; ; size *= 2 {
		b := t.see(size)
		b = b[:min(len(b), size)]
		if _, done := x.scan(b[scanned:]); done || x.fault != "" || len(b) < size || size >= sampleBytesMax {
			return b
		}
		scanned = len(b)
	}
}

// cutValue splits b behind its first value. If that does not end in b, value is all of b and whole is false.
func cutValue(b []byte) (value, rest []byte, whole bool) {
	var x extent
	n, whole := x.scan(b)
	if !whole {
		return b, nil, false
	}
	return b[:n], b[n:], true
}

const blanks = " \t\r\n"

// members yields the names and the text of the values of an object that may be cut off.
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

// sampleOf parses the objects at the start of b, with or without commas between them.
func sampleOf(b []byte) (sample []jsondoc.Value) {
	for len(sample) < sampleCountMax {
		value, rest, whole := cutValue(bytes.TrimLeft(b, blanks+","))
		if !whole || value[0] != '{' {
			break
		}
		doc, err := jsondoc.Parse(value)
		if err != nil {
			doc, err = jsondoc.Parse(foreign.FromShell(value))
		}
		if err == nil {
			sample = append(sample, doc.Root())
		}
		b = rest
	}
	return sample
}
