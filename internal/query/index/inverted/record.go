package inverted

import (
	"encoding/binary"
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A record is the value of a row in the rows tree: the ID of its document, its boost, and each
// field with its terms in document order. It is the forward index, which identifies the postings to
// remove when the document changes and provides the values for sorting.
type record struct {
	id     []byte
	boost  float64 // 0 means 1
	fields []byte  // encoded fields; decode with cutField
}

// fieldData is one field of a record.
type fieldData struct {
	// field is the number of the field.
	field     uint16
	boost     float64     // 0 means 1
	stored    jsondoc.Doc // nil if the field is not stored
	terms     []byte      // decode with cutTerm; for full text, one term per word, in order
	positions []byte      // for full text: the positions of the terms; see analyzed_field.go
	raw       []byte      // the complete encoding of the field
}

// Flags of a field in a record, which are packed with the field's number. flagBoost is also the
// only flag of the record itself.
const (
	flagBoost     = 1
	flagStored    = 2
	flagPositions = 4
	fieldFlagBits = 3 // number of bits for the flags
)

// appendRecordHead appends the part of a record before its fields: the length-prefixed ID, one byte
// of flags, and the boost if there is one.
func appendRecordHead(dst, id []byte, boost float64) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(id)))
	dst = append(dst, id...)
	if boost == 0 || boost == 1 {
		return append(dst, 0)
	}
	return appendFloat(append(dst, flagBoost), boost)
}

func appendFloat(dst []byte, f float64) []byte {
	return binary.LittleEndian.AppendUint64(dst, math.Float64bits(f))
}

func decodeRecord(src []byte) (r record, err error) {
	r.id, src, err = cutBytes(src)
	if err != nil || len(src) == 0 {
		return r, errMalformedRecord
	}
	flags := src[0]
	if r.boost, src, err = cutBoost(src[1:], flags); err != nil {
		return r, err
	}
	r.fields = src
	return r, nil
}

var errMalformedRecord = &FormatError{What: "row", Reason: "it is truncated"}

// cutBytes splits a length-prefixed byte string off src.
func cutBytes(src []byte) (b, rest []byte, err error) {
	n, size := binary.Uvarint(src)
	if size <= 0 || n > uint64(len(src)-size) {
		return nil, nil, errMalformedRecord
	}
	end := size + int(n)
	return src[size:end:end], src[end:], nil
}

func cutBoost(src []byte, flags byte) (boost float64, rest []byte, err error) {
	if flags&flagBoost == 0 {
		return 0, src, nil
	}
	if len(src) < 8 {
		return 0, nil, errMalformedRecord
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(src)), src[8:], nil
}

// cutField decodes the first of the encoded fields of a record and returns the rest.
func cutField(fields []byte) (data fieldData, rest []byte, err error) {
	head, size := binary.Uvarint(fields)
	if size <= 0 || head>>fieldFlagBits > FieldsMax {
		return data, nil, errMalformedRecord
	}
	body, rest, err := cutBytes(fields[size:])
	if err != nil {
		return data, nil, err
	}
	data.field, data.raw = uint16(head>>fieldFlagBits), fields[:len(fields)-len(rest)]
	if data.boost, body, err = cutBoost(body, byte(head)); err != nil {
		return data, nil, err
	}
	if head&flagStored != 0 {
		stored, after, err := cutBytes(body)
		if err != nil {
			return data, nil, err
		}
		data.stored, body = stored, after
	}
	if head&flagPositions != 0 {
		if data.positions, body, err = cutBytes(body); err != nil {
			return data, nil, err
		}
	}
	data.terms = body
	return data, rest, nil
}

// field returns the data of a field. ok is false if the record does not have it.
func (r *record) field(field uint16) (data fieldData, ok bool, err error) {
	for rest := r.fields; len(rest) > 0; {
		// Skip another field without decoding it, if its number and its length have one byte each.
		if len(rest) > 1 && rest[0]|rest[1] < 0x80 && uint16(rest[0]>>fieldFlagBits) != field && int(rest[1])+2 <= len(rest) {
			rest = rest[2+rest[1]:]
			continue
		}
		if data, rest, err = cutField(rest); err != nil {
			return fieldData{}, false, err
		}
		if data.field == field {
			return data, true, nil
		}
	}
	return fieldData{}, false, nil
}

// appendFirstTerms appends up to limit terms of a field.
func (r *record) appendFirstTerms(terms [][]byte, field uint16, limit int) ([][]byte, error) {
	data, _, err := r.field(field)
	for rest := data.terms; len(rest) > 0 && err == nil && limit > 0; limit-- {
		var term []byte
		term, rest, err = cutTerm(rest)
		terms = append(terms, term)
	}
	return terms, err
}

// hasTerm reports whether some term of f satisfies matches.
func (r *record) hasTerm(f *Field, matches func(term []byte) bool) (bool, error) {
	data, _, err := r.field(f.number)
	for rest := data.terms; len(rest) > 0 && err == nil; {
		var term []byte
		if term, rest, err = cutTerm(rest); err == nil && matches(term) {
			return true, nil
		}
	}
	return false, err
}
