package dump

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Format is the format of a file, apart from its compression.
type Format uint8

// The formats. When reading, AnyFormat detects the format from the first bytes.
const (
	AnyFormat Format = iota
	Dump             // items of all kinds; see docs/internals/format/dump.md
	Lines            // JSON Lines: one document per line
	Array            // a JSON array of documents
	Single           // one document
	CSV              // a header, then one document per row
	Workbook         // an Excel workbook (.xlsx), of which one sheet is read like CSV
	BSON             // a file or archive of mongodump
)

var formatNames = [...]string{"any", "dump", "lines", "array", "document", "csv", "xlsx", "bson"}

// String returns the name in lower case.
func (f Format) String() string {
	if int(f) < len(formatNames) {
		return formatNames[f]
	}
	return "unknown"
}

// ReadOptions configures a Reader. The zero value reads all kinds of items, detects the format from
// the first bytes, and returns an error at the first bad item.
type ReadOptions struct {
	Format      Format
	Compression Compression

	// Origin is the database that wrote the file. AnyOrigin detects it from the first documents.
	Origin Origin
	// Path is the property that holds the documents, such as data or hits.hits. If it is empty, the
	// top-level values are the documents. In a mongodump archive, it selects a database or
	// database.collection.
	Path string
	// Sheet names the sheet of a workbook. If it is empty, the first visible one with data is read.
	Sheet string
	// BeforeWorkbook, if set, is called before Open loads a workbook into memory. It may block until
	// that memory is available. If it returns an error, Open fails with it.
	BeforeWorkbook func() error
	// Keys lists the properties whose values form the ID, such as DynamoDB's partition key and sort
	// key. If it is empty, the default for Origin applies.
	Keys []string
	// NoIDs is for callers that generate the IDs themselves. No ID is then derived from a
	// document's primary key in another database, such as MongoDB's _id, and that key remains a
	// field of the document.
	NoIDs bool

	// Kinds selects the items that Next returns. Other items are skipped without being parsed. The
	// empty set selects all kinds.
	Kinds Kinds
	// Discarded holds the kinds of items that the caller only counts. In a dump of RavenDB, Next
	// returns them as empty objects, so that unreadable ones are not reported as omissions.
	Discarded Kinds
	// ItemBytesMax limits the text of an item, and thereby the reader's memory, which is about ten
	// times as large. Larger items are bad items. 0 means the constant ItemBytesMax, which is also
	// the highest valid value.
	ItemBytesMax int
	// Memory accounts for the reader's buffers and for each item. It may be nil.
	Memory *backpressure.Input
	// BadMax is the number of bad items that Next skips, collecting their errors in the report.
	// Next returns the error of each further bad item. With 0, it returns the error of the first.
	BadMax int
	// Delimiter separates CSV cells. It must be an ASCII character other than a quote or a line
	// break. 0 detects it from the first rows.
	Delimiter byte
	// Decimal is the decimal separator, a comma or a point, of formatted numbers in CSV, such as
	// 1.234,50. If it is set, digits may be grouped in threes. With 0, only JSON numbers are
	// recognized, plus decimal commas in semicolon-separated files.
	Decimal byte
	// Columns sets the types and names of CSV columns. The types of other columns are inferred from
	// the first rows.
	Columns []ColumnOption
	// Encoding is the text encoding, such as "utf-8", "utf-16" or "windows-1252". If it is empty,
	// it is detected from the first bytes.
	Encoding string
	// DateOrder is "dmy" or "mdy", and decides the meaning of a CSV date such as 01/02/2024. If it
	// is empty, such dates remain strings, unless their column has the type Date.
	DateOrder string
	// HeaderLine is the line number of the CSV header, from 1. 0 detects it from the first lines,
	// and -1 means that there is no header.
	HeaderLine int
	// Null is the text of an unquoted CSV cell that represents null, such as \N or NULL.
	Null string
	// TotalBytes is the size of the file, for Progress. 0 means unknown.
	TotalBytes int64
}

