package compression

import (
	"math"

	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A monitor tracks how well the dictionary of one name compresses, and holds the samples for
// training the next dictionary.
type monitor struct {
	dictionaryID  uint32  // the dictionary being monitored, normally the name's current one; 0 for none
	expectedRatio float64 // the ratio that the dictionary should maintain: measured at training, or the best since
	values        uint64  // number of values compressed with the dictionary
	// avgRawBytes and avgStoredBytes are moving averages of the value size before and after
	// compression, over averageWindowValues values.
	avgRawBytes    float64
	avgStoredBytes float64

	// isCompact means that Options.Sample supplies the samples, so that none are held in the meantime.
	isCompact bool

	// whether sessions gather samples for this name
	collecting    bool
	samples       reservoir
	lastSampledAt uint64 // Service.committedValues when samples last arrived

	training         bool   // a dictionary is being trained on the samples
	backoffValues    uint64 // number of values that must still be written before sampling may start again
	backoffDoublings int    // trainings without gain since the dictionary last changed, up to backoffDoublingsMax
}

// setDictionary starts monitoring dictionary id, and discards the averages, samples and backoff of
// the previous dictionary. It does nothing if id is already being monitored.
func (m *monitor) setDictionary(id uint32, expectedRatio float64) {
	if m.dictionaryID == id {
		return
	}
	m.samples.wipe()
	*m = monitor{dictionaryID: id, expectedRatio: expectedRatio, training: m.training, isCompact: m.isCompact}
}

// observe adds one session's values to the exponential moving averages, as if each of them had the
// session's mean size, and counts them toward the backoff.
func (m *monitor) observe(state *nameState) {
	if state.values == 0 {
		return
	}
	oldWeight := math.Pow(1-1.0/averageWindowValues, float64(state.values))
	if m.values == 0 {
		oldWeight = 0
	}
	m.avgRawBytes = m.avgRawBytes*oldWeight + float64(state.rawBytes)/float64(state.values)*(1-oldWeight)
	m.avgStoredBytes = m.avgStoredBytes*oldWeight + float64(state.storedBytes)/float64(state.values)*(1-oldWeight)
	m.values += uint64(state.values)
	m.backoffValues -= min(m.backoffValues, uint64(state.values))
	if m.values >= monitorValuesMin {
		// Training may underestimate the ratio, because it samples only a part of each long value.
		// Expect the best ratio seen so far instead.
		m.expectedRatio = max(m.expectedRatio, m.ratio())
	}
}

// ratio returns the average compression ratio.
func (m *monitor) ratio() float64 {
	if m.avgStoredBytes == 0 {
		return 1
	}
	return m.avgRawBytes / m.avgStoredBytes
}

// wantsSamples reports whether the name needs a new dictionary: it has none, or the ratio has
// fallen below the fraction retrainBelow of the expected one. It reports false during a training or
// a backoff.
func (m *monitor) wantsSamples(retrainBelow float64) bool {
	if m.training || m.backoffValues > 0 {
		return false
	}
	return m.dictionaryID == 0 || m.values >= monitorValuesMin && m.ratio() < m.expectedRatio*retrainBelow
}

// isTrainingDue reports whether there are enough samples to train on.
func (m *monitor) isTrainingDue(opts *Options) bool {
	if m.isCompact {
		// The first attempt comes early, because the values may have been stored before a restart.
		return opts.Sample != nil && m.values >= zdict.SamplesMin && m.wantsSamples(opts.RetrainThreshold)
	}
	return m.collecting && m.samples.seen >= uint64(opts.TrainAfterValues)
}

// recordNoGain backs off after a training that brought no gain. The ratio that is being achieved is
// evidently the best available, so it becomes the expected one.
func (m *monitor) recordNoGain(trainAfter int) {
	m.backoffValues = uint64(trainAfter) * backoffFactor << m.backoffDoublings
	m.backoffDoublings = min(m.backoffDoublings+1, backoffDoublingsMax)
	if m.values > 0 {
		m.expectedRatio = m.ratio()
	}
}

// postpone backs off after a training that could not be completed, which implies nothing about the
// data.
func (m *monitor) postpone(trainAfter int) { m.backoffValues = uint64(trainAfter) * backoffFactor }

func (m *monitor) stopCollecting() {
	m.samples.wipe()
	m.collecting, m.samples = false, reservoir{}
}
