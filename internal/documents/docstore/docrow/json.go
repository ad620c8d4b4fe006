package docrow

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// AppendJSON appends the document as clients read it: the stored text, with the server's metadata
// properties inserted after the client's. It allocates only to grow dst.
func (d Document) AppendJSON(dst []byte) []byte { return d.AppendJSONWith(dst, nil) }

// AppendJSONWith is like AppendJSON, but adds extra after the server's metadata. extra is the JSON
// text of further properties, each preceded by a comma.
func (d Document) AppendJSONWith(dst, extra []byte) []byte {
	text := d.Data.Text()
	meta, ok := d.Data.Root().Field(MetadataName)
	if !ok {
		dst = memory.Append(dst, text[:len(text)-1])
		if len(text) > len("{}") {
			dst = append(dst, ',')
		}
		dst = append(dst, `"@metadata":`...)
		dst = d.appendMetadata(dst, meta, extra)
		return append(dst, '}')
	}
	start, end := meta.Span()
	dst = memory.Append(dst, text[:start])
	dst = d.appendMetadata(dst, meta, extra)
	return memory.Append(dst, text[end:])
}

// AppendMetadataOnly is like AppendJSON, but omits all properties except @metadata.
func (d Document) AppendMetadataOnly(dst []byte) []byte { return d.AppendMetadataOnlyWith(dst, nil) }

// AppendMetadataOnlyWith is like AppendMetadataOnly, but adds extra properties as AppendJSONWith
// does.
func (d Document) AppendMetadataOnlyWith(dst, extra []byte) []byte {
	meta, _ := d.Data.Root().Field(MetadataName)
	dst = append(dst, `{"@metadata":`...)
	dst = d.appendMetadata(dst, meta, extra)
	return append(dst, '}')
}

// AppendMetadataWithCollection is like AppendMetadataOnly, but gives a document without a
// collection the collection @empty. It is for scripts, queries and indexes, which compare
// collection names.
func (d Document) AppendMetadataWithCollection(dst []byte) []byte {
	var collection []byte
	if clientMeta, _ := d.Data.Root().Field(MetadataName); d.Collection == EmptyCollection {
		if _, hasCollection := clientMeta.Field(CollectionName); !hasCollection {
			collection = emptyCollectionProperty
		}
	}
	return d.AppendMetadataOnlyWith(dst, collection)
}

var emptyCollectionProperty = []byte(`,"` + CollectionName + `":"` + EmptyCollection + `"`)

// appendMetadata appends the metadata object: the properties of clientMeta (null if there are
// none), then the server's, then extra.
func (d Document) appendMetadata(dst []byte, clientMeta jsondoc.Value, extra []byte) []byte {
	dst = append(dst, '{')
	if clientMeta.Len() > 0 {
		raw := clientMeta.Raw()
		dst = append(dst, raw[1:len(raw)-1]...)
		dst = append(dst, ',')
	}
	dst = d.Extensions.append(dst, d.Flags)
	dst = append(dst, `"@change-vector":"`...)
	dst = append(dst, d.ChangeVector...) // has no characters that need escaping in JSON
	if d.Flags != 0 {
		dst = append(dst, `","@flags":"`...)
		dst = d.Flags.Append(dst)
	}
	dst = append(dst, `","@id":`...)
	dst = jsondoc.AppendString(dst, d.ID)
	dst = append(dst, `,"@last-modified":"`...)
	dst = timestamp.Append(dst, d.LastModified)
	dst = append(append(dst, '"'), extra...)
	return append(dst, '}')
}

// JSONParts returns the output of AppendJSONWith in three parts, so that the caller need not copy
// the body. The first and last parts point into the document. The middle part holds the metadata,
// and is appended to buf.
func (d Document) JSONParts(buf, extra []byte) (before, between, after []byte) {
	text := d.Data.Text()
	meta, ok := d.Data.Root().Field(MetadataName)
	if !ok {
		if len(text) > len("{}") {
			buf = append(buf, ',')
		}
		buf = append(buf, `"@metadata":`...)
		return text[:len(text)-1], append(d.appendMetadata(buf, meta, extra), '}'), nil
	}
	start, end := meta.Span()
	return text[:start], d.appendMetadata(buf, meta, extra), text[end:]
}
