package compression

import "math"

// A monitor tracks how well the dictionary of one name compresses, and holds the samples for the
// next one.
type watch struct {
	current  uint32  // the dictionary being monitored, or 0 for none
	promised float64 // the ratio that current should maintain: measured at training, or the best since
	values   uint64  // number of values compressed with current
	raw      float64 // raw and stored are moving averages of the value size, over averageValues values
	stored   float64

	collecting bool
	samples    samples
	fed        uint64 // Service.committedValues when samples last arrived

	training bool   // a dictionary is being trained on the samples
	wait     uint64 // number of values to wait before sampling again
	failures int    // trainings without gain since the last successful one
}

// setDictionary starts monitoring the dictionary current, unless it is already being monitored.
func (w *watch) use(current uint32, promised float64) {
	if w.current == current {
		return
	}
	w.samples.wipe()
	*w = watch{current: current, promised: promised, training: w.training}
}

// observe adds one session's values to the averages.
func (w *watch) see(l *lane) {
	if l.values == 0 {
		return
	}
	keep := math.Pow(1-1.0/averageValues, float64(l.values))
	if w.values == 0 {
		keep = 0
	}
	w.raw = w.raw*keep + float64(l.raw)/float64(l.values)*(1-keep)
	w.stored = w.stored*keep + float64(l.stored)/float64(l.values)*(1-keep)
	w.values += uint64(l.values)
	w.wait -= min(w.wait, uint64(l.values))
	if w.values >= watchValuesMin {
		// training may underestimate the ratio, because samples can be parts of values
		w.promised = max(w.promised, w.ratio())
	}
}

// ratio returns the average compression ratio.
func (w *watch) ratio() float64 {
	if w.stored == 0 {
		return 1
	}
	return w.raw / w.stored
}

// wantsSamples reports whether there is no dictionary yet, or the current one no longer fits the
// data.
func (w *watch) wantsSamples(retrainBelow float64) bool {
	if w.training || w.wait > 0 {
		return false
	}
	return w.current == 0 || w.values >= watchValuesMin && w.ratio() < w.promised*retrainBelow
}

// due reports whether there are enough samples to train on.
func (w *watch) due(trainAfter int) bool {
	return w.collecting && w.samples.seen >= uint64(trainAfter)
}

// recordNoGain backs off after a training that brought no gain. The current ratio is evidently the
// best available, so it becomes the expected one.
func (w *watch) inVain(trainAfter int) {
	w.wait = uint64(trainAfter) * waitFactor << w.failures
	w.failures = min(w.failures+1, failuresMax)
	if w.values > 0 {
		w.promised = w.ratio()
	}
}

// postpone backs off after a training that could not be completed, which implies nothing about the
// data.
func (w *watch) postpone(trainAfter int) { w.wait = uint64(trainAfter) * waitFactor }

func (w *watch) stopCollecting() {
	w.samples.wipe()
	w.collecting, w.samples = false, samples{}
}
