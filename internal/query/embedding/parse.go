package embedding

import (
	"encoding/base64"
	"encoding/binary"
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Options describes the vectors of an index field.
type Options struct {
	// Source is the type of the values. Unspecified is like Single, but rejects plain strings,
	// because they are more likely to be text than base64.
	Source      Type
	Destination Type // the type that is indexed; Unspecified means the source type
	Dimensions  int  // 0 accepts any length
}

// The properties of an object that wraps vectors. Clients write only the first; Load adds the others.
const (
	vectorProperty       = "@vector"
	taskProperty         = "@task"
	QuantizationProperty = "@quantization"
)

func invalid(format string, args ...any) error { return fault.Errorf(fault.Invalid, format, args...) }

// Parse appends the vectors in value to dst, converted to the destination type. A value is an array
// of numbers, a base64 string, an object with one of these in "@vector", or an array of values. Null
// and an empty array hold no vector. The vectors do not point into value.
func (o Options) Parse(dst []Vector, value jsondoc.Value) (_ []Vector, err error) {
	var data []byte
	switch kind := value.Kind(); {
	case kind == jsondoc.Null:
		return dst, nil
	case kind == jsondoc.Object:
		return o.parseWrapper(dst, value)
	case kind == jsondoc.String:
		data, err = o.parseBase64(value)
	case kind != jsondoc.Array:
		err = invalid("%.40s is not a vector: use an array of numbers, or a base64 string", value.Raw())
	case value.Len() > 0 && value.At(0).Kind() == jsondoc.Number:
		data, err = o.parseNumbers(value)
	default:
		for item := range value.Items() {
			if dst, err = o.Parse(dst, item); err != nil {
				return nil, err
			}
		}
		return dst, nil
	}
	if err != nil {
		return nil, err
	}
	if len(dst) == VectorsMax {
		return nil, invalid("a value can hold at most %d vectors", VectorsMax)
	}
	v, err := o.FromBytes(data)
	return append(dst, v), err
}

func (o Options) parseWrapper(dst []Vector, wrapper jsondoc.Value) ([]Vector, error) {
	value, ok := wrapper.Field(vectorProperty)
	if !ok {
		return nil, invalid("an object without the property %s is not a vector", vectorProperty)
	}
	if name, ok := wrapper.Field(QuantizationProperty); ok {
		if o.Source, ok = ParseType(name.Str()); !ok {
			return nil, invalid("%s must be Single, Int8 or Binary", QuantizationProperty)
		}
	}
	o.Source = max(o.Source, Single)
	return o.Parse(dst, value)
}

func (o Options) parseBase64(value jsondoc.Value) ([]byte, error) {
	if o.Source == Unspecified {
		return nil, invalid("a string is text, and this server has no built-in embedding model: " +
			"use LoadVector with an embeddings generation task or, for base64, set the field's Vector options")
	}
	data, err := base64.StdEncoding.AppendDecode(nil, value.Bytes(nil))
	if err != nil {
		return nil, invalid("the string is not a vector in base64; text needs an embeddings generation task")
	}
	return data, nil
}

func (o Options) parseNumbers(array jsondoc.Value) (data []byte, err error) {
	data = make([]byte, 0, o.Source.SizeBytes(array.Len()))
	for i := range array.Len() {
		n, ok := array.At(i).Float64()
		switch {
		case !ok || math.IsInf(float64(float32(n)), 0):
			return nil, invalid("item %d of the vector is not a finite 32-bit number", i)
		case o.Source <= Single:
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(float32(n)))
		// Languages differ in whether a byte has a sign, so packed bits may have either form.
		case n != math.Trunc(n) || n < math.MinInt8 || n > math.MaxUint8 || o.Source == Int8 && n > math.MaxInt8:
			return nil, invalid("item %d of the %s vector is not an 8-bit integer", i, o.Source)
		default:
			data = append(data, byte(int(n)))
		}
	}
	return data, nil
}

// FromBytes validates an encoded vector of the source type, and converts it to the destination
// type. The result may point into data.
func (o Options) FromBytes(data []byte) (Vector, error) {
	v := Vector{Type: max(o.Source, Single), Data: data}
	switch v.Type {
	case Int8:
		if v.Dimensions = len(data) - FloatBytes; v.Dimensions < 1 {
			return v, invalid("an Int8 vector has a byte for each dimension and four bytes of scale, but this one has %d bytes", len(data))
		}
	case Binary:
		v.Dimensions = len(data) * 8
	default:
		v.Dimensions = len(data) / FloatBytes
		if err := checkFloats(data); err != nil {
			return v, err
		}
	}
	if v.Dimensions < 1 || v.Dimensions > DimensionsMax {
		return v, invalid("the vector has %d dimensions, and must have 1 to %d", v.Dimensions, DimensionsMax)
	}
	// The dimensions of packed bits may be declared in bytes.
	isByteCount := v.Type == Binary && o.Dimensions == len(data)
	if o.Dimensions != 0 && v.Type.SizeBytes(o.Dimensions) != len(data) && !isByteCount {
		return v, invalid("the vector has %d dimensions, but the field has %d", v.Dimensions, o.Dimensions)
	}
	return v.Convert(o.Destination), nil
}

func checkFloats(data []byte) error {
	if len(data)%FloatBytes != 0 {
		return invalid("the vector has %d bytes, which is not a whole number of 32-bit floats", len(data))
	}
	const exponentBits = 0x7F80_0000 // all are set in infinities and NaNs
	for i := 0; i < len(data); i += FloatBytes {
		if binary.LittleEndian.Uint32(data[i:i+FloatBytes])&exponentBits == exponentBits {
			return invalid("item %d of the vector is not a finite 32-bit number", i/FloatBytes)
		}
	}
	return nil
}

// AppendJSON appends a value that Parse reads as the vector with the given bytes.
func AppendJSON(dst, data []byte) []byte {
	dst = append(dst, `{"`+vectorProperty+`":"`...)
	return append(base64.StdEncoding.AppendEncode(dst, data), `"}`...)
}
