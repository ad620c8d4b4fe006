package transfer

import (
	"io"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// output writes items to a file in one format.
type output interface {
	add(kind dump.Kind, text []byte) error
	Close() error
}

// newOutput starts the file. For CSV, it may scan all documents first.
func (e *exporter) newOutput(w io.Writer) (output, error) {
	compression := e.options.CompressionAlgorithm
	switch e.options.Form {
	case dump.Lines:
		return linesOutput{dump.NewLinesWriter(w, compression)}, nil
	case dump.CSV:
		columns, err := e.columns()
		if err != nil {
			return nil, err
		}
		if len(e.options.Columns) > 0 {
			e.emptyColumns = dump.NewEmptyColumns(columns)
		}
		if s := e.options.Spreadsheet; s != nil {
			rows, err := dump.NewSpreadsheetWriter(w, dump.SpreadsheetOptions{
				Columns: columns, Delimiter: e.options.Delimiter, Decimal: s.Decimal, Compression: compression,
			})
			return csvOutput{rows, e.emptyColumns}, err
		}
		rows, err := dump.NewCSVWriter(w, dump.CSVOptions{Columns: columns, Delimiter: e.options.Delimiter, Compression: compression})
		return csvOutput{rows, e.emptyColumns}, err
	default:
		e.dumpWriter = dump.NewWriter(w, dump.WriteOptions{Compression: compression})
		return dumpOutput{e.dumpWriter}, nil
	}
}

type dumpOutput struct{ *dump.Writer }

func (o dumpOutput) add(kind dump.Kind, text []byte) error { return o.AddText(kind, text) }

type linesOutput struct{ *dump.LinesWriter }

func (o linesOutput) add(_ dump.Kind, text []byte) error {
	return o.Add(func(dst []byte) []byte { return append(dst, text...) })
}

// csvOutput writes each document as a row of a CSV file.
type csvOutput struct {
	dump.RowWriter
	// finds the columns that are empty in all documents; nil unless the columns were chosen
	// explicitly
	empty *dump.EmptyColumns
}

func (o csvOutput) add(_ dump.Kind, text []byte) error {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return err
	}
	if o.empty != nil {
		o.empty.Observe(doc)
	}
	return o.Add(doc)
}

// columns returns the CSV columns: the requested ones or, by default, all fields of the documents
// after filtering and transformation. It scans all documents to find those fields. It also scans
// them for requested columns, if an import could misread some of their values (see
// valueScanOutput).
func (e *exporter) columns() (*dump.Columns, error) {
	if len(e.options.Columns) > 0 {
		columns, err := dump.NewColumns(e.options.Columns...)
		if err != nil || columns.Exact() || e.options.Spreadsheet != nil {
			return columns, err
		}
		return columns, e.prescan(valueScanOutput{columns})
	}
	columns, err := dump.NewColumns("@id", "@collection") // even a table without rows has these columns
	if err != nil {
		return nil, err
	}
	return columns, e.prescan(fieldScanOutput{columns})
}

// prescan passes all documents to an output that only inspects them, and then resets the counts for
// the real export.
func (e *exporter) prescan(out output) error {
	e.out = out
	err := e.exportDocuments(e.eachDocument)
	e.tally, e.textBytes = tally{}, 0
	return err
}

// valueScanOutput writes nothing. It checks whether an import would misread any value of the chosen
// columns, so that the CSV writer can prevent that.
type valueScanOutput struct{ columns *dump.Columns }

func (o valueScanOutput) add(_ dump.Kind, text []byte) error {
	doc, err := jsondoc.Parse(text)
	if err == nil {
		o.columns.ObserveValues(doc)
	}
	return err
}

func (o valueScanOutput) Close() error { return nil }

// fieldScanOutput writes nothing. It records which fields the documents have.
type fieldScanOutput struct{ columns *dump.Columns }

// optionalMetadata lists the metadata that becomes a CSV column only if it is requested by name.
var optionalMetadata = []string{"@change-vector", "@last-modified", "@flags", "@attachments", "@counters", "@timeseries"}

func (o fieldScanOutput) add(_ dump.Kind, text []byte) error {
	doc, err := jsondoc.Parse(text)
	for _, name := range optionalMetadata {
		if err == nil {
			doc, err = jsondoc.Remove(doc, []string{"@metadata", name})
		}
	}
	if err != nil {
		return err
	}
	return o.columns.AddFields(doc)
}

func (o fieldScanOutput) Close() error { return nil }
