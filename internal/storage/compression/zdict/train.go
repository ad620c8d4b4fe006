package zdict

import (
	"fmt"

	"github.com/klauspost/compress/zstd"
)

// TrainResult holds a newly trained dictionary and its evaluation. The sizes are measured on the
// held-out samples: every eighth sample, which is excluded from training.
type TrainResult struct {
	// as in Dictionary
	Bytes   []byte
	Samples int // number of samples used for training
	// RawBytes, StoredBytes and CurrentBytes are the sizes uncompressed, compressed with the new
	// dictionary, and compressed with the current dictionary or none.
	RawBytes, StoredBytes, CurrentBytes int
}

// Ratio returns the compression ratio on the held-out samples.
func (t TrainResult) Ratio() float64 { return float64(t.RawBytes) / float64(max(1, t.StoredBytes)) }

// holdOutEvery is the number of samples per held-out sample.
const holdOutEvery = 8

// Train trains a dictionary with the given ID on samples, which must be in random order. current is
// the dictionary in use, or nil. Samples are truncated to SampleBytesMax. The result is
// deterministic.
//
// Training takes about 20 ms and 4 MiB per 500 KiB of samples. Train returns an *UntrainableError
// if the samples have nothing in common or are fewer than SamplesMin, and a *CorruptError if
// current is corrupt.
func Train(id uint32, samples [][]byte, current *Dictionary) (TrainResult, error) {
	if err := checkSampleCount(samples); err != nil {
		return TrainResult{}, err
	}
	trainingSet, heldOut := splitSamples(samples, SampleBytesMax)
	currentEncoder, err := NewEncoder(current)
	if err != nil {
		return TrainResult{}, err
	}
	raw, currentBytes := measure(currentEncoder.Append, heldOut)
	var best TrainResult
	// A dictionary's content is assembled from segments, which are pieces of the samples (see
	// coverContent). Short segments suit varied values, and long segments suit uniform ones, so try
	// both.
	for _, segmentBytes := range []int{256, 1024} {
		t, err := trainWithSegmentSize(id, trainingSet, heldOut, segmentBytes)
		if err != nil {
			return TrainResult{}, err
		}
		if best.Bytes == nil || t.StoredBytes < best.StoredBytes {
			best = t
		}
	}
	best.RawBytes, best.CurrentBytes = raw, currentBytes
	return best, nil
}

func checkSampleCount(samples [][]byte) error {
	if len(samples) < SamplesMin {
		return &UntrainableError{Err: fmt.Errorf("got %d samples, want %d or more", len(samples), SamplesMin)}
	}
	return nil
}

// splitSamples truncates the samples and holds out every eighth one.
func splitSamples(samples [][]byte, bytesMax int) (trainingSet, heldOut [][]byte) {
	for i, s := range samples {
		s = s[:min(len(s), bytesMax)]
		if i%holdOutEvery == 0 {
			heldOut = append(heldOut, s)
		} else {
			trainingSet = append(trainingSet, s)
		}
	}
	return trainingSet, heldOut
}

// trainWithSegmentSize builds one dictionary and measures it on heldOut. coverContent selects the
// dictionary's content, and zstd adds the entropy tables. The offsets 1, 4 and 8 are zstd's default
// repeat offsets. The result's RawBytes and CurrentBytes are not set.
func trainWithSegmentSize(id uint32, trainingSet, heldOut [][]byte, segmentBytes int) (TrainResult, error) {
	content := coverContent(trainingSet, DictionaryBytes, segmentBytes)
	bytes, err := zstd.BuildDict(zstd.BuildDictOptions{
		ID: id, Contents: trainingSet, History: content, Offsets: [3]int{1, 4, 8}, Level: encoderLevel,
	})
	if err != nil {
		return TrainResult{}, &UntrainableError{Err: err}
	}
	e, err := NewEncoder(&Dictionary{ID: id, Bytes: bytes})
	if err != nil {
		return TrainResult{}, &UntrainableError{Err: err}
	}
	_, stored := measure(e.Append, heldOut)
	return TrainResult{Bytes: bytes, Samples: len(trainingSet), StoredBytes: stored}, nil
}

// measure returns the total size of the values before and after encoding.
func measure(encode func(dst, value []byte) []byte, values [][]byte) (raw, stored int) {
	var b []byte
	for _, v := range values {
		b = encode(b[:0], v)
		raw += len(v)
		stored += len(b)
	}
	return raw, stored
}
