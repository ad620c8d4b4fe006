package dump

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

const (
	bsonLengthBytes = 4    // A document starts with its little-endian length, which includes itself.
	bsonLastType    = 0x13 // Decimal128 is the highest type, apart from MinKey and MaxKey.
)

// bsonLength returns the length of the document at the start of b, or 0 if the length is invalid.
func bsonLength(b []byte) int {
	if n := binary.LittleEndian.Uint32(b); n > bsonLengthBytes && n <= bsonBytesMax {
		return int(n)
	}
	return 0
}

// startsWithBSON reports whether the file starts with a BSON document. BSON has no signature, so
// either the first field must be _id, or the whole first document must be valid.
func startsWithBSON(w *window) bool {
	const idName = "_id\x00"
	b := w.lookAhead(bsonLengthBytes + 1 + len(idName))
	if len(b) <= bsonLengthBytes || bsonLength(b) == 0 {
		return false
	}
	if hasPrefix(b[bsonLengthBytes+1:], []byte(idName)) {
		return true
	}
	n := bsonLength(b)
	if b[bsonLengthBytes] > bsonLastType || len(w.lookAhead(n)) < n {
		return false
	}
	if err := w.memory.ReserveItem(bsonCopies * int64(n)); err != nil {
		w.endErr = err
		return false
	}
	_, err := bsonToJSON(w.buffered()[:n])
	return err == nil
}

// initBSON prepares r to read a collection's file or an archive of mongodump.
func (r *Reader) initBSON() error {
	if !bsonSupported {
		return &FormatError{Msg: "this build of Rookery cannot read BSON", Hint: "use a full build, or export with mongoexport"}
	}
	if r.opts.Origin != AnyOrigin && r.opts.Origin != MongoDB {
		return &OptionError{Option: "From", Msg: fmt.Sprintf("%s applies only to JSON, but the file is BSON", r.opts.Origin)}
	}
	r.opts.Origin, r.report.Origin = MongoDB, MongoDB
	r.text.isBinary = true
	documents := bsonDecoder{text: r.text, itemBytesMax: r.opts.ItemBytesMax, log: &r.log}
	if hasPrefix(r.text.lookAhead(len(archiveMagic)), archiveMagic) {
		archive := &archiveDecoder{bsonDecoder: documents, path: r.opts.Path, namespaces: map[namespace]*namespaceState{}}
		r.decoder = archive
		return r.fail(archive.readPrelude())
	}
	if r.opts.Path != "" {
		return &OptionError{Option: "Path", Msg: "it applies only to JSON and to archives, but the file is the BSON of one collection"}
	}
	r.decoder = &documents
	return r.fail(documents.skipOplog())
}

// bsonDecoder reads consecutive BSON documents, and yields them as Extended JSON.
type bsonDecoder struct {
	text         *window
	itemBytesMax int
	log          *foreign.Log
}

func (d *bsonDecoder) atEOF() bool { return len(d.text.lookAhead(1)) == 0 && d.text.readError() == nil }

func (d *bsonDecoder) next() (Kind, Position, error) {
	if d.atEOF() {
		return 0, Position{}, io.EOF
	}
	return Documents, d.text.position(0), nil
}

// peekDocument returns the next document without consuming it.
func (d *bsonDecoder) peekDocument() ([]byte, error) {
	b := d.text.lookAhead(bsonLengthBytes)
	if len(b) < bsonLengthBytes {
		return nil, &truncation{"a BSON document"}
	}
	n := bsonLength(b)
	if n > max(len(d.text.buf), reusedBufferBytesMax) {
		d.text.resize(n)
	}
	if b = d.text.lookAhead(n); len(b) < n {
		return nil, &truncation{"a BSON document"}
	}
	if n == 0 || b[n-1] != 0 {
		return nil, &SyntaxError{At: d.text.position(0), Msg: "a BSON document has an invalid length", Hint: "the file is damaged, or is not BSON"}
	}
	if err := d.text.memory.ReserveItem(bsonCopies * int64(n)); err != nil {
		return nil, err
	}
	return b[:n:n], nil
}

func (d *bsonDecoder) consume(keep bool) ([]byte, error) {
	doc, err := d.peekDocument()
	d.text.advance(len(doc))
	if err != nil || !keep {
		return nil, err
	}
	text, err := bsonToJSON(doc)
	if err != nil {
		return nil, &badItemError{&ShapeError{Msg: "the document is not valid BSON: " + err.Error()}}
	}
	if len(text) > d.itemBytesMax {
		return nil, tooLarge(d.itemBytesMax)
	}
	return text, nil
}

var oplogFinding = foreign.Finding{
	What:   "oplog entries skipped",
	Remedy: "to include the writes that were made during the dump, stop all writers and dump again",
}

// logOplogEntry logs that the next document, an oplog entry, is skipped. An idle server writes
// no-op entries, which are not omissions.
func (d *bsonDecoder) logOplogEntry() {
	doc, err := d.peekDocument()
	if err != nil {
		return // The caller gets the same error from consume.
	}
	if entry, _ := bsonToJSON(doc); string(member(entry, "op")) == `"n"` {
		d.log.Count(foreign.Finding{What: "no-op oplog entries skipped"})
		return
	}
	d.log.Omit(oplogFinding, "")
}

// skipOplog consumes the whole file if it is the log of writes that mongodump --oplog adds.
func (d *bsonDecoder) skipOplog() error {
	doc, _ := d.peekDocument() // If the first document is invalid, consume reports that later.
	first, _ := bsonToJSON(doc)
	isOplog := member(first, "_id") == nil && member(first, "op") != nil && member(first, "ns") != nil &&
		member(member(first, "ts"), "$timestamp") != nil
	for isOplog && !d.atEOF() {
		d.logOplogEntry()
		if _, err := d.consume(false); err != nil {
			return err
		}
	}
	return nil
}
