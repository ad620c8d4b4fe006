package dump

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
	"github.com/rookerydb/rookery/internal/documents/dump/ravenseries"
)

// ravenDecoder is the additional state that a dumpDecoder needs for a dump written by a RavenDB
// server. Such a dump is not valid JSON: attachment contents and time series segments follow, as
// raw bytes, the item that declares their size.
type ravenDecoder struct {
	text       *window
	converter  foreign.Converter
	isVersion3 bool

	// The content field is the attachment being read, while pending is set. Otherwise, content.Size
	// is the number of raw bytes that consume must read after the current item.
	content Chunk
	pending bool   // the next item is a chunk of content
	isChunk bool   // the item that was consumed last is a chunk
	member  string // name of the current member
	item    []byte
	segment []byte // the raw bytes after the last item; empty if they are too long for a segment
}

// startRaven makes d read all further items as RavenDB writes them.
func (d *dumpDecoder) startRaven() {
	d.raven = &ravenDecoder{text: d.text, converter: foreign.Converter{Log: d.log, NoIDs: true}}
	d.report.Origin = RavenDB
}

// ravenDialects holds the conversions for the kinds of items that RavenDB writes differently from
// Rookery. See also ravenDecoder.dialect.
var ravenDialects = map[Kind]foreign.Dialect{
	Indexes: foreign.RavenIndex, Identities: foreign.RavenValue, CompareExchange: foreign.RavenValue, Tombstones: foreign.RavenTombstone,
	CounterGroups: foreign.RavenCounters, DatabaseRecord: foreign.RavenRecord, TimeSeriesDeletedRanges: foreign.RavenDeletedRange,
}

// isRavenDump reports whether a RavenDB server wrote the dump. Unless the user has set the origin,
// a dump comes from Rookery if it has Rookery's BuildVersion, and the comma after that number, if
// any, is followed by a line break, which RavenDB does not write. isRavenDump must therefore be
// called right after the number has been consumed.
func (d *dumpDecoder) isRavenDump() bool {
	if d.opts.Origin != AnyOrigin {
		return d.opts.Origin == RavenDB
	}
	const oldestBuild = 40 // RavenDB 4.0
	b := d.text.lookAhead(3)
	isRookery := d.report.BuildVersion == BuildVersion &&
		(hasPrefix(b, []byte(",\n")) || hasPrefix(b, []byte(",\r\n")) || !hasPrefix(b, []byte(",")))
	return d.report.BuildVersion >= oldestBuild && !isRookery
}

// peekBlobHeader reports whether the item at the start of the window is a blob header: an item
// followed by raw bytes. It consumes nothing. n is the length of the item's text. size is the
// number of raw bytes, and is negative if the item does not declare it. hash is set only if the
// bytes are the content of an attachment.
func (d *ravenDecoder) peekBlobHeader() (hash string, size int64, n int, hasBlob bool) {
	b := d.text.lookAhead(blobHeaderBytesMax)
	item, _, complete := cutValue(b[:min(len(b), blobHeaderBytesMax)])
	if !complete || !bytes.Contains(item, []byte(`"@export-type"`)) && !bytes.Contains(item, []byte(`"@raven-blob-size"`)) {
		return "", 0, 0, false
	}
	doc, err := jsondoc.Parse(foreign.RepairRavenJSON(item))
	if err != nil {
		return "", 0, 0, false
	}
	hash, size, hasBlob = foreign.RavenBlobSize(doc.Root())
	return hash, size, len(item), hasBlob
}

// begin is called before each item of a member of the given kind. It returns the item's actual
// kind. If the item announces the raw bytes of an attachment, begin consumes the item, and the
// following items are that attachment's chunks. Raw bytes without a hash are a time series segment,
// and the consume method reads them.
func (d *ravenDecoder) begin(kind Kind) (Kind, error) {
	d.content = Chunk{}
	if d.isVersion3 && kind == Attachments {
		return Documents, nil // See foreign.Raven3Attachment.
	}
	hash, size, n, hasBlob := d.peekBlobHeader()
	if !hasBlob {
		return kind, nil
	}
	if size < 0 {
		return 0, &SyntaxError{At: d.text.position(0), Msg: "raw bytes follow this item, but it does not give their size and hash"}
	}
	if d.content = (Chunk{Hash: hash, Size: size}); hash == "" {
		return kind, nil
	}
	d.text.advance(n)
	d.pending = true
	return Attachments, nil
}

