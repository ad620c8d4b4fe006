package dump

import (
	"io"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// BuildVersion identifies the protocol version that the server implements. Importers derive from it
// which features a dump may use.
const BuildVersion = 54117

// WriteOptions configures a Writer. The zero value writes a gzipped dump with the current
// BuildVersion.
type WriteOptions struct {
	Compression  Compression // AnyCompression means Gzip
	BuildVersion int64       // 0 means the constant BuildVersion
}

// Writer writes a dump, as described in docs/format/dump.md. Items that were added before a Flush
// stay readable, whatever happens later. Without Close the file is truncated: a Reader returns all
// complete items, and then a *TruncatedError.
type Writer struct {
	out     *sink
	kind    Kind // kind of the open member; Unknown if no member is open
	written Kinds
	first   bool // the open member has no items yet
	count   [kindCount]int64
	chunk   []byte
}

// NewWriter returns a writer of a dump. It does not write to out yet: errors surface with the first
// block of items, or in Flush or Close.
func NewWriter(w io.Writer, opts WriteOptions) *Writer {
	if opts.BuildVersion == 0 {
		opts.BuildVersion = BuildVersion
	}
	d := &Writer{out: newSink(w, opts.Compression), kind: Unknown}
	d.out.buf = append(d.out.buf, `{"`+buildVersion+`":`...)
	d.out.buf = strconv.AppendInt(d.out.buf, opts.BuildVersion, 10)
	return d
}

// Add writes an item. appendJSON must append a JSON object. Add panics unless all items of one kind
// are added consecutively and there is at most one DatabaseRecord. Write errors are sticky. After
// Close, Add returns a *ClosedError.
func (d *Writer) Add(kind Kind, appendJSON func(dst []byte) []byte) error {
	if d.out.err != nil {
		return d.out.err
	}
	d.openMember(kind)
	if kind != DatabaseRecord {
		if !d.first {
			d.out.buf = append(d.out.buf, ',')
		}
		d.out.buf = append(d.out.buf, '\n')
	}
	before := len(d.out.buf)
	d.out.buf = appendJSON(d.out.buf)
	if invariant.Enabled {
		doc, err := jsondoc.Parse(d.out.buf[before:])
		invariant.Assert(err == nil && doc.Root().Kind() == jsondoc.Object, "item is not a JSON object: %v", err)
	}
	d.first = false
	d.count[kind]++
	return d.out.drainIfFull()
}

// AddText is like Add, but takes the item's JSON text.
func (d *Writer) AddText(kind Kind, text []byte) error {
	return d.Add(kind, func(dst []byte) []byte { return append(dst, text...) })
}

// openMember starts the member for items of kind, unless it is already open.
func (d *Writer) openMember(kind Kind) {
	if kind == d.kind && kind != DatabaseRecord {
		return
	}
	invariant.Assert(kind.Member() != "", "dumps have no member for items of kind %s", kind)
	invariant.Assert(!d.written.Has(kind), "items of kind %s are not consecutive", kind)
	d.closeMember()
	d.out.buf = append(d.out.buf, ",\n\""+kind.Member()+`":`...)
	if kind != DatabaseRecord {
		d.out.buf = append(d.out.buf, '[')
	}
	d.kind, d.first = kind, true
	d.written |= 1 << kind
}

// closeMember ends the open member, if there is one.
func (d *Writer) closeMember() {
	if d.kind != Unknown && d.kind != DatabaseRecord {
		d.out.buf = append(d.out.buf, "\n]"...)
	}
	d.kind = Unknown
}

// Count returns how many items of a kind were added.
func (d *Writer) Count(kind Kind) int64 { return d.count[kind] }

// TextBytes returns the number of bytes written, before compression.
func (d *Writer) TextBytes() int64 { return d.out.bytes + int64(len(d.out.buf)) }

// Flush writes all buffered data, so that a reader of the file sees every item that was added. It
// worsens compression, so do not call it after every item.
func (d *Writer) Flush() error { return d.out.flush() }

// Close finishes the dump. It does not close the underlying writer, and is idempotent.
func (d *Writer) Close() error {
	d.closeMember()
	d.out.buf = append(d.out.buf, "\n}\n"...)
	return d.out.close()
}
