package storage

import (
	"runtime"

	"github.com/rookerydb/rookery/internal/storage/secret"
)

// weakFrames holds the pages that a transaction reads beyond its limit of pinned pages; see ADR 0174.
// They are on the Go heap, and only the slices that callers keep hold them there. A transaction can
// therefore visit any number of pages, and fails only if it really refers to too many.
type weakFrames struct {
	byPage       map[PageNo]secret.WeakBytes
	bytes        int64 // the total size of byPage, including garbage
	checkedBytes int64 // what remained after the last collection, plus the frame that caused it
}

func (w *weakFrames) add(no PageNo, data []byte) {
	if w.byPage == nil {
		w.byPage = map[PageNo]secret.WeakBytes{}
	}
	w.bytes += int64(len(data) - w.byPage[no].Len())
	w.byPage[no] = secret.MakeWeak(data)
}

// collect forgets the frames that are unreachable.
func (w *weakFrames) collect() {
	runtime.GC()
	for no, frame := range w.byPage {
		if frame.Bytes() == nil {
			w.bytes -= int64(frame.Len())
			delete(w.byPage, no)
		}
	}
}

func (w *weakFrames) reset() {
	for _, frame := range w.byPage {
		if data := frame.Bytes(); data != nil {
			secret.FreeOnHeap(data)
		}
	}
	*w = weakFrames{}
}

// checkWeakLimit returns a *PinLimitError unless there is room for a weak frame of n bytes. It
// overlooks an excess until the frames have grown enough to justify a collection.
func (f *frameCache) checkWeakLimit(n int64) error {
	w := &f.weak
	if w.bytes+n-w.checkedBytes <= max(f.source.pinnedBytesMax/2, w.checkedBytes/4) {
		return nil
	}
	if w.bytes > 0 {
		w.collect()
	}
	if f.exemption.exceeds(f.extraBytes()+n, f.source.extraBytesMax) {
		return &PinLimitError{LimitBytes: f.source.extraBytesMax}
	}
	w.checkedBytes = w.bytes + n
	return nil
}

// extraBytes returns the size of the frames that do not count against Options.TxPageBytesMax.
func (f *frameCache) extraBytes() int64 { return f.largeBytes + f.weak.bytes }
