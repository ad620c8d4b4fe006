package dump

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// Attachment is an attachment whose content was inline in a document, as CouchDB exports it.
type Attachment = foreign.Attachment

// parseItem parses the text of an item into r.doc. If the item needs conversion from the format of
// another database, it sets item.Doc to the result.
//
// If the file's Origin was only detected, and not set by the user, a JSON document that has
// @metadata is assumed to be in Rookery's format already, and is left unconverted.
func (r *Reader) parseItem(item *Item, body []byte) error {
	if d, ok := r.decoder.(*dumpDecoder); ok && d.raven != nil {
		return r.parseRavenItem(d.raven, item, body)
	}
	err := r.parse(body)
	if err != nil && r.isJSONFormat() {
		err = r.parseLenient(body, err)
	}
	if err != nil {
		r.describeSkippedText(body, err)
		return err
	}
	if r.hasCouchRevisions() {
		r.trackCouchRevision(item, body)
	}
	switch {
	case item.Skipped:
		return nil
	case item.Deleted:
		return r.convertCouchDeletion(item, body)
	}
	root := jsondoc.Doc(r.doc).Root()
	if item.Skipped, err = r.isNotDocument(root); item.Skipped || err != nil {
		return err
	}
	if r.hints.active {
		r.hints.observe(item, root, r.report.Origin, &r.log)
	}
	if r.converter == nil || r.isJSONFormat() && r.opts.Origin == AnyOrigin && r.report.Origin != PlainJSON && hasMetadata(root) {
		return nil
	}
	key := ""
	if path, ok := r.decoder.(*pathDecoder); ok {
		key = path.key
	}
	err = convert(r.converter, item, root, key)
	if archive, ok := r.decoder.(*archiveDecoder); ok && err == nil {
		return archive.setCollection(item)
	}
	return err
}

// describeSkippedText extends the syntax error of an item that may include other items. An item
// of JSON Lines always ends with its line.
func (r *Reader) describeSkippedText(body []byte, err error) {
	bad, ok := errors.AsType[*badItemError](err)
	if _, isLine := r.decoder.(*linesDecoder); !ok || isLine || r.csv != nil {
		return
	}
	if syntax, ok := errors.AsType[*jsondoc.SyntaxError](bad.err); ok {
		hintSkippedText(syntax, body, r.text.position(0))
	}
}

// isNotDocument reports whether v is a record of another database that must not be stored, such
// as an index record of NeDB.
func (r *Reader) isNotDocument(v jsondoc.Value) (bool, error) {
	if r.format == Array && r.mark.Items == 0 && r.opts.Origin != PlainJSON && isCouchBackupHeader(v.Raw()) {
		return false, &FormatError{Msg: "the file is a CouchDB backup whose lines were put into an array", Hint: "import the original file"}
	}
	if r.format != Lines || r.opts.Origin == PlainJSON {
		return false, nil
	}
	skip, err := foreign.SkipNeDBRecord(&r.log, v)
	if err != nil {
		return false, &badItemError{&ShapeError{Msg: err.Error()}}
	}
	return skip, nil
}

// convert converts v and stores the result in item. If the file holds its documents as the
// properties of one object, key is the name of v's property, which may become the ID. Otherwise key
// is empty.
func convert(c *foreign.Converter, item *Item, v jsondoc.Value, key string) error {
	d, err := c.Convert(v, key)
	if fileErr, ok := errors.AsType[*foreign.FileError](err); ok {
		return &FormatError{Msg: fileErr.Msg}
	}
	if err != nil {
		return &badItemError{&ShapeError{Msg: errorReason(err)}}
	}
	item.Doc, item.Skipped, item.Attachments = d.Doc, d.Doc == nil, d.Attachments
	item.ForeignID, item.LocalID = d.ID != "", d.ID != "" && !d.GloballyUniqueID
	item.IsMongoKey = d.IsMongoKey
	return nil
}

// isJSONFormat reports whether the file holds bare JSON or BSON documents, as opposed to a dump or
// a table.
func (r *Reader) isJSONFormat() bool {
	return r.format != Dump && r.format != CSV && r.format != Workbook
}