// consumeChunk consumes the next raw bytes of an attachment, and returns them as a chunk item in
// Rookery's format.
func (d *ravenDecoder) consumeChunk(keep bool) ([]byte, error) {
	c := &d.content
	n := int(min(ChunkBytes, c.Size-c.Off))
	b := d.text.lookAhead(n)
	if len(b) < n {
		return nil, &truncation{"the content of an attachment"}
	}
	c.Data = b[:n]
	if keep {
		d.item = c.Append(d.item[:0])
	}
	d.pending, d.isChunk = !c.IsLast(), true
	c.Off, c.Data = c.Off+int64(n), nil
	d.text.advance(n)
	return d.item, nil
}

// consume consumes an item and any raw bytes after it.
func (d *ravenDecoder) consume(limit int, keep bool) ([]byte, error) {
	if d.pending {
		return d.consumeChunk(keep)
	}
	d.isChunk = false
	d.segment = d.segment[:0]
	remaining := d.content.Size
	if d.content.Size = 0; remaining == 0 {
		return consumeValue(d.text, limit, keep)
	}
	body, err := consumeValue(d.text, blobHeaderBytesMax, true)
	d.item = append(d.item[:0], body...)
	keep = keep && remaining <= ravenseries.SegmentBytesMax
	for err == nil && remaining > 0 {
		n := min(remaining, int64(len(d.text.lookAhead(1))))
		if n == 0 {
			return nil, errTruncated
		}
		if keep {
			d.segment = append(d.segment, d.text.buffered()[:n]...)
		}
		d.text.advance(int(n))
		remaining -= n
	}
	return d.item, err
}

// parseRavenItem is parseItem for a dump of RavenDB. It repairs the item's text if necessary. An
// unreadable definition is skipped, because it must not keep the data after it from being imported.
func (r *Reader) parseRavenItem(d *ravenDecoder, item *Item, body []byte) error {
	if item.Kind != Unknown && r.opts.Discarded.Has(item.Kind) {
		return r.parse([]byte("{}"))
	}
	err := r.parse(body)
	// If the repair fails, the first error is kept, because its position refers to the file.
	if err == nil || r.parse(foreign.RepairRavenJSON(body)) == nil {
		err = d.convert(item, jsondoc.Doc(r.doc).Root())
	}
	bad, ok := errors.AsType[*badItemError](err)
	if !ok || !KindsOf(Indexes, DatabaseRecord, Subscriptions, Unknown).Has(item.Kind) {
		return err
	}
	r.log.Omit(foreign.Finding{What: "unreadable items of " + quote(d.member) + " skipped", Remedy: errorReason(bad.err)}, item.At.String())
	item.Skipped = true
	return r.parse([]byte("{}"))
}

// dialect returns the conversion for the item that was consumed last, or nil if it needs none.
func (d *ravenDecoder) dialect(kind Kind) foreign.Dialect {
	switch {
	case d.isChunk:
		return nil
	case d.isVersion3:
		return raven3Dialects[d.member]
	case kind == TimeSeries:
		return foreign.RavenSeries(d.segment)
	}
	return ravenDialects[kind]
}

// convert converts an item to the form that it has in Rookery's dumps.
func (d *ravenDecoder) convert(item *Item, root jsondoc.Value) error {
	item.ForeignHash = d.isChunk
	if item.Kind == Unknown {
		item.Skipped = true
		name, _ := root.Field("name")
		d.converter.Log.Omit(foreign.Finding{What: "items of " + quote(d.member) + " skipped", Remedy: "Rookery cannot read them"}, name.Str())
	}
	if d.converter.Dialect = d.dialect(item.Kind); d.converter.Dialect == nil {
		return nil
	}
	return convert(&d.converter, item, root, "")
}
