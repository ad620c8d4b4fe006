package dump

import (
	"bytes"
	"errors"
	"io"
)

// linesDecoder reads JSON Lines: one document per line. Blank lines are skipped, and the last line
// need not end with a newline.
type linesDecoder struct {
	text  *text
	limit int
}

func (d *linesDecoder) next() (Kind, Position, error) {
	if _, ok := d.text.peek(); ok {
		return Documents, d.text.at(0), nil
	}
	if d.text.ended() != nil {
		return 0, Position{}, &cutIn{"the lines"}
	}
	return 0, Position{}, io.EOF
}

func (d *linesDecoder) take(keep bool) ([]byte, error) {
	n := 0
	big := false
	for {
		seen := d.text.seen()
		if i := bytes.IndexByte(seen[n:], '\n'); i >= 0 {
			return d.line(n+i, big || n+i > d.limit, keep)
		}
		n = len(seen)
		if big = big || n > d.limit; big || !keep {
			d.text.advance(n)
			n = 0
		}
		if !d.text.more() {
			break
		}
	}
	if d.text.ended() != nil {
		return nil, &cutIn{"a line"}
	}
	return d.line(n, big, keep)
}

// line consumes a line of n bytes, and leaves its newline to be skipped as white space.
func (d *linesDecoder) line(n int, big, keep bool) ([]byte, error) {
	body := d.text.seen()[:n:n]
	d.text.advance(n)
	if big && keep {
		return nil, tooLarge(d.limit)
	}
	return body, nil
}

// arrayDecoder reads JSON arrays of documents. A comma may follow the last one.
type arrayDecoder struct {
	text  *text
	limit int
	place arrayPlace
}

// arrayState is the token that an arrayDecoder expects next.
type arrayPlace uint8

const (
	beforeArray arrayPlace = iota
	beforeElement
	behindElement
)

const theArray = "the array"

func (d *arrayDecoder) next() (Kind, Position, error) {
	for {
		c, ok := d.text.peek()
		if !ok {
			return 0, Position{}, &cutIn{theArray}
		}
		switch {
		case d.place == beforeArray && c == '[':
			d.text.advance(1)
			d.place = beforeElement
			continue
		case d.place == beforeArray:
			return 0, Position{}, &SyntaxError{At: d.text.at(0), Msg: "an array was expected"}
		case c == ']':
			d.text.advance(1)
			if c, _ = d.text.peek(); c != '[' { // another array may follow: couchbackup writes one per batch
				return 0, Position{}, theEnd(d.text, theArray)
			}
			d.place = beforeArray
			continue
		case d.place == behindElement && c != ',':
			return 0, Position{}, &SyntaxError{At: d.text.at(0), Msg: "a comma or ] was expected behind a document"}
		case d.place == behindElement:
			d.text.advance(1)
			d.place = beforeElement
			continue
		}
		d.place = behindElement
		return Documents, d.text.at(0), nil
	}
}

func (d *arrayDecoder) take(keep bool) ([]byte, error) {
	body, err := takeValue(d.text, d.limit, keep)
	return body, inside(theArray, err)
}

// sequenceDecoder reads one or more consecutive objects that may span several lines, as mongoexport
// --pretty and jq write them.
type sequenceDecoder struct {
	text  *text
	limit int
	taken bool
}

const theDocument = "the document"

func (d *sequenceDecoder) next() (Kind, Position, error) {
	c, ok := d.text.peek()
	if !ok && !d.taken {
		return 0, Position{}, &cutIn{theDocument}
	}
	if d.taken && c == ',' {
		d.text.advance(1)
		c, _ = d.text.peek()
	}
	if c != '{' && d.taken {
		return 0, Position{}, theEnd(d.text, theDocument)
	}
	return Documents, d.text.at(0), nil
}

func (d *sequenceDecoder) take(keep bool) ([]byte, error) {
	d.taken = true
	body, err := takeValue(d.text, d.limit, keep)
	return body, inside(theDocument, err)
}

// truncatedIn turns errTruncated into a *truncation in the part named what. It returns other errors
// unchanged.
func inside(what string, err error) error {
	if errors.Is(err, errCut) {
		return &cutIn{what}
	}
	return err
}
