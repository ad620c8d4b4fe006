package dump

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/transform"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

const (
	utf8Name        = "utf-8"
	windows1252Name = "windows-1252"
)

// textEncoding describes the encoding that the text is decoded from. Positions count bytes of the
// decoded text.
type textEncoding struct {
	// empty if the encoding was neither given nor detected, in which case the text is read as UTF-8
	name   string
	hasBOM bool // the file starts with a byte order mark
	// exampleWord is set only if the encoding was guessed. It is the first word of the file that is
	// not valid UTF-8, decoded with the guessed encoding, so that the user can check the guess.
	exampleWord   string
	replacedCount int // number of characters that could not be decoded
}

// initEncoding consumes a byte order mark, and sets up decoding according to that mark, or else to
// the given encoding. The error is an *OptionError or a *FormatError.
//
// Without a mark, initEncoding recognizes UTF-16 and its byte order by the zero bytes in the first
// two characters. It does so only if no encoding is given, or if the given one resolves to
// "utf-16le", as "utf-16" does, which leaves the byte order open.
func (wi *window) initEncoding(given string) error {
	if given != "" {
		e, err := htmlindex.Get(strings.NewReplacer("utf16", "utf-16", "latin-1", "latin1").Replace(unicode15.ToLower(given)))
		if err != nil {
			return &OptionError{
				Option: "Encoding", Msg: quote(given) +
					" is not a known encoding (use a name such as utf-8, utf-16, windows-1252, iso-8859-2, macintosh or shift_jis)",
			}
		}
		wi.encoding.name, _ = htmlindex.Name(e) // cannot fail for an encoding that was found by name
	}
	const peekBytes = 4
	b := wi.lookAhead(peekBytes)
	bomBytes := 0
	switch {
	case hasPrefix(b, byteOrderMark):
		wi.encoding.name, bomBytes = utf8Name, len(byteOrderMark)
	case hasPrefix(b, []byte{0xFF, 0xFE, 0, 0}), hasPrefix(b, []byte{0, 0, 0xFE, 0xFF}):
		return &FormatError{Msg: "the file is encoded in UTF-32", Hint: "save it as UTF-8"}
	case hasPrefix(b, []byte{0xFF, 0xFE}):
		wi.encoding.name, bomBytes = "utf-16le", 2
	case hasPrefix(b, []byte{0xFE, 0xFF}):
		wi.encoding.name, bomBytes = "utf-16be", 2
	case len(b) < peekBytes || given != "" && wi.encoding.name != "utf-16le":
	case b[0] >= ' ' && b[1] == 0 && b[2] >= '\t' && b[3] == 0:
		wi.encoding.name = "utf-16le"
	case b[0] == 0 && b[1] >= ' ' && b[2] == 0 && b[3] >= '\t':
		wi.encoding.name = "utf-16be"
	}
	wi.advance(bomBytes)
	wi.encoding.hasBOM = bomBytes > 0
	wi.startDecoding()
	return nil
}

// startDecoding makes the window convert all unconsumed input from the encoding in wi.encoding.name
// to UTF-8 as it is read. It does nothing if that name is empty or UTF-8.
func (wi *window) startDecoding() {
	if e, err := htmlindex.Get(wi.encoding.name); err == nil && wi.encoding.name != utf8Name {
		wi.transform(&countingDecoder{e.NewDecoder(), &wi.encoding.replacedCount})
	}
}

// transform passes all unconsumed input through a transformer.
func (wi *window) transform(t transform.Transformer) {
	wi.filter(func(in io.Reader) io.Reader { return transform.NewReader(in, t) })
}

// filter passes all unconsumed input through the reader that wrap returns.
func (wi *window) filter(wrap func(io.Reader) io.Reader) {
	rest := wi.in
	if wi.endErr != nil {
		rest = errorReader{wi.endErr}
	}
	wi.in = wrap(io.MultiReader(bytes.NewReader(wi.buffered()), rest))
	wi.buf, wi.r, wi.w, wi.endErr = make([]byte, windowBytes), 0, 0, nil
}

type errorReader struct{ err error }

func (e errorReader) Read([]byte) (int, error) { return 0, e.err }

