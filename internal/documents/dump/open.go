package dump

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Form is what a file is made of.
type Form uint8

// The forms. AnyForm is for reading: the first bytes tell.
const (
	AnyForm Form = iota
	Dump         // all kinds of items, as docs/format/dump.md describes
	Lines        // JSON lines: a document a line
	Array        // a JSON array of documents
	Single       // one document
	CSV          // a header, then a document a row
)

var formNames = [...]string{"any", "dump", "lines", "array", "document", "csv"}

// String returns the name in lower case.
func (f Form) String() string {
	if int(f) < len(formNames) {
		return formNames[f]
	}
	return "unknown"
}

// ReadOptions say how a file is read. The zero value reads everything, tells the form by the first bytes, and gives up at the
// first bad item.
type ReadOptions struct {
	Form        Form
	Compression Compression

	// Origin is the database that wrote the file. AnyOrigin: the first documents tell.
	Origin Origin
	// Path is the property that holds the documents, such as data or hits.hits. Empty: the file's own values are the documents.
	Path string
	// Keys are the properties whose values make the ID, such as DynamoDB's partition key and sort key. Empty: as Origin has it.
	Keys []string
	// NoIDs is for callers that make the IDs themselves: the keys of another database stay in their documents.
	NoIDs bool

	// Kinds are the items that Next returns; others are passed over without being parsed. Empty means all.
	Kinds Kinds
	// ItemBytesMax bounds the text of an item in bytes, and with it the memory, about ten times as much. 0 means the constant
	// of that name. Lower, and large documents are bad items.
	ItemBytesMax int
	// BadMax is how many bad items are collected in the report before Next returns one. 0: the first is returned.
	BadMax int
	// Delimiter separates the cells of CSV: an ASCII character other than a quote or a line's end. 0: the first line tells.
	Delimiter byte
	// Decimal is the decimal mark of CSV whose numbers are written for people, such as 1.234,50: a comma or a point. Digits may then
	// stand in groups of three. 0: numbers of JSON are numbers, and decimal commas in a file with semicolons.
	Decimal byte
	// Columns give types and names to columns of CSV. The first rows decide the types of the others.
	Columns []ColumnOption
	// Encoding is that of the text, such as "utf-8", "utf-16" or "windows-1252". Empty: the first bytes tell.
	Encoding string
	// DateOrder says what 01/02/2024 is in CSV: "dmy" or "mdy". Empty: such dates stay strings, unless their column has the type Date.
	DateOrder string
	// HeaderLine is the line of CSV that names the columns, from 1. 0: the first lines tell. -1: there is none.
	HeaderLine int
	// Null is a cell that stands for null in CSV, such as \N or NULL, unless it is in quotes.
	Null string
	// TotalBytes is the size of the file, for Progress. 0: unknown.
	TotalBytes int64
}

func (o *ReadOptions) complete() {
	if o.Kinds == 0 {
		o.Kinds = KindsAll
	}
	if o.ItemBytesMax == 0 {
		o.ItemBytesMax = ItemBytesMax
	}
	invariant.Assert(o.ItemBytesMax > 0 && o.ItemBytesMax <= ItemBytesMax, "an item of %d bytes", o.ItemBytesMax)
	invariant.Assert(o.BadMax >= 0, "%d bad items", o.BadMax)
}

// Open begins to read a file, of which it takes the first bytes to tell what it is. The caller closes the Reader, and
// after it whatever file is in.
//
// Errors: *FormError if the file is none that we read, *OptionError for an impossible delimiter or decimal mark, *CompressionError,
// *CutError, and what file says.
func Open(file io.Reader, opts ReadOptions) (*Reader, error) {
	opts.complete()
	if err := checkDelimiter(opts.Delimiter); err != nil {
		return nil, err
	}
	if err := opts.checkTable(); err != nil {
		return nil, err
	}
	plain, err := uncompress(&source{from: file}, opts.Compression)
	if err != nil {
		return nil, asCut(err)
	}
	r := &Reader{opts: opts, plain: plain, text: newText(plain), form: opts.Form}
	if err = r.choose(); err != nil {
		plain.close()
		return nil, err
	}
	return r, nil
}

// choose finds the form, if none was given, and its decoder.
func (r *Reader) choose() error {
	if err := refuseNative(r.text); err != nil {
		return err
	}
	if err := r.text.takeEncoding(r.opts.Encoding); err != nil {
		return err
	}
	if r.report.Origin = r.opts.Origin; r.opts.Origin == PostgreSQLCopy {
		r.report.Origin = PostgreSQL
	}
	r.unwrap()
	if r.form == AnyForm {
		var err error
		if r.form, err = sniff(r.text); err != nil {
			return err
		}
	}
	switch r.form {
	case Dump:
		r.decode = &dumpDecoder{text: r.text, opts: &r.opts, report: &r.report, log: &r.log}
	case Lines, Array, Single:
		r.decode = r.jsonDecoder()
	case CSV:
		r.table = newCSVDecoder(r.text, &r.opts)
		r.decode, r.converter = r.table, r.tableConverter()
		if err := refuseOtherFormats(r.text); err != nil {
			return err
		}
	default:
		return &OptionError{Option: "Form", Msg: fmt.Sprintf("there is no form %d", r.form)}
	}
	return r.checkOrigin()
}

// asCut makes a *CutError of an end in the middle of the first compressed bytes.
func asCut(err error) error {
	if errors.Is(err, errCut) {
		return &CutError{At: Position{Line: 1, Col: 1}, In: "the compressed data"}
	}
	return err
}
