package dump

import (
	"io"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// BuildVersion identifies the version of RavenDB's protocol that the server implements. It is the
// first member of every dump, and importers derive from it which features the dump may use.
const BuildVersion = 54117

// WriteOptions configures a Writer. The zero value writes a gzipped dump with the current
// BuildVersion.
type WriteOptions struct {
	Compression  Compression // AnyCompression means Gzip
	BuildVersion int64       // 0 means the constant BuildVersion
}

// Writer writes a dump, as described in docs/internals/format/dump.md. Items that were added before
// a Flush stay readable, whatever happens later. Without Close the file is truncated: a Reader
// returns all complete items, and then a *TruncatedError.
type Writer struct {
	out  *sink
	kind Kind // kind of the open member; Unknown if no member is open
	// startedKinds is the set of kinds whose member has been opened.
	startedKinds Kinds
	memberEmpty  bool // the open member has no items yet
	count        [kindCount]int64
	chunk        []byte
}

// NewWriter returns a writer of a dump. It does not write to out yet: errors surface with the first
// block of items, or in Flush or Close.
func NewWriter(out io.Writer, opts WriteOptions) *Writer {
	if opts.BuildVersion == 0 {
		opts.BuildVersion = BuildVersion
	}
	w := &Writer{out: newSink(out, opts.Compression), kind: Unknown}
	w.out.buf = append(w.out.buf, `{"`+buildVersionMember+`":`...)
	w.out.buf = strconv.AppendInt(w.out.buf, opts.BuildVersion, 10)
	return w
}

// Add writes an item. appendJSON must append a JSON object. Add panics unless all items of one kind
// are added consecutively and there is at most one DatabaseRecord. Write errors are sticky. After
// Close, Add returns an error of kind fault.Unavailable.
func (w *Writer) Add(kind Kind, appendJSON func(dst []byte) []byte) error {
	if w.out.err != nil {
		return w.out.err
	}
	w.openMember(kind)
	if kind != DatabaseRecord {
		if !w.memberEmpty {
			w.out.buf = append(w.out.buf, ',')
		}
		w.out.buf = append(w.out.buf, '\n')
	}
	before := len(w.out.buf)
	w.out.buf = appendJSON(w.out.buf)
	if invariant.Enabled {
		doc, err := jsondoc.Parse(w.out.buf[before:])
		invariant.Assert(err == nil && doc.Root().Kind() == jsondoc.Object, "item is not a JSON object: %v", err)
	}
	w.memberEmpty = false
	w.count[kind]++
	return w.out.drainIfFull()
}

// AddText is like Add, but takes the item's JSON text.
func (w *Writer) AddText(kind Kind, text []byte) error {
	return w.Add(kind, func(dst []byte) []byte { return append(dst, text...) })
}

// Begin starts the list for items of kind, so that the dump has it even if no item follows. kind
// must not be DatabaseRecord.
func (w *Writer) Begin(kind Kind) {
	if w.out.err == nil {
		w.openMember(kind)
	}
}

// openMember starts the member for items of kind, unless it is already open.
func (w *Writer) openMember(kind Kind) {
	if kind == w.kind && kind != DatabaseRecord {
		return
	}
	invariant.Assert(kind.Member() != "", "dumps have no property for items of kind %s", kind)
	invariant.Assert(!w.startedKinds.Has(kind), "items of kind %s are not consecutive", kind)
	w.closeMember()
	w.out.buf = append(w.out.buf, ",\n\""+kind.Member()+`":`...)
	if kind != DatabaseRecord {
		w.out.buf = append(w.out.buf, '[')
	}
	w.kind, w.memberEmpty = kind, true
	w.startedKinds |= 1 << kind
}

// closeMember ends the open member, if there is one.
func (w *Writer) closeMember() {
	if w.kind != Unknown && w.kind != DatabaseRecord {
		w.out.buf = append(w.out.buf, "\n]"...)
	}
	w.kind = Unknown
}

// Count returns how many items of a kind were added.
func (w *Writer) Count(kind Kind) int64 { return w.count[kind] }

// TextBytes returns the number of bytes written, before compression.
func (w *Writer) TextBytes() int64 { return w.out.bytes + int64(len(w.out.buf)) }

// Flush writes all buffered data, so that a reader of the file sees every item that was added. It
// worsens compression, so do not call it after every item.
func (w *Writer) Flush() error { return w.out.flush() }

// Close finishes the dump. It does not close the underlying writer, and is idempotent.
func (w *Writer) Close() error {
	w.closeMember()
	w.out.buf = append(w.out.buf, "\n}\n"...)
	return w.out.close()
}
