package transform

import (
	"bytes"
	"encoding/base64"
	"io"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// loadedExtension is the result of loadAttachment, loadCounter or loadTimeSeries. One field is set,
// or none if the extension does not exist. The script never gets the extension itself, but a marker
// object {<marker>: i}, where <marker> is the property name in the variable marker, and i is an
// index into run.loadedExtensions.
//
// varchar() and nvarchar() return a second kind of marker object: {<marker>: "varchar", Value:
// value, Size: size}.
type loadedExtension struct {
	attachment *load.Attachment
	counter    *load.Counter
	series     *load.Series
}

// newMarker records a loaded extension, and returns the marker object that represents it in the
// script.
func (r *run) newMarker(loaded loadedExtension) (script.Value, error) {
	r.loadedExtensions = append(r.loadedExtensions, loaded)
	return jsonValue(append(strconv.AppendInt([]byte(`{"`+marker+`":`), int64(len(r.loadedExtensions)-1), 10), '}'))
}

// resolveMarker returns the extension that v represents, or the zero value if v is not the marker
// of a loaded extension.
func (r *run) resolveMarker(v jsondoc.Value) loadedExtension {
	mark, _ := v.Field(marker)
	if i, ok := mark.Int64(); ok && i >= 0 && i < int64(len(r.loadedExtensions)) {
		return r.loadedExtensions[i]
	}
	return loadedExtension{}
}

// rewriteBody appends body in the form that is sent to the destination. It drops the metadata
// unless the destination is a document database. If hasWrappers is set, it also resolves markers
// and typed values.
func (r *run) rewriteBody(dst []byte, body jsondoc.Value, row *load.Row, hasWrappers bool) (_ []byte, err error) {
	if _, ok := body.Field(marker); ok {
		return dst, errorf("loadTo() takes an object with properties: write {Name: ...} around this")
	}
	dst = append(dst, '{')
	start := len(dst)
	for i := range body.Len() {
		name, v := body.Entry(i)
		if !r.transformer.isRaven() && string(name.Raw()) == `"`+docrow.MetadataName+`"` {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		if dst = append(append(dst, name.Raw()...), ':'); !hasWrappers {
			dst = v.AppendJSON(dst)
		} else if dst, err = r.appendColumn(dst, name, v, row); err != nil {
			return dst, err
		}
	}
	return append(dst, '}'), nil
}

// appendColumn appends the value of a top-level property. It records in row the information that
// JSON cannot express: attachment contents and column types.
func (r *run) appendColumn(dst []byte, name, v jsondoc.Value, row *load.Row) ([]byte, error) {
	v, typeNames := r.transformer.unwrapTypedValue(v)
	a := r.resolveMarker(v).attachment
	mark, isMarker := v.Field(marker)
	if !isMarker && !v.IsNull() && slices.ContainsFunc(typeNames, isBinaryType) {
		if len(typeNames) > 1 { // "Array | Bytea"
			return appendByteaArray(dst, name, v)
		}
		var err error
		if a, err = decodeBlob(name, v); err != nil {
			return dst, err
		}
		r.bodyBytes += int(a.Size) // Unlike an attachment, the value is held in memory.
	}
	supportsBlobs := r.transformer.def.EtlType == connection.SQL || r.transformer.def.EtlType == connection.Olap
	if a != nil && supportsBlobs {
		if row.Blobs == nil {
			row.Blobs = map[string]load.Attachment{}
		}
		row.Blobs[name.Str()] = *a
		r.out.Bytes += int(a.Size)
		return append(dst, "null"...), nil
	}
	if kind := mark.Str(); kind == "varchar" || kind == "nvarchar" {
		sizeValue, _ := v.Field("Size")
		size, ok := sizeValue.Int64()
		if !ok || size == 0 || size < -1 || size > 1<<30 {
			return dst, errorf("the size of %s() for %s must be a positive integer, or -1 for no limit", kind, name.Raw())
		}
		if row.Types == nil {
			row.Types = map[string]load.ColumnType{}
		}
		row.Types[name.Str()] = load.ColumnType{Name: kind, Size: int(size)}
	}
	return r.appendResolved(dst, v)
}

// appendResolved appends v, replacing each marker object with the value that it represents.
func (r *run) appendResolved(dst []byte, v jsondoc.Value) (_ []byte, err error) {
	if v.Len() == 0 || !bytes.Contains(v.Raw(), []byte(marker)) {
		return v.AppendJSON(dst), nil
	}
	if _, ok := v.Field(marker); ok {
		return r.appendMarker(dst, v)
	}
	raw := v.Raw()
	dst = append(dst, raw[0])
	for i := range v.Len() {
		name, item := v.Entry(i)
		if i > 0 {
			dst = append(dst, ',')
		}
		if v.Kind() == jsondoc.Object {
			dst = append(append(dst, name.Raw()...), ':')
		}
		if dst, err = r.appendResolved(dst, item); err != nil {
			return dst, err
		}
	}
	return append(dst, raw[len(raw)-1]), nil
}

// appendMarker appends the JSON that the marker object v represents: an attachment's content in
// base64, a counter's value, the entries of a time series, or the value that was passed to
// varchar() or nvarchar().
func (r *run) appendMarker(dst []byte, v jsondoc.Value) ([]byte, error) {
	if len(dst) > outputBytesMax {
		return dst, errorf("a document can produce at most %d MiB of JSON", outputBytesMax>>20)
	}
	switch loaded := r.resolveMarker(v); {
	case loaded.attachment != nil:
		return appendBase64(dst, loaded.attachment)
	case loaded.counter != nil:
		return strconv.AppendInt(dst, loaded.counter.Value, 10), nil
	case loaded.series != nil:
		return appendEntries(dst, loaded.series.Entries), nil
	}
	inner, ok := v.Field("Value")
	if !ok {
		return append(dst, "null"...), nil
	}
	return r.appendResolved(dst, inner)
}

func appendBase64(dst []byte, a *load.Attachment) ([]byte, error) {
	if int64(len(dst))+a.Size/3*4 > outputBytesMax {
		return dst, errorf("the attachment %q has %d bytes, and a document can produce at most %d MiB of JSON", a.Name,
			a.Size, outputBytesMax>>20)
	}
	content, err := a.Open()
	if err != nil {
		return dst, err
	}
	defer content.Close() //nolint:errcheck // opened for reading only
	data := make([]byte, a.Size)
	if _, err := io.ReadFull(content, data); err != nil {
		return dst, err
	}
	return append(base64.StdEncoding.AppendEncode(append(dst, '"'), data), '"'), nil
}
