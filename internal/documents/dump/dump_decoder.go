package dump

import (
	"cmp"
	"io"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// dumpDecoder reads a dump, which is a single JSON object. Each known member (property) of that
// object holds an array with the items of one kind, except that the member DatabaseRecord holds a
// single item.
type dumpDecoder struct {
	text   *window
	opts   *ReadOptions
	report *Report
	kind   Kind // kind of the items in the current member
	state  dumpState
	log    *foreign.Log
	raven  *ravenDecoder // nil for Rookery's own dumps
}

// dumpState is the token that a dumpDecoder expects next.
type dumpState uint8

const (
	atStart       dumpState = iota // the opening brace
	atFirstMember                  // the first member, or the closing brace
	atMember                       // a comma and a member, or the closing brace
	atFirstItem                    // the first item, or the end of the array
	atItem                         // a comma and an item, or the end of the array
	atRecord                       // the value of the member DatabaseRecord, which is one item and not an array
)

// buildVersionMember is the name of a dump's first member, which distinguishes a dump from other
// JSON objects.
const buildVersionMember = "BuildVersion"

func (d *dumpDecoder) next() (Kind, Position, error) {
	if d.raven != nil && d.raven.pending {
		return Attachments, d.text.position(0), nil
	}
	for {
		found, err := d.step()
		if err != nil {
			return 0, Position{}, err
		}
		if found && d.raven != nil {
			at := d.text.position(0)
			kind, err := d.raven.begin(d.kind)
			return kind, at, err
		}
		if found {
			return d.kind, d.text.position(0), nil
		}
	}
}

// step consumes the next part of the dump on the way to an item, such as a bracket, a comma or the
// name of a member. It reports whether the window is now at an item.
func (d *dumpDecoder) step() (found bool, err error) {
	c, ok := d.text.peek()
	if !ok {
		return false, &truncation{d.location()}
	}
	switch d.state {
	case atStart:
		if c != '{' {
			return false, d.unexpected("a dump must begin with {")
		}
		d.text.advance(1)
		d.state = atFirstMember
	case atFirstMember, atMember:
		return d.nextMember(c)
	case atFirstItem, atItem:
		return d.nextItem(c)
	case atRecord: // next was called again without consume, so the window is still at the record
		return true, nil
	}
	return false, nil
}

// nextItem advances within an array of items. c is the next byte.
func (d *dumpDecoder) nextItem(c byte) (found bool, err error) {
	if c == ']' {
		d.text.advance(1)
		d.state = atMember
		return false, nil
	}
	if d.state == atItem {
		if c != ',' {
			return false, d.unexpected("a comma or ] was expected after an item of " + d.location())
		}
		d.text.advance(1)
		if d.isAfterTrailingComma(']') {
			return false, nil
		}
		if _, ok := d.text.peek(); !ok {
			return false, &truncation{d.location()}
		}
	}
	d.state = atItem
	return true, nil
}

// nextMember advances to the next member, or past the end of the dump. c is the next byte.
func (d *dumpDecoder) nextMember(c byte) (found bool, err error) {
	if c == '}' {
		d.text.advance(1)
		return false, expectEOF(d.text, "a dump")
	}
	if d.state == atMember {
		if c != ',' {
			return false, d.unexpected("a comma or } was expected after a property of the dump")
		}
		d.text.advance(1)
		if d.isAfterTrailingComma('}') {
			return false, nil
		}
	}
	d.state = atMember
	at, name, err := d.text.readMemberName()
	if err != nil {
		return false, d.wrapTruncated(err)
	}
	return d.enterMember(at, name)
}

// isAfterTrailingComma reports whether the comma that was just consumed is followed by the closing
// bracket, in a dump of RavenDB.
func (d *dumpDecoder) isAfterTrailingComma(closing byte) bool {
	c, _ := d.text.peek()
	return d.raven != nil && c == closing
}

// enterMember starts reading the value of a member.
func (d *dumpDecoder) enterMember(at Position, name string) (found bool, err error) {
	if name == buildVersionMember {
		return false, d.readVersion()
	}
	if d.raven != nil {
		d.raven.member = name
	}
	kind, known := memberKind([]byte(name))
	if !known && d.raven != nil && d.text.buffered()[0] == '[' { // read its items, so that they can be counted
		d.kind, d.state = Unknown, atFirstItem
		d.text.advance(1)
		return false, nil
	}
	if !known {
		d.recordUnknown(UnknownMember{Name: name, At: at})
		return false, d.skipValue()
	}
	d.report.MembersInFile = appendUnique(d.report.MembersInFile, name)
	c := d.text.buffered()[0]
	switch {
	case c == 'n':
		return false, d.readNull(name)
	case kind == DatabaseRecord && c == '{':
		d.kind, d.state = kind, atRecord
		return true, nil
	case kind != DatabaseRecord && c == '[':
		d.kind, d.state = kind, atFirstItem
		d.text.advance(1)
		return false, nil
	}
	want := "an array"
	if kind == DatabaseRecord {
		want = "an object"
	}
	return false, d.unexpected("the value of " + name + " must be " + want)
}

// readVersion consumes the value of the member BuildVersion, and records it in the report. If a
// RavenDB server wrote the dump, it also sets d.raven, through which all later items are read.
func (d *dumpDecoder) readVersion() error {
	at := d.text.position(0)
	n, tooBig, err := d.text.scanValue(nameBytesMax, true)
	if err != nil {
		return d.wrapTruncated(err)
	}
	digits := string(d.text.buffered()[:n])
	version, err := strconv.ParseInt(digits, 10, 64)
	// JSON allows neither +1 nor 01
	if tooBig || err != nil || version < 0 || digits != strconv.FormatInt(version, 10) {
		return &SyntaxError{At: at, Msg: buildVersionMember + " must be an integer"}
	}
	d.report.BuildVersion = version
	d.text.advance(n)
	if d.isRavenDump() {
		d.startRaven()
	}
	return nil
}

// readNull consumes the null value of a member without items.
func (d *dumpDecoder) readNull(member string) error {
	at := d.text.position(0)
	n, tooBig, err := d.text.scanValue(nameBytesMax, true)
	if err != nil {
		return d.wrapTruncated(err)
	}
	if tooBig || string(d.text.buffered()[:n]) != "null" {
		return &SyntaxError{At: at, Msg: "the value of " + member + " is an invalid literal (expected null)"}
	}
	d.text.advance(n)
	return nil
}

func (d *dumpDecoder) recordUnknown(m UnknownMember) {
	d.report.UnknownCount++
	if len(d.report.Unknown) < ReportedUnknownMembersMax {
		d.report.Unknown = append(d.report.Unknown, m)
	}
}

// skipValue consumes any JSON value.
func (d *dumpDecoder) skipValue() error {
	_, _, err := d.text.scanValue(0, false)
	return d.wrapTruncated(err)
}

func (d *dumpDecoder) consume(keep bool) (body []byte, err error) {
	if d.raven != nil {
		body, err = d.raven.consume(d.opts.ItemBytesMax, keep)
	} else {
		body, err = consumeValue(d.text, d.opts.ItemBytesMax, keep)
	}
	err = d.wrapTruncated(err)
	if d.state == atRecord {
		d.state = atMember
	}
	return body, err
}

// consumeValue consumes the JSON value at the start of the window. If keep is true, it returns the
// text of the value, or a *badItemError if that text is longer than limit bytes.
func consumeValue(w *window, limit int, keep bool) ([]byte, error) {
	return consumeItem(w, &itemScanner{}, limit, keep)
}

// consumeItem is like consumeValue for the item whose end scanner finds.
func consumeItem(w *window, scanner *itemScanner, limit int, keep bool) ([]byte, error) {
	n, tooBig, err := w.scanItem(scanner, limit, keep)
	if err != nil {
		return nil, err
	}
	if tooBig {
		return nil, tooLarge(limit)
	}
	return w.take(n)
}

func tooLarge(limit int) *badItemError {
	return &badItemError{&TooLargeError{What: "bytes in an item", Max: int64(limit)}}
}

// wrapTruncated adds the decoder's location to errTruncated. It returns other errors unchanged.
func (d *dumpDecoder) wrapTruncated(err error) error {
	return wrapTruncation(d.location(), err)
}

// location names the part of the dump that is being read, for error messages.
func (d *dumpDecoder) location() string {
	switch d.state {
	case atItem, atFirstItem:
		return cmp.Or(d.kind.Member(), "the dump")
	case atRecord:
		return DatabaseRecord.Member()
	default:
		return "the dump"
	}
}

func (d *dumpDecoder) unexpected(msg string) error {
	return &SyntaxError{At: d.text.position(0), Msg: msg}
}

// expectEOF returns io.EOF if only white space is left and the input ends properly, including its
// checksums. Otherwise it returns an error. location names the part that should have ended the
// file, such as "a dump".
func expectEOF(w *window, location string) error {
	if _, ok := w.peek(); ok {
		return &SyntaxError{At: w.position(0), Msg: "unexpected data after the end of " + location}
	}
	if w.readError() != nil {
		return &truncation{location}
	}
	return io.EOF
}

// appendUnique appends name unless names contains it. The list is short, because it holds only
// known names.
func appendUnique(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
