package zdict

import (
	"encoding/binary"
	"math"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/storage/compression/rlz"
)

// CompactPrefix starts the name of a dictionary for the compact format. It is not valid UTF-8, so no
// other name has it.
const CompactPrefix = "\xff"

// IsCompactName reports whether the values of a name use the compact format.
func IsCompactName(name string) bool { return strings.HasPrefix(name, CompactPrefix) }

// FitsCompact reports whether a value of the given length can have the compact format.
func FitsCompact(rawBytes int) bool {
	return rawBytes >= CompressBytesMin && rawBytes <= rlz.ValueBytesMax
}

// IsCompact reports whether a stored value has the compact format.
func IsCompact(stored []byte) bool { return len(stored) > 0 && stored[0] == kindCompact }

// SplitCompact is a cheaper DecodeHeader for a value of which IsCompact is true. The ID is 0 if the header is
// malformed.
func SplitCompact(stored []byte) (id uint32, rawBytes int, block []byte) {
	dictionary, n := binary.Uvarint(stored[1:])
	if n <= 0 || dictionary > math.MaxUint32 {
		return 0, 0, nil
	}
	length, m := binary.Uvarint(stored[1+n:])
	if length == 0 || length > rlz.ValueBytesMax {
		return 0, 0, nil
	}
	return uint32(dictionary), int(length), stored[1+n+m:]
}

func decodeCompactHeader(stored []byte) (Header, []byte, error) {
	id, rawBytes, block := SplitCompact(stored)
	if id == 0 {
		return Header{}, nil, corruptValueError("its header is malformed")
	}
	return Header{Compressed: true, Compact: true, Dictionary: id, RawBytes: rawBytes}, block, nil
}

// AppendCompact is like Append for the results of SplitCompact.
func (d *Decoder) AppendCompact(dst []byte, rawBytes int, block []byte) ([]byte, error) {
	if d.compact != nil {
		if out, ok := d.compact.Append(dst, block, rawBytes); ok {
			return out, nil
		}
	}
	return dst, corruptValueError("it does not fit its dictionary")
}

func newCompactDecoder(id uint32, content []byte) *Decoder {
	d := &Decoder{id: id, compact: rlz.NewDecoder(content)}
	d.compactEncoder = sync.OnceValue(func() *rlz.Encoder { return rlz.NewEncoder(d.compact) })
	return d
}

// IsCompact reports whether d has a compact dictionary.
func (d *Decoder) IsCompact() bool { return d.compact != nil }

// EncodeCompact appends the stored form of value to dst, which it must not overlap. d must have a
// compact dictionary, or be nil for none. The form is compact if that saves at least an eighth. A long
// value gets the fast format instead if the dictionary fits it poorly.
func (d *Decoder) EncodeCompact(dst, value []byte) []byte { return d.ReencodeCompact(dst, value, nil) }

// ReencodeCompact is like EncodeCompact, and faster if previous is the compact form of a similar value.
func (d *Decoder) ReencodeCompact(dst, value, previous []byte) []byte {
	var oldBytes int
	var oldBlock []byte
	if IsCompact(previous) {
		_, oldBytes, oldBlock = SplitCompact(previous)
	}
	start, isLong := len(dst), len(value) >= FastBytesMin
	if d != nil && FitsCompact(len(value)) {
		dst = d.compactEncoder().AppendUpdate(appendHeader(dst, kindCompact, d.id, len(value)), value, oldBlock, oldBytes)
		if n := len(dst) - start; savesEnough(n, len(value)) && (!isLong || n <= len(value)/2) {
			return dst
		}
	}
	if isLong {
		return EncodeFast(dst[:start], value)
	}
	return AppendPlain(dst[:start], value)
}

// TrainCompact is like Train for a compact dictionary. It does not truncate the samples.
func TrainCompact(id uint32, samples [][]byte, current *Dictionary) (TrainResult, error) {
	if err := checkSampleCount(samples); err != nil {
		return TrainResult{}, err
	}
	trainingSet, heldOut := splitSamples(samples, rlz.ValueBytesMax)
	content := coverContent(trainingSet, rlz.DictionaryBytesMax, compactSegmentBytes)
	// At its full length, a dictionary has pages of its own, in which salvage can find it.
	content = append(make([]byte, rlz.DictionaryBytesMax-len(content), rlz.DictionaryBytesMax), content...)
	var previous *Decoder
	if current != nil {
		previous = newCompactDecoder(current.ID, current.Bytes)
	}
	result := TrainResult{Bytes: content, Samples: len(trainingSet)}
	result.RawBytes, result.CurrentBytes = measure(previous.EncodeCompact, heldOut)
	_, result.StoredBytes = measure(newCompactDecoder(id, content).EncodeCompact, heldOut)
	return result, nil
}
