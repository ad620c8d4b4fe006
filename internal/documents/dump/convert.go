package dump

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// Attachment is one whose content was inside of a document, as CouchDB exports it.
type Attachment = foreign.Attachment

// document makes r.doc, or item.Doc if it is converted, of the text of an item.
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

// convert puts what becomes of a value into its item.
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

// parseAgain takes a text that is not quite JSON if there is no doubt what it means. Otherwise it returns err, with a hint if it has one.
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
		return nil // a line that was copied out of an array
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

// doubts watches documents that are not converted for signs that they should have been.
type doubts struct {
	watching bool
	inList   bool // the user has said where the documents are
	seen     int64
	shape    foreign.Shape // of the first document
	keyed    bool          // the first document has _id, so any later one may show that MongoDB wrote the file
	doubled  bool          // all backslashes so far may come from COPY
	refuted  bool          // some do not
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

// refused looks at why an item is bad: a whole file in one object may be too large to show its shape.
func (d *doubts) refused(item *Item, err error) {
	if _, large := errors.AsType[*TooLargeError](err); large && item.Ordinal == 0 && d.watching && !d.inList {
		d.shape.Finding = foreign.Finding{What: "the file is one object that is too large for a document", Remedy: "if it holds a list of documents, set the path to that list"}
	}
}

// warnings appends what is in doubt after so many items.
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
