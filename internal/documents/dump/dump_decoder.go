package dump

import (
	"cmp"
	"io"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// dumpDecoder reads a dump, which is a single JSON object whose known members hold the items.
type dumpDecoder struct {
	text   *text
	opts   *ReadOptions
	report *Report
	kind   Kind // kind of the items in the current member
	place  dumpPlace
	log    *foreign.Log
	raven  *raven // nil for Rookery's own dumps
}

// dumpState is the token that a dumpDecoder expects next.
type dumpPlace uint8

const (
	atStart       dumpPlace = iota // the opening brace
	atFirstMember                  // the first member, or the closing brace
	atMember                       // a comma and a member, or the closing brace
	atFirstItem                    // the first item, or the end of the array
	atItem                         // a comma and an item, or the end of the array
	atRecord                       // the value of a member that is itself an item
)

// buildVersion is the name of a dump's first member, which distinguishes a dump from other JSON
// objects.
const buildVersion = "BuildVersion"

func (d *dumpDecoder) next() (Kind, Position, error) {
	if d.raven != nil && d.raven.pending {
		return Attachments, d.text.at(0), nil
	}
	for {
		found, err := d.advance()
		if err != nil {
			return 0, Position{}, err
		}
		if found && d.raven != nil {
			at := d.text.at(0)
			kind, err := d.raven.begin(d.kind)
			return kind, at, err
		}
		if found {
			return d.kind, d.text.at(0), nil
		}
	}
}

// advance takes one step towards the next item, and reports whether the window is at that item.
func (d *dumpDecoder) advance() (found bool, err error) {
	c, ok := d.text.peek()
	if !ok {
		return false, &cutIn{d.where()}
	}
	switch d.place {
	case atStart:
		if c != '{' {
			return false, d.unexpected("a dump begins with {")
		}
		d.text.advance(1)
		d.place = atFirstMember
	case atFirstMember, atMember:
		return d.nextMember(c)
	case atFirstItem, atItem:
		return d.nextItem(c)
	case atRecord: // the caller has failed to call consume
		return true, nil
	}
	return false, nil
}

// nextItem advances within an array of items. c is the next byte.
func (d *dumpDecoder) nextItem(c byte) (found bool, err error) {
	if c == ']' {
		d.text.advance(1)
		d.place = atMember
		return false, nil
	}
	if d.place == atItem {
		if c != ',' {
			return false, d.unexpected("a comma or ] was expected behind an item of " + d.where())
		}
		d.text.advance(1)
		if _, ok := d.text.peek(); !ok {
			return false, &cutIn{d.where()}
		}
	}
	d.place = atItem
	return true, nil
}

// nextMember advances to the next member, or past the end of the dump. c is the next byte.
func (d *dumpDecoder) nextMember(c byte) (found bool, err error) {
	if c == '}' {
		d.text.advance(1)
		return false, theEnd(d.text, "a dump")
	}
	if d.place == atMember {
		if c != ',' {
			return false, d.unexpected("a comma or } was expected behind a member of the dump")
		}
		d.text.advance(1)
	}
	d.place = atMember
	at, name, err := d.text.memberName()
	if err != nil {
		return false, d.explain(err)
	}
	return d.enter(at, name)
}

// enterMember starts reading the value of a member.
func (d *dumpDecoder) enter(at Position, name string) (found bool, err error) {
	if name == buildVersion {
		return false, d.readVersion()
	}
	kind, known := kindOfMember([]byte(name))
	if !known && d.raven != nil && d.text.seen()[0] == '[' { // read its items, so that they can be counted
		d.raven.member, d.kind, d.place = name, Unknown, atFirstItem
		d.text.advance(1)
		return false, nil
	}
	if !known {
		d.noteUnknown(UnknownMember{Name: name, At: at})
		return false, d.passOver()
	}
	d.report.MembersInFile = appendNew(d.report.MembersInFile, name)
	c := d.text.seen()[0]
	switch {
	case c == 'n':
		return false, d.readNull(name)
	case kind == DatabaseRecord && c == '{':
		d.kind, d.place = kind, atRecord
		return true, nil
	case kind != DatabaseRecord && c == '[':
		d.kind, d.place = kind, atFirstItem
		d.text.advance(1)
		return false, nil
	}
	want := "an array"
	if kind == DatabaseRecord {
		want = "an object"
	}
	return false, d.unexpected("the value of " + name + " must be " + want)
}

func (d *dumpDecoder) readVersion() error {
	at := d.text.at(0)
	n, big, err := d.text.value(nameBytesMax, true)
	if err != nil {
		return d.explain(err)
	}
	digits := string(d.text.seen()[:n])
	version, err := strconv.ParseInt(digits, 10, 64)
	// JSON allows neither +1 nor 01
	if big || err != nil || version < 0 || digits != strconv.FormatInt(version, 10) {
		return &SyntaxError{At: at, Msg: buildVersion + " must be an integer"}
	}
	d.report.BuildVersion = version
	d.text.advance(n)
	if d.isRavens() {
		d.raven, d.report.Origin = &raven{text: d.text, converter: foreign.Converter{Log: d.log, NoIDs: true}}, RavenDB
	}
	return nil
}

// readNull consumes the null value of a member without items.
func (d *dumpDecoder) readNull(member string) error {
	at := d.text.at(0)
	n, big, err := d.text.value(nameBytesMax, true)
	if err != nil {
		return d.explain(err)
	}
	if big || string(d.text.seen()[:n]) != "null" {
		return &SyntaxError{At: at, Msg: "the value of " + member + " begins like null, and is not null"}
	}
	d.text.advance(n)
	return nil
}

func (d *dumpDecoder) noteUnknown(m UnknownMember) {
	d.report.UnknownCount++
	if len(d.report.Unknown) < UnknownKept {
		d.report.Unknown = append(d.report.Unknown, m)
	}
}

// skipValue consumes any JSON value.
func (d *dumpDecoder) passOver() error {
	_, _, err := d.text.value(0, false)
	return d.explain(err)
}

func (d *dumpDecoder) take(keep bool) (body []byte, err error) {
	if d.raven != nil {
		body, err = d.raven.take(d.opts.ItemBytesMax, keep)
	} else {
		body, err = takeValue(d.text, d.opts.ItemBytesMax, keep)
	}
	err = d.explain(err)
	if d.place == atRecord {
		d.place = atMember
	}
	return body, err
}

// consumeValue consumes the JSON value at the start of the window and, if keep is true, returns its
// text.
func takeValue(t *text, limit int, keep bool) ([]byte, error) {
	n, big, err := t.value(limit, keep)
	if err != nil {
		return nil, err
	}
	if big {
		return nil, tooLarge(limit)
	}
	body := t.seen()[:n:n]
	t.advance(n)
	return body, nil
}

func tooLarge(limit int) *faultyItem {
	return &faultyItem{&TooLargeError{What: "bytes of an item", Max: int64(limit)}}
}

// wrapTruncated adds the decoder's location to errTruncated. It returns other errors unchanged.
func (d *dumpDecoder) explain(err error) error {
	return inside(d.where(), err)
}

// location names the part of the dump that is being read, for error messages.
func (d *dumpDecoder) where() string {
	switch d.place {
	case atItem, atFirstItem:
		return cmp.Or(d.kind.Member(), "the dump")
	case atRecord:
		return DatabaseRecord.Member()
	default:
		return "the dump"
	}
}

func (d *dumpDecoder) unexpected(msg string) error {
	return &SyntaxError{At: d.text.at(0), Msg: msg}
}

// expectEOF returns io.EOF if only white space is left and the input ends properly, which includes
// its checksums. Otherwise it returns an error about the end of what.
func theEnd(t *text, what string) error {
	if _, ok := t.peek(); ok {
		return &SyntaxError{At: t.at(0), Msg: "something follows the end of " + what}
	}
	if t.ended() != nil {
		return &cutIn{what}
	}
	return io.EOF
}

// appendUnique appends name unless names contains it. The list is short, because it holds only
// known names.
func appendNew(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
