package dump

import (
	"bytes"
	"errors"
	"io"
)

// linesDecoder reads JSON Lines: one document per line. Blank lines are skipped, and the last line
// need not end with a newline.
type linesDecoder struct {
	text         *window
	itemBytesMax int
}

func (d *linesDecoder) next() (Kind, Position, error) {
	if _, ok := d.text.peek(); ok {
		return Documents, d.text.position(0), nil
	}
	if d.text.readError() != nil {
		return 0, Position{}, &truncation{"the lines"}
	}
	return 0, Position{}, io.EOF
}

func (d *linesDecoder) consume(keep bool) ([]byte, error) {
	n := 0
	tooBig := false
	for {
		buffered := d.text.buffered()
		limit := d.itemBytesMax - d.text.memory.SpilledBytes()
		if i := bytes.IndexByte(buffered[n:], '\n'); i >= 0 {
			return d.consumeLine(n+i, tooBig || n+i > limit, keep)
		}
		n = len(buffered)
		if tooBig = tooBig || n > limit; tooBig || !keep {
			d.text.discard(n)
			n = 0
		}
		n = d.text.spillIfLarge(n)
		if !d.text.fill() {
			break
		}
	}
	if d.text.readError() != nil {
		return nil, &truncation{"a line"}
	}
	return d.consumeLine(n, tooBig, keep)
}

// consumeLine consumes the n buffered bytes that remain of a line, and leaves its newline to be
// skipped as white space. It returns the whole line, unless tooBig is true or keep is false.
func (d *linesDecoder) consumeLine(n int, tooBig, keep bool) ([]byte, error) {
	if tooBig && keep {
		d.text.discard(n)
		return nil, tooLarge(d.itemBytesMax)
	}
	return d.text.take(n)
}

// arrayDecoder reads one or more consecutive JSON arrays of documents. It accepts a trailing comma
// after the last document of an array.
type arrayDecoder struct {
	text         *window
	itemBytesMax int
	state        arrayState
}

// arrayState is the token that an arrayDecoder expects next.
type arrayState uint8

const (
	beforeArray arrayState = iota
	beforeElement
	afterElement
)

// arrayLocation names the part that an arrayDecoder reads, in error messages.
const arrayLocation = "the array"

func (d *arrayDecoder) next() (Kind, Position, error) {
	for {
		c, ok := d.text.peek()
		if !ok {
			return 0, Position{}, &truncation{arrayLocation}
		}
		switch {
		case d.state == beforeArray && c == '[':
			d.text.advance(1)
			d.state = beforeElement
			continue
		case d.state == beforeArray:
			return 0, Position{}, &SyntaxError{At: d.text.position(0), Msg: "an array was expected"}
		case c == ']':
			d.text.advance(1)
			if c, _ = d.text.peek(); c != '[' { // another array may follow: couchbackup writes one per batch
				return 0, Position{}, expectEOF(d.text, arrayLocation)
			}
			d.state = beforeArray
			continue
		case d.state == afterElement && c != ',':
			return 0, Position{}, &SyntaxError{At: d.text.position(0), Msg: "a comma or ] was expected after a document"}
		case d.state == afterElement:
			d.text.advance(1)
			d.state = beforeElement
			continue
		}
		d.state = afterElement
		return Documents, d.text.position(0), nil
	}
}

func (d *arrayDecoder) consume(keep bool) ([]byte, error) {
	body, err := consumeValue(d.text, d.itemBytesMax, keep)
	return body, wrapTruncation(arrayLocation, err)
}

// sequenceDecoder reads one or more consecutive objects that may span several lines, as mongoexport
// --pretty and jq write them.
type sequenceDecoder struct {
	text         *window
	itemBytesMax int
	// mayEnd is true if the end of the input is not an error: an object has been consumed, or the
	// input is allowed to be empty.
	mayEnd bool
	// isRows is true if each object starts on a new line, so that other text between the objects is
	// a bad item and does not end the stream.
	isRows bool
}

// documentLocation names the part that a sequenceDecoder reads, in error messages.
const documentLocation = "the document"

func (d *sequenceDecoder) next() (Kind, Position, error) {
	c, ok := d.text.peek()
	if !ok && !d.mayEnd {
		return 0, Position{}, &truncation{documentLocation}
	}
	if d.mayEnd && c == ',' {
		d.text.advance(1)
		c, ok = d.text.peek()
	}
	// jq writes a value that is no object, such as null, at the start of a line.
	isItem := c == '{' || d.isRows || d.text.position(0).Col == 1 && c != '}' && c != ']'
	if d.mayEnd && (!ok || !isItem) {
		return 0, Position{}, expectEOF(d.text, documentLocation)
	}
	return Documents, d.text.position(0), nil
}

func (d *sequenceDecoder) consume(keep bool) ([]byte, error) {
	d.mayEnd = true
	scanner := itemScanner{column: d.text.position(0).Col, isRow: d.isRows || !hasPrefix(d.text.buffered(), []byte("{"))}
	body, err := consumeItem(d.text, &scanner, d.itemBytesMax, keep)
	// Without the final line break, the error of an unclosed item is not reported in the next one.
	return bytes.TrimRight(body, blanks), wrapTruncation(documentLocation, err)
}

// wrapTruncation turns errTruncated into a *truncation at the given location. It returns other
// errors unchanged.
func wrapTruncation(location string, err error) error {
	if errors.Is(err, errTruncated) {
		return &truncation{location}
	}
	return err
}