// parseLenient retries text that failed to parse with err. It accepts a trailing comma and, in a
// MongoDB export, the syntax of the MongoDB shell, because their meaning is unambiguous. Otherwise
// it returns err, with a hint if PostgreSQL's COPY seems to have doubled the backslashes.
func (r *Reader) parseLenient(body []byte, err error) error {
	bad, ok := errors.AsType[*badItemError](err)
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
	if len(body) > headBytesMax {
		return err
	}
	switch origin := r.report.Origin; {
	case origin == MongoDB:
		if r.parse(foreign.ShellToExtendedJSON(body)) == nil {
			return nil
		}
	case r.wrapping == noWrapping && bytes.IndexByte(body, '\\') >= 0 && hasOnlyCopyEscapes(body) && isJSON(removeWrapping(copyText, body)):
		syntax.Hint = doubledBackslashes.Remedy
	}
	return err
}

// formatHints inspects unconverted documents for signs that the file should have been converted, so
// that the report can suggest the right option.
type formatHints struct {
	// active is true while documents are being inspected.
	active        bool
	pathGiven     bool // the user has set ReadOptions.Path
	documentCount int64
	// what is suspicious about the first document, such as that it wraps a list of documents
	firstShape   foreign.Shape
	hasMongoID   bool // the first document has _id, so any later one may reveal a MongoDB export
	maybeDoubled bool // the backslashes so far may have been doubled by PostgreSQL's COPY
	notDoubled   bool // some backslashes cannot have come from COPY
}

// observe inspects one parsed document. Inspection ends at a document with @metadata, after
// MongoDB's Extended JSON has been reported, or after inspectedDocsMax documents of plain JSON if
// the first one had no _id.
func (h *formatHints) observe(item *Item, doc jsondoc.Value, origin Origin, log *foreign.Log) {
	if hasMetadata(doc) {
		h.active = false
		return
	}
	if h.documentCount++; h.documentCount == 1 {
		_, h.hasMongoID = doc.Field("_id")
	}
	if item.Ordinal == 0 && origin == PlainJSON && !h.pathGiven {
		h.firstShape, _ = foreign.DetectShape(doc)
	}
	if !h.notDoubled {
		var suspect bool
		suspect, h.notDoubled = checkDoubledBackslashes(doc.Raw())
		h.maybeDoubled = h.maybeDoubled || suspect
	}
	if origin == PlainJSON && foreign.HasExtendedJSON(doc) {
		log.Add(foreign.Finding{
			What: `values such as {"$date":…} or {"$oid":…}, first in ` + item.At.String() +
				`, look like MongoDB's Extended JSON and were not converted`,
			Remedy: `to convert them, set the origin to "mongodb"`,
		})
		h.active = false
	}
	if h.documentCount >= inspectedDocsMax && !h.hasMongoID && origin == PlainJSON {
		h.active = false
	}
}

// observeBadItem inspects the error of a bad item. A file that is a single object around a list of
// documents may be too large to parse, so that observe never sees it. observeBadItem then suggests
// the option Path.
func (h *formatHints) observeBadItem(item *Item, err error) {
	if _, large := errors.AsType[*TooLargeError](err); large && item.Ordinal == 0 && h.active && !h.pathGiven {
		h.firstShape.Finding = foreign.Finding{
			What:   "the file is one object that is too large for a document",
			Remedy: "if it holds a list of documents, set the path to that list",
		}
	}
}

// warnings appends the hints to list. items is the number of items read so far. The hint about the
// first document is added only if that document is the only item, or if
// h.firstShape.AppliesToMultiDocFile is set, because a list inside one of several documents is
// ordinary data.
func (h *formatHints) warnings(list []string, items int64) []string {
	var log foreign.Log
	if h.firstShape.What != "" && (h.firstShape.AppliesToMultiDocFile || items == 1) {
		log.Add(h.firstShape.Finding)
	}
	if h.maybeDoubled && !h.notDoubled {
		log.Add(doubledBackslashes)
	}
	_, list = log.Append(nil, list)
	return list
}