// countingDecoder counts the replacement characters that a decoder substitutes for invalid bytes.
type countingDecoder struct {
	transform.Transformer
	replaced *int
}

func (c *countingDecoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = c.Transformer.Transform(dst, src, atEOF)
	*c.replaced += bytes.Count(dst[:nDst], []byte("\ufffd"))
	return nDst, nSrc, err
}

// crToNewline replaces each carriage return that is not followed by a newline with a newline.
type crToNewline struct{ transform.NopResetter }

func (crToNewline) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	n := copy(dst, src)
	for i, c := range src[:n] {
		switch {
		case c != '\r':
		case i+1 == len(src) && !atEOF:
			return i, i, transform.ErrShortSrc
		case i+1 == len(src) || src[i+1] != '\n':
			dst[i] = '\n'
		}
	}
	if n < len(src) {
		err = transform.ErrShortDst
	}
	return n, n, err
}

// findEncoding inspects the sample of a CSV file for two things that the first bytes do not reveal:
// text in the code page Windows-1252, and the line endings of classic Mac OS. It makes the window
// convert whichever of them it finds. It returns a *truncation if the input failed before the end
// of the first line.
func (d *csvDecoder) findEncoding() error {
	w := d.text
	if b, _ := d.sample(); w.encoding.name == "" {
		if at := firstCodePageByte(b); at >= 0 {
			word := b[bytes.LastIndexAny(b[:at], " \t\r\n,;|\"")+1:]
			if end := bytes.IndexAny(word, " \t\r\n,;|\""); end >= 0 {
				word = word[:end]
			}
			e, _ := htmlindex.Get(windows1252Name)
			decoded, _ := e.NewDecoder().Bytes(word) // decoders replace invalid bytes instead of failing
			w.encoding.name, w.encoding.exampleWord = windows1252Name, string(decoded)
			w.startDecoding()
		}
	}
	if b, _ := d.sample(); endsLineWithCR(b) {
		w.transform(crToNewline{})
	}
	if b, _ := d.sample(); d.sampleIsTruncated() && !bytes.Contains(b, newline) {
		return &truncation{"the header"}
	}
	return nil
}

// firstCodePageByte returns the index of the first byte that is not valid UTF-8, if such bytes far
// outnumber the valid multi-byte characters. Otherwise it returns -1.
func firstCodePageByte(b []byte) int {
	if utf8.Valid(b) {
		return -1
	}
	first, invalid, valid := -1, 0, 0
	for i := 0; i < len(b) && utf8.FullRune(b[i:]); {
		r, n := utf8.DecodeRune(b[i:])
		if n > 1 {
			valid++
		} else if r == utf8.RuneError {
			if invalid++; first < 0 {
				first = i
			}
		}
		i += n
	}
	// Text in a code page is rarely valid UTF-8 by accident, so require more than four invalid
	// bytes for each valid character. A file with fewer is read as UTF-8, and its rows with invalid
	// bytes are rejected.
	if invalid <= 4*valid {
		return -1
	}
	return first
}

// endsLineWithCR reports whether the first line of b ends with a carriage return that no newline
// follows. Line breaks inside quoted cells do not end the line.
func endsLineWithCR(b []byte) bool {
	quoted := false
	for i, c := range b {
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '\n':
			return false
		case c == '\r':
			return i+1 < len(b) && b[i+1] != '\n'
		}
	}
	return false
}

// describe adds warnings about the encoding to report.
func (wi *window) describe(report *Report) {
	e := &wi.encoding
	if e.exampleWord != "" {
		report.Warnings = append(slices.Clip(report.Warnings),
			fmt.Sprintf("the file is not UTF-8 and was read as %s: if %s looks wrong, set the encoding", e.name, quote(e.exampleWord)))
	}
	if e.replacedCount > 0 {
		report.Warnings = append(slices.Clip(report.Warnings),
			fmt.Sprintf("characters that are not valid in %s were replaced by \ufffd (%d): set the encoding that the file was saved in",
				e.name, e.replacedCount))
		report.LeftOut = append(report.LeftOut, report.Warnings[len(report.Warnings)-1])
	}
}
