package xlsx

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

var errTokenTooLarge = fmt.Errorf("a cell or XML element exceeds %d MiB", tokenBytesMax>>20)

// part scans one XML file of a workbook. Like bufio.Scanner, it stops at the first error. It
// ignores namespaces, which differ between the strict and the transitional format.
type part struct {
	input   io.LimitedReader
	decoder *xml.Decoder
	depth   int              // number of open elements
	element xml.StartElement // the element that was opened last
	err     error
}

func (w *Workbook) openPart(name string) *part {
	file := w.files[unicode15.ToLower(name)]
	if file == nil {
		return &part{err: fmt.Errorf("the part %q is missing", name)}
	}
	p := &part{}
	p.input.R, p.err = file.Open() // It holds only memory, and need not be closed.
	p.decoder = xml.NewDecoder(&p.input)
	return p
}

// openListPart opens a part whose content the caller keeps in memory.
func (w *Workbook) openListPart(name string) *part {
	if file := w.files[unicode15.ToLower(name)]; file != nil && file.UncompressedSize64 > listPartBytesMax {
		return &part{err: fmt.Errorf("the part %q exceeds %d MiB", name, listPartBytesMax>>20)}
	}
	return w.openPart(name)
}

// token returns the next token, or nil at the end or after an error.
func (p *part) token() xml.Token {
	if p.err != nil {
		return nil
	}
	p.input.N = tokenBytesMax
	token, err := p.decoder.RawToken() // Token would keep an unbounded stack of open elements.
	switch {
	case p.input.N == 0:
		p.err = errTokenTooLarge
	case !errors.Is(err, io.EOF):
		p.err = err
	case p.depth != 0:
		p.err = io.ErrUnexpectedEOF
	}
	if p.err != nil {
		return nil
	}
	switch t := token.(type) {
	case xml.StartElement:
		p.element = t
		p.depth++
	case xml.EndElement:
		p.depth--
	}
	return token
}

// next advances to the next descendant of the element that is open at the given depth, and reports
// whether there is one. Depth 0 is the whole part.
func (p *part) next(depth int) bool {
	for p.depth >= depth {
		switch p.token().(type) {
		case nil:
			return false
		case xml.StartElement:
			return true
		}
	}
	return false
}

func (p *part) name() string { return p.element.Name.Local }

func (p *part) attr(name string) string {
	for _, a := range p.element.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// appendText consumes the current element, and appends its character data.
func (p *part) appendText(dst []byte) []byte {
	for depth := p.depth; p.err == nil && p.depth >= depth; {
		if data, ok := p.token().(xml.CharData); ok {
			dst = append(dst, data...)
		}
		if len(dst) > tokenBytesMax {
			p.err = errTokenTooLarge
		}
	}
	return dst
}

// richText consumes a string element, and returns its text without formatting and phonetic guides.
func (p *part) richText() string {
	var text []byte
	for depth := p.depth; p.next(depth); {
		switch p.name() {
		case "t":
			text = p.appendText(text)
		case "rPh":
			p.appendText(nil)
		}
	}
	return unescape(string(text))
}

var escapeRun = regexp.MustCompile(`(_x[0-9A-Fa-f]{4}_)+`)

// unescape decodes UTF-16 code units written as _x000D_, which represent characters that XML lacks.
func unescape(s string) string {
	if !strings.Contains(s, "_x") {
		return s
	}
	return escapeRun.ReplaceAllStringFunc(s, func(run string) string {
		var units []uint16
		for ; run != ""; run = run[len("_x0000_"):] {
			unit, _ := strconv.ParseUint(run[2:6], 16, 16) // The pattern admits only valid digits.
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}