func (o *ReadOptions) setDefaults() {
	if o.Kinds == 0 {
		o.Kinds = KindsAll
	}
	if o.ItemBytesMax == 0 {
		o.ItemBytesMax = ItemBytesMax
	}
	invariant.Assert(o.ItemBytesMax > 0 && o.ItemBytesMax <= ItemBytesMax, "ItemBytesMax %d is out of range", o.ItemBytesMax)
	invariant.Assert(o.BadMax >= 0, "BadMax %d is negative", o.BadMax)
}

// describesTable reports whether an option says how the lines of the file are split into columns.
func (o *ReadOptions) describesTable() bool {
	return o.Delimiter != 0 || o.HeaderLine != 0 || len(o.Columns) > 0
}

// Open returns a Reader for file, after reading the first bytes to detect the format. The caller
// must close the Reader, and remains responsible for closing file afterwards.
//
// Open returns a *FormatError for an unsupported file, an *OptionError for an invalid option such
// as the delimiter or decimal separator, a *CompressionError, a *TruncatedError, or an error from
// file.
func Open(file io.Reader, opts ReadOptions) (*Reader, error) {
	opts.setDefaults()
	if err := checkDelimiter(opts.Delimiter); err != nil {
		return nil, err
	}
	if err := opts.checkCSVOptions(); err != nil {
		return nil, err
	}
	plain, err := newDecompressor(&source{reader: file}, opts.Compression)
	if err != nil {
		return nil, asTruncated(err)
	}
	bufferBytes := int64(windowBytes)
	if plain.compression == Zstd {
		bufferBytes += zstdWindowMax
	}
	if err := opts.Memory.AdjustBuffers(bufferBytes); err != nil {
		plain.close()
		return nil, err
	}
	r := &Reader{opts: opts, input: plain, text: newWindow(plain, opts.Memory), format: opts.Format}
	if err = r.initDecoder(); err != nil {
		_ = r.Close() // never fails
		return nil, err
	}
	return r, nil
}

// initDecoder prepares r to read the text. It sets up the decoding to UTF-8 and the removal of what
// PostgreSQL's tools put around JSON, detects the format unless it was given, and creates the
// decoder for that format. It rejects unsupported files, and options that do not apply to the
// format.
func (r *Reader) initDecoder() error {
	if err := r.detectBinaryFormat(); err != nil {
		return err
	}
	if r.format == Workbook {
		return r.initWorkbook()
	}
	if r.format == BSON {
		return r.initBSON()
	}
	if err := r.text.initEncoding(r.opts.Encoding); err != nil {
		return err
	}
	if r.report.Origin = r.opts.Origin; r.opts.Origin == PostgreSQLCopy {
		r.report.Origin = PostgreSQL
	}
	if r.isRaven3Dump() {
		return r.initRaven3Decoder()
	}
	if r.format == AnyFormat && r.isQuotedElasticMetadata() {
		r.format = Lines
	} else {
		r.unwrap()
	}
	if r.format == AnyFormat {
		var err error
		if r.format, err = sniff(r.text); err == nil && r.format == CSV && !r.opts.describesTable() {
			r.format, err = sniffTitledJSON(r.text)
		}
		if err != nil {
			return err
		}
	}
	switch r.format {
	case Dump:
		r.decoder = &dumpDecoder{text: r.text, opts: &r.opts, report: &r.report, log: &r.log}
	case Lines, Array, Single:
		r.decoder = r.chooseJSONDecoder()
	case CSV:
		r.csv = newCSVDecoder(r.text, &r.opts)
		r.decoder, r.converter = r.csv, r.csvConverter()
		// The lines above a header that the user has set may contain anything.
		if err := rejectOtherFormats(r.text); err != nil && r.opts.HeaderLine <= 1 {
			return err
		}
	default:
		return &OptionError{Option: "Form", Msg: fmt.Sprintf("unknown format %d", r.format)}
	}
	return r.checkOptionsForFormat()
}

// asTruncated converts errTruncated, for a file that ends within its first compressed bytes, to a
// *TruncatedError.
func asTruncated(err error) error {
	if errors.Is(err, errTruncated) {
		return &TruncatedError{At: Position{Line: 1, Col: 1}, In: "the compressed data"}
	}
	return err
}
