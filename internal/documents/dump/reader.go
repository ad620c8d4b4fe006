package dump

import (
	"errors"
	"io"
	"slices"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// Item is one element of a file, such as a document or an index definition.
type Item struct {
	Kind    Kind
	Ordinal int64       // index in the file, from 0, counting bad and skipped items too
	At      Position    // start of the item's text
	Doc     jsondoc.Doc // an object; valid until the next call to Next, so copy it to keep it
	OwnsDoc bool        // Doc is large, and remains valid without a copy

	// The remaining fields apply to files from other databases.

	ForeignID  bool // the ID in Doc's metadata was derived from another database's key
	LocalID    bool // that key, such as 1, is unique only within its table or collection
	IsMongoKey bool // that key is an _id, which other collections may have too even if it is an ObjectId
	// for an attachment chunk: documents refer to the content by Hash, but Hash is not its SHA-256
	ForeignHash bool
	// Skipped is true if the item must not be imported, such as a deleted CouchDB document. The
	// caller should count it as skipped. The report's notes or warnings give the reason, but
	// Report.Skipped does not count the item.
	Skipped     bool
	Attachments []Attachment // attachments that were inline in the document
	// Supersedes is true for a revision that wins against an earlier one in the file.
	Supersedes bool
	// Deleted is true if the item deletes an earlier document of the file. Doc has only its ID.
	Deleted bool
}

// Reader reads the items of one file in order. Use Open to create one.
type Reader struct {
	opts    ReadOptions
	format  Format
	input   *decompressor
	text    *window
	decoder decoder
	csv     *csvDecoder  // nil unless the format is CSV or Workbook
	sheet   *sheetReader // nil unless the format is Workbook

	workbookFile *spill.File // the archive of a workbook; may be nil

	originDetected bool
	wrapping       wrapping
	converter      *foreign.Converter // nil if documents are not converted
	hints          formatHints
	log            foreign.Log
	couchWinners   map[uint64]couchRevision // by the hash of the ID

	parser jsondoc.Parser
	doc    []byte
	mark   Mark
	report Report
	err    error // the error that ended the stream
}

// decoder splits the text of one file format into items.
type decoder interface {
	// next advances to the next item, and returns its kind and start position. It returns io.EOF
	// after the last item.
	next() (Kind, Position, error)
	// consume consumes the item that next has found, and returns its JSON text, which is valid
	// until the window moves. If keep is false, the item is only skipped. A *badItemError affects
	// only this item; any other error ends the stream.
	consume(keep bool) ([]byte, error)
}

// badItemError is returned by a decoder for an invalid item that it has consumed.
type badItemError struct{ err error }

func (e *badItemError) Error() string { return e.err.Error() }

// Report summarizes what a Reader has read so far.
type Report struct {
	Read    [kindCount]int64 // items that Next returned, by kind
	Skipped [kindCount]int64 // items of unselected kinds, and items skipped by SkipTo, by kind
	// Bad counts the bad items, whether their errors were collected or returned.
	Bad    int64
	Errors []*ItemError // the first ReportedBadItemsMax collected errors

	// Origin is the origin as detected or given. Unless it was given, it is AnyOrigin for Rookery's
	// own dumps, and for CSV that does not look like PostgreSQL's.
	Origin   Origin
	Notes    []string // the conversions that were applied, with counts
	Warnings []string // results that the user may not want, each with the option that changes it
	LeftOut  []string // the notes and warnings about data that is lost although no option excludes it

	BuildVersion int64           // a dump's BuildVersion; 0 until it has been read
	Unknown      []UnknownMember // a dump's first ReportedUnknownMembersMax unknown members
	// UnknownCount is the number of a dump's unknown members, including any that Unknown omits.
	UnknownCount  int64
	MembersInFile []string // names of a dump's known members, in file order

	// CSV columns in file order, without trailing unnamed empty ones; set once the header has been
	// read
	Columns []Column
	Table   TableInfo // CSV layout; set once the header has been read
}

// UnknownMember is a member of a dump that this version does not know, and skips.
type UnknownMember struct {
	Name string
	At   Position
}

// Progress describes how far a Reader has read.
type Progress struct {
	FileBytes  int64 // bytes read from the file, before decompression
	TotalBytes int64 // ReadOptions.TotalBytes; 0 if unknown
	TextBytes  int64 // bytes of uncompressed text consumed
	// Items is the number of items that were returned or skipped, including bad ones.
	Items int64
}

// Next returns the next item of a selected kind. At the end of a complete file it returns io.EOF.
//
// Once BadMax bad items have been collected, Next returns an *ItemError for each further one. The
// caller may then call Next again to continue after that item. All other errors are final, and
// later calls return them again: *SyntaxError, *TruncatedError, *CompressionError, *HeaderError,
// and errors of the underlying reader.
func (r *Reader) Next() (Item, error) {
	for r.err == nil {
		item, err := r.step()
		if err == nil && item.Doc == nil {
			continue // the item's kind is not selected
		}
		if bad, ok := errors.AsType[*ItemError](err); ok && r.collectBadItem(bad) {
			continue
		}
		return item, err
	}
	return Item{}, r.err
}

// step reads one item. If its kind is not selected, step skips it and returns the zero Item.
func (r *Reader) step() (Item, error) {
	item, err := r.begin()
	if err != nil {
		return Item{}, err
	}
	wanted := r.opts.Kinds.Has(item.Kind)
	body, err := r.decoder.consume(wanted)
	if !wanted && err == nil {
		r.countSkipped(item)
		return Item{}, nil
	}
	if err == nil {
		err = asBadItemIfNeverFits(r.opts.Memory.ReserveJSON(body))
	}
	if err == nil {
		err = r.parseItem(&item, body)
	}
	item, err = r.finish(item, err)
	if cap(r.doc) > backpressure.SpillBytes {
		item.OwnsDoc = len(item.Doc) > 0 && &item.Doc[0] == &r.doc[:1][0]
		r.doc = nil // The memory of a large item ends with the item.
	}
	return item, err
}

// asBadItemIfNeverFits converts the error of a reservation for an item. An item that can never fit is
// a bad item, whereas other errors end the stream.
func asBadItemIfNeverFits(err error) error {
	if _, neverFits := errors.AsType[*memory.LimitError](err); neverFits {
		return &badItemError{err}
	}
	return err
}

// StateBytes estimates the memory that grows with the number of items read.
func (r *Reader) StateBytes() int64 {
	const couchWinnerBytes = 80
	return int64(len(r.couchWinners)) * couchWinnerBytes
}

// begin advances to the next item. Before the first document of a JSON file, it also detects the
// origin and sets up the conversion.
func (r *Reader) begin() (Item, error) {
	kind, at, err := r.decoder.next()
	if err != nil {
		return Item{}, r.fail(err)
	}
	if !r.originDetected && r.isJSONFormat() {
		r.originDetected = true
		r.recognize()
	}
	if r.format == BSON { // Reports name an item by its line, so use the one that bsondump would print.
		at.Line, at.Col = r.mark.Items+1, 1
	}
	return Item{Kind: kind, Ordinal: r.mark.Items, At: at}, nil
}

// parse parses the text of an item into r.doc.
func (r *Reader) parse(body []byte) error {
	doc, err := r.parser.Append(r.doc[:0], body)
	r.doc = doc
	if err != nil {
		return &badItemError{err}
	}
	if kind := jsondoc.Doc(doc).Root().Kind(); kind != jsondoc.Object {
		return &badItemError{&ShapeError{Msg: "an object was expected, but found " + withArticle(kind)}}
	}
	return nil
}

// finish counts a consumed item, and converts a *badItemError to an *ItemError. Any other error
// ends the stream.
func (r *Reader) finish(item Item, err error) (Item, error) {
	bad, isBadItem := errors.AsType[*badItemError](err)
	if err != nil && !isBadItem {
		return Item{}, r.fail(err)
	}
	r.mark = Mark{Items: item.Ordinal + 1, Off: r.text.off}
	if isBadItem {
		r.report.Bad++
		r.hints.observeBadItem(&item, bad.err)
		return Item{}, &ItemError{At: r.errorPosition(item.At, bad.err), Item: item.Kind, Ordinal: item.Ordinal, Err: bad.err}
	}
	r.report.Read[item.Kind]++
	if item.Doc == nil {
		item.Doc = r.doc
	}
	return item, nil
}

// errorPosition returns the position of err in the file, given the start of its item. A parser's
// error has a position relative to the item.
func (r *Reader) errorPosition(start Position, err error) Position {
	if r.csv != nil || r.format == BSON {
		return start // the parsed text was generated, and is not in the file
	}
	syntaxErr, ok := errors.AsType[*jsondoc.SyntaxError](err)
	if !ok {
		return start
	}
	p := Position{Off: start.Off + int64(syntaxErr.Off), Line: start.Line + int64(syntaxErr.Line-1), Col: start.Col + int64(syntaxErr.Off)}
	if syntaxErr.Line > 1 {
		p.Col = int64(syntaxErr.Col)
	}
	return p
}

func (r *Reader) countSkipped(item Item) {
	r.mark = Mark{Items: item.Ordinal + 1, Off: r.text.off}
	r.report.Skipped[item.Kind]++
}

// collectBadItem adds the error of a bad item to the report. It returns false, and adds nothing, if
// there have been more than BadMax bad items.
func (r *Reader) collectBadItem(bad *ItemError) bool {
	if r.report.Bad > int64(r.opts.BadMax) {
		return false
	}
	if len(r.report.Errors) < ReportedBadItemsMax {
		r.report.Errors = append(r.report.Errors, bad)
	}
	return true
}

// fail ends the stream, and returns the error that all later calls of Next return. That error is
// err, except that a *truncation becomes a *TruncatedError if the file ended early, and otherwise
// the error with which reading failed.
func (r *Reader) fail(err error) error {
	var truncated *truncation
	switch {
	case errors.As(err, &truncated) && (errors.Is(r.text.endErr, io.EOF) || errors.Is(r.text.endErr, errTruncated)):
		err = &TruncatedError{At: r.text.position(len(r.text.buffered())), Items: r.mark.Items, In: truncated.location}
	case truncated != nil:
		err = r.text.endErr
	}
	r.err = err
	return err
}

// truncation is returned by a decoder when the text ends, or cannot be read further, in the middle
// of some part of the file. Reader.fail turns it into a *TruncatedError or the read error.
type truncation struct{ location string }

func (t *truncation) Error() string { return "the text ends in " + t.location }

// SkipTo skips the items before m without parsing them. m must come from a Reader of the same file.
// SkipTo must be called before Next. It returns a *MarkError if no item ends at m, and otherwise
// the same errors as Next.
func (r *Reader) SkipTo(m Mark) error {
	for r.err == nil && r.mark.Items < m.Items {
		item, err := r.begin()
		if err != nil {
			break
		}
		body, err := r.decoder.consume(r.hasCouchRevisions())
		if err == nil && r.hasCouchRevisions() {
			r.trackCouchRevision(&item, body)
		}
		if _, bad := errors.AsType[*badItemError](err); err != nil && !bad {
			return r.fail(err)
		}
		r.countSkipped(item)
	}
	if r.mark == m {
		return nil
	}
	if r.err == nil || errors.Is(r.err, io.EOF) {
		r.err = &MarkError{Mark: m}
	}
	return r.err
}

// CheckIntegrity returns an error if items that Next has returned may be corrupt. Checksums follow
// the data, so it reads the rest of a compressed file. Next must not be called afterward.
func (r *Reader) CheckIntegrity() error {
	if r.sheet != nil {
		if err := r.sheet.rows.CheckIntegrity(); err != nil {
			return &FormatError{Msg: err.Error()}
		}
	}
	_, isSyntax := errors.AsType[*SyntaxError](r.err)
	_, isArchive := r.decoder.(*archiveDecoder)
	if isSyntax && isArchive { // The checksum of a collection is wrong, or cannot be reached.
		return r.err
	}
	err := r.text.endErr
	if err == nil && r.input.compression != Plain {
		_, err = io.Copy(io.Discard, r.input)
	}
	if _, corrupt := errors.AsType[*CompressionError](err); corrupt {
		return err
	}
	return nil
}

// Mark returns the position after the item that Next returned last. Another Reader can resume there
// with SkipTo.
func (r *Reader) Mark() Mark { return r.mark }

// Progress returns how far r has read.
func (r *Reader) Progress() Progress {
	return Progress{FileBytes: r.input.source.bytesRead, TotalBytes: r.opts.TotalBytes, TextBytes: r.text.off, Items: r.mark.Items}
}

// Report returns a summary of what r has read so far. The caller must not modify its slices.
func (r *Reader) Report() Report {
	report := r.report
	report.Notes, report.Warnings = r.log.Append(slices.Clip(report.Notes), r.hints.warnings(slices.Clip(report.Warnings), r.mark.Items))
	report.LeftOut = r.log.Omissions()
	if r.csv != nil {
		r.csv.describe(&report)
	}
	if r.sheet != nil {
		r.sheet.describe(&report.Table)
	}
	r.text.describe(&report)
	return report
}

// HasMember reports whether the part of a dump that has been read has the member for items of kind,
// which may be empty.
func (r *Reader) HasMember(kind Kind) bool {
	return slices.Contains(r.report.MembersInFile, kind.Member())
}

// Format returns the file's format.
func (r *Reader) Format() Format { return r.format }

// Close releases the decompressor's memory. It does not close the underlying reader, and is
// idempotent.
func (r *Reader) Close() error {
	r.input.close()
	_ = r.workbookFile.Close() // The next start removes a file that remains.
	r.input.close = func() {}
	if r.err == nil {
		r.err = errClosed
	}
	return nil
}
