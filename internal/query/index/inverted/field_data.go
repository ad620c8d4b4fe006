package inverted

import (
	"cmp"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// termSlackBytes is the space that the marker and the encoding of a term usually add to its text.
// Growing a buffer by it in advance keeps the built-in append from copying a large buffer.
const termSlackBytes = 32

// appendFieldData appends one field of a row's record to the arena; see
// docs/internals/format/inverted.md. If v is the first array in f, it also sets f.HasArrays and
// queues f to be saved.
func (w *Writer) appendFieldData(f *Field, v *entry.Field) error {
	flags := uint64(0)
	body := w.flush.scratch[:0]
	if v.Boost != 0 && v.Boost != 1 {
		flags |= flagBoost
		body = appendFloat(body, v.Boost)
	}
	options := cmp.Or(v.Options, &f.Options)
	if options.Stored {
		if !f.Options.Stored {
			f.Options.Stored = true
			w.changedFields = append(w.changedFields, f)
		}
		if err := w.reserve(len(v.Value.Raw())); err != nil {
			return err
		}
		flags |= flagStored
		w.flush.value = w.parser.AppendValue(w.flush.value[:0], v.Value)
		body = binary.AppendUvarint(body, uint64(len(w.flush.value)))
		body = append(body, w.flush.value...)
	}
	if !f.HasArrays && (len(v.ExtraValues) > 0 || v.Value.Kind() == jsondoc.Array) {
		f.HasArrays = true
		w.changedFields = append(w.changedFields, f)
	}
	var err error
	start := len(body)
	switch {
	case v.Problem != nil:
		err = v.Problem
	case f.Options.Indexing == entry.NotIndexed, options.Modes() == 0:
	case v.Vector:
		body, err = w.appendVectorTerm(body, f, v)
	case f.Options.Spatial != nil:
		body, err = w.appendSpatialTerms(body, f, v.Value)
		for i := 0; i < len(v.ExtraValues) && err == nil; i++ {
			body, err = w.appendSpatialTerms(body, f, v.ExtraValues[i])
		}
	case f.isFullText():
		flags |= flagPositions
		w.analyzed.meter, w.analyzed.otherBytes = w.meter, w.Bytes()+len(body)
		if err := w.analyzed.analyze(f.analyzer, v); err != nil {
			return err
		}
		body = binary.AppendUvarint(body, uint64(len(w.analyzed.positions)))
		body = memory.Append(memory.Append(body, w.analyzed.positions), w.analyzed.terms)
	default:
		body, err = w.appendTerms(body, v.Value, f.exact)
		for i := 0; i < len(v.ExtraValues) && err == nil; i++ {
			body, err = w.appendTerms(body, v.ExtraValues[i], f.exact)
		}
		w.flagTimeSpans(f, body[start:])
		if len(body) == start { // an empty array: the field still exists
			body = append(body, markEmpty)
		}
	}
	w.flush.scratch = body
	if err == nil {
		err = w.reserve(len(body))
	}
	if err != nil {
		return err
	}
	w.arena = binary.AppendUvarint(w.arena, uint64(f.number)<<fieldFlagBits|flags)
	w.arena = binary.AppendUvarint(w.arena, uint64(len(body)))
	w.arena = memory.Append(w.arena, body)
	return nil
}

// appendTerms appends the terms of v, flattening arrays at any depth.
func (w *Writer) appendTerms(dst []byte, v jsondoc.Value, exact bool) (_ []byte, err error) {
	if v.Kind() != jsondoc.Array {
		if err := w.reserve(len(dst) + len(v.Raw())); err != nil {
			return dst, err
		}
		return appendTerm(memory.Grow(dst, len(v.Raw())+termSlackBytes), v, exact), nil
	}
	for item := range v.Items() {
		if dst, err = w.appendTerms(dst, item, exact); err != nil {
			break
		}
	}
	return dst, err
}
