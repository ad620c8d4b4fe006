package dump

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// Attachment is an attachment whose content was inline in a document, as CouchDB exports it.
type Attachment = foreign.Attachment

// parseItem parses the text of an item into r.doc. If the item needs conversion, it sets item.Doc
// to the result.
func (r *Reader) document(item *Item, body []byte) error {
	err := r.parse(body)
	if err != nil && r.isJSON() {
		err = r.parseAgain(body, err)
	}
	if err != nil {
		return err
	}
	root := jsondoc.Doc(r.doc).Root()
	if r.doubts.watching {
		r.doubts.watch(item, root, r.report.Origin, &r.log)
	}
	if d, ok := r.decode.(*dumpDecoder); ok && d.raven != nil {
		return d.raven.convert(item, root)
	}
	if r.converter == nil || r.isJSON() && r.opts.Origin == AnyOrigin && r.report.Origin != PlainJSON && isOwn(root) {
		return nil
	}
	key := ""
	if path, ok := r.decode.(*pathDecoder); ok {
		key = path.key
	}
	return convert(r.converter, item, root, key)
}

// convert converts v and stores the result in item.
func convert(c *foreign.Converter, item *Item, v jsondoc.Value, key string) error {
	d, err := c.Convert(v, key)
	if whole, ok := errors.AsType[*foreign.FileError](err); ok {
		return &FormError{Msg: whole.Msg}
	}
	if err != nil {
		return &faultyItem{&ShapeError{Msg: reason(err)}}
	}
	item.Doc, item.LeftOut, item.Attachments = d.Doc, d.Doc == nil, d.Attachments
	item.ForeignID, item.LocalID = d.ID != "", d.ID != "" && !d.Unique
	return nil
}

func (r *Reader) isJSON() bool { return r.form != Dump && r.form != CSV }

// parseLenient retries a text that failed to parse with err, and accepts it if its meaning is
// unambiguous. Otherwise it returns err, possibly with an added hint.
func (r *Reader) parseAgain(body []byte, err error) error {
	bad, ok := errors.AsType[*faultyItem](err)
	if !ok {
		return err
	}
	syntax, ok := bad.err.(*jsondoc.SyntaxError) //nolint:errorlint // parse does not wrap it
	if !ok {
		return err
	}
	if line, cut := bytes.CutSuffix(bytes.TrimRight(body, blanks), []byte(",")); cut && r.parse(line) == nil {
		return nil // the line was copied out of an array
	}
	if len(body) > sampleBytesMax {
		return err
	}
	switch origin := r.report.Origin; {
	case origin == MongoDB:
		if r.parse(foreign.FromShell(body)) == nil {
			return nil
		}
	case r.wrapping == unwrapped && bytes.Contains(body, []byte(`\\"`)) && isJSON(without(copyText, body)):
		syntax.Hint = doubled.Remedy
	}
	return err
}

// formatHints inspects unconverted documents for signs that the file should have been converted, so
// that the report can suggest the right option.
type doubts struct {
	watching bool
	inList   bool // the user has set ReadOptions.Path
	seen     int64
	shape    foreign.Shape // shape of the first document
	keyed    bool          // the first document has _id, so any later one may reveal a MongoDB export
	doubled  bool          // the backslashes seen so far may have been doubled by COPY
	refuted  bool          // some backslashes cannot have come from COPY
}

func (d *doubts) watch(item *Item, doc jsondoc.Value, origin Origin, log *foreign.Log) {
	if isOwn(doc) {
		d.watching = false
		return
	}
	if d.seen++; d.seen == 1 {
		_, d.keyed = doc.Field("_id")
	}
	if item.Ordinal == 0 && origin == PlainJSON && !d.inList {
		d.shape, _ = foreign.ShapeOf(doc)
	}
	if !d.refuted {
		var suspect bool
		suspect, d.refuted = doubling(doc.Raw())
		d.doubled = d.doubled || suspect
	}
	if origin == PlainJSON && foreign.HasExtendedJSON(doc) {
		log.Say(foreign.Finding{
			What:   `values such as {"$date":…} or {"$oid":…}, first in ` + item.At.String() + `, look like MongoDB's Extended JSON and were not converted`,
			Remedy: `to convert them, set the origin to "mongodb"`,
		})
		d.watching = false
	}
	if d.seen >= watchedMax && !d.keyed && origin == PlainJSON {
		d.watching = false
	}
}

// observeBadItem inspects the error of a bad item. A file that is a single object may be too large
// to parse, so that observe never sees its shape.
func (d *doubts) refused(item *Item, err error) {
	if _, large := errors.AsType[*TooLargeError](err); large && item.Ordinal == 0 && d.watching && !d.inList {
		d.shape.Finding = foreign.Finding{What: "the file is one object that is too large for a document", Remedy: "if it holds a list of documents, set the path to that list"}
	}
}

// warnings appends the hints to list. items is the number of items read so far.
func (d *doubts) warnings(list []string, items int64) []string {
	var log foreign.Log
	if d.shape.What != "" && (d.shape.Sure || items == 1) {
		log.Say(d.shape.Finding)
	}
	if d.doubled && !d.refuted {
		log.Say(doubled)
	}
	_, list = log.Append(nil, list)
	return list
}
