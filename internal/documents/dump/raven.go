package dump

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// ravenDecoder is the additional state that a dumpDecoder needs for a dump written by a RavenDB
// server. Such a dump is not valid JSON: attachment contents and time series segments follow, as
// raw bytes, the item that declares their size.
type ravenDecoder struct {
	text      *window
	converter foreign.Converter

	content Chunk  // the attachment being read, while pending is set
	pending bool   // the next item is a chunk of content
	isChunk bool   // the item that was consumed last is a chunk
	member  string // name of the unknown member whose items are being counted
	item    []byte
}

var ravenDialects = map[Kind]foreign.Dialect{
	Indexes: foreign.RavenIndex, Identities: foreign.RavenValue, CompareExchange: foreign.RavenValue, Tombstones: foreign.RavenTombstone,
	CounterGroups: foreign.RavenCounters, TimeSeries: foreign.RavenSeries, TimeSeriesDeletedRanges: foreign.RavenDeletedRange,
}

// isRavenDump reports whether a RavenDB server wrote the dump. It must be called right after the
// value of BuildVersion, where Rookery writes a line break and RavenDB does not.
func (d *dumpDecoder) isRavenDump() bool {
	if d.opts.Origin != AnyOrigin {
		return d.opts.Origin == RavenDB
	}
	const oldestBuild = 40 // RavenDB 4.0
	b := d.text.lookAhead(3)
	own := d.report.BuildVersion == BuildVersion && (hasPrefix(b, []byte(",\n")) || hasPrefix(b, []byte(",\r\n")) || !hasPrefix(b, []byte(",")))
	return d.report.BuildVersion >= oldestBuild && !own
}

// peekBlobHeader returns the results of foreign.RavenBlob for the item at the start of the window,
// and the length n of that item's text.
func (v *ravenDecoder) peekBlobHeader() (hash string, size int64, n int, follows bool) {
	b := v.text.lookAhead(blobHeaderBytesMax)
	item, _, whole := cutValue(b[:min(len(b), blobHeaderBytesMax)])
	if !whole || !bytes.Contains(item, []byte(`"@export-type"`)) && !bytes.Contains(item, []byte(`"@raven-blob-size"`)) {
		return "", 0, 0, false
	}
	doc, err := jsondoc.Parse(item)
	if err != nil {
		return "", 0, 0, false
	}
	hash, size, follows = foreign.RavenBlob(doc.Root())
	return hash, size, len(item), follows
}

// begin is called before each item of a member of the given kind. It returns the item's actual
// kind.
func (v *ravenDecoder) begin(kind Kind) (Kind, error) {
	v.content = Chunk{}
	hash, size, n, follows := v.peekBlobHeader()
	if !follows {
		return kind, nil
	}
	if size < 0 {
		return 0, &SyntaxError{At: v.text.position(0), Msg: "raw bytes follow this item, but it does not give their size and hash"}
	}
	if v.content = (Chunk{Hash: hash, Size: size}); hash == "" {
		return kind, nil
	}
	v.text.advance(n)
	v.pending = true
	return Attachments, nil
}

// consumeChunk consumes the next raw bytes of an attachment, and returns them as a chunk item in
// Rookery's format.
func (v *ravenDecoder) consumeChunk(keep bool) ([]byte, error) {
	c := &v.content
	n := int(min(ChunkBytes, c.Size-c.Off))
	b := v.text.lookAhead(n)
	if len(b) < n {
		return nil, &truncation{"the content of an attachment"}
	}
	c.Data = b[:n]
	if keep {
		v.item = c.Append(v.item[:0])
	}
	v.pending, v.isChunk = !c.Last(), true
	c.Off, c.Data = c.Off+int64(n), nil
	v.text.advance(n)
	return v.item, nil
}

// consume consumes an item and any raw bytes after it.
func (v *ravenDecoder) consume(limit int, keep bool) ([]byte, error) {
	if v.pending {
		return v.consumeChunk(keep)
	}
	v.isChunk = false
	remaining := v.content.Size
	if v.content.Size = 0; remaining == 0 {
		return consumeValue(v.text, limit, keep)
	}
	body, err := consumeValue(v.text, blobHeaderBytesMax, true)
	v.item = append(v.item[:0], body...)
	for err == nil && remaining > 0 {
		n := min(remaining, int64(len(v.text.lookAhead(1))))
		if n == 0 {
			return nil, errTruncated
		}
		v.text.advance(int(n))
		remaining -= n
	}
	return v.item, err
}

// convert converts an item to the form that it has in Rookery's dumps.
func (v *ravenDecoder) convert(item *Item, root jsondoc.Value) error {
	item.ForeignHash = v.isChunk
	if item.Kind == Unknown {
		item.Skipped = true
		v.converter.Log.Count(foreign.Finding{What: "items of " + quote(v.member) + " skipped", Remedy: "Rookery cannot read them"})
	}
	if v.converter.Dialect = ravenDialects[item.Kind]; v.converter.Dialect == nil {
		return nil
	}
	return convert(&v.converter, item, root, "")
}
