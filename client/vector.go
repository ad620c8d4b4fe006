package client

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
)

// A Vector is an embedding, for a field of a document or a parameter of a vector search.
//
// Its JSON form is {"@vector": "<base64>"}, which is less than half as long as an array of numbers,
// and faster to parse. An empty Vector is null. A Vector can also be decoded from an array of
// numbers, and from a base64 string.
type Vector []float32

const float32Bytes = 4

// MarshalJSON returns an error if a component is not finite.
func (v Vector) MarshalJSON() ([]byte, error) {
	if len(v) == 0 {
		return []byte("null"), nil
	}
	if err := v.checkFinite(); err != nil {
		return nil, err
	}
	data := make([]byte, 0, len(v)*float32Bytes)
	for _, n := range v {
		data = binary.LittleEndian.AppendUint32(data, math.Float32bits(n))
	}
	return json.Marshal(map[string][]byte{"@vector": data})
}

// UnmarshalJSON accepts each form in which the server accepts a single vector of floats.
func (v *Vector) UnmarshalJSON(text []byte) error {
	if bytes.HasPrefix(text, []byte("{")) {
		var wrapper map[string]json.RawMessage
		if err := json.Unmarshal(text, &wrapper); err != nil {
			return err
		}
		if inner, ok := wrapper["@vector"]; ok {
			text = inner
		}
	}
	if !bytes.HasPrefix(text, []byte(`"`)) {
		if bytes.Index(text, []byte("null")) > 0 { // json.Unmarshal would read such an item as 0
			return errors.New("the vector contains null")
		}
		return json.Unmarshal(text, (*[]float32)(v))
	}
	var data []byte
	if err := json.Unmarshal(text, &data); err != nil {
		return err
	}
	if len(data)%float32Bytes != 0 {
		return fmt.Errorf("the vector has %d bytes, which is not a whole number of 32-bit floats", len(data))
	}
	*v = make(Vector, 0, len(data)/float32Bytes)
	for item := range slices.Chunk(data, float32Bytes) {
		*v = append(*v, math.Float32frombits(binary.LittleEndian.Uint32(item)))
	}
	return v.checkFinite()
}

func (v Vector) checkFinite() error {
	for i, n := range v {
		if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
			return fmt.Errorf("item %d of the vector is %v", i, n)
		}
	}
	return nil
}

// VectorOptions describes an index field whose map calls CreateVector or LoadVector.
type VectorOptions struct {
	// Source is the type of the vectors in the documents, and Destination the type in the index:
	// "Single", "Int8" or "Binary". They default to "Single" and to Source.
	Source      string `json:"SourceEmbeddingType,omitempty"`
	Destination string `json:"DestinationEmbeddingType,omitempty"`
	Dimensions  int    `json:",omitempty"` // 0 means the length of the first vector
}
