package memory

import (
	"runtime"
	"slices"
)

// copyStepBytes is the most that the functions of this file copy or clear without letting the
// runtime preempt the goroutine.
//
// A garbage collection cannot end before it has stopped each goroutine once, and other goroutines
// that allocate may have to wait for its end. The built-in copy and append cannot be stopped, and can
// take a second for a large document if the kernel has to find the pages first.
const copyStepBytes = 1 << 20

// Copy is like the built-in copy, but does not delay a garbage collection. The slices must not overlap.
func Copy(dst, src []byte) int {
	if len(src) <= copyStepBytes {
		return copy(dst, src)
	}
	return copyInSteps(dst, src)
}

// Append is like the built-in append, but does not delay a garbage collection. src must not overlap
// the spare capacity of dst.
func Append(dst, src []byte) []byte {
	if len(src) <= copyStepBytes {
		return append(dst, src...)
	}
	return appendInSteps(dst, src)
}

// Grow is like slices.Grow, but does not delay a garbage collection.
func Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	return reallocate(b, n)
}

// Prefault maps the pages of a large b in steps. Assembly code that then reads b, such as a hash, does
// not delay a garbage collection while the kernel reads them from the disk.
func Prefault(b []byte) {
	if len(b) > copyStepBytes {
		prefaultInSteps(b)
	}
}

func prefaultInSteps(b []byte) {
	for step := range slices.Chunk(b, copyStepBytes) {
		runtime.KeepAlive(readEachPage(step))
	}
}

// readEachPage is not inlined, for the same reason as copyStep.
//
//go:noinline
func readEachPage(b []byte) (sum byte) {
	const pageBytesMin = 4 << 10
	for i := 0; i < len(b); i += pageBytesMin {
		sum += b[i]
	}
	return sum
}

func reallocate(b []byte, n int) []byte {
	if len(b)+n <= copyStepBytes {
		return slices.Grow(b, n)
	}
	// The extra bytes save a second copy if the caller appends a short suffix.
	const extraBytes = 4 << 10
	grown := make([]byte, len(b), max(len(b)+n+extraBytes, cap(b)+cap(b)/4)) // make clears in steps.
	copyInSteps(grown, b)
	return grown
}

func appendInSteps(dst, src []byte) []byte {
	end := len(dst) + len(src)
	dst = Grow(dst, len(src))
	copyInSteps(dst[len(dst):end], src)
	return dst[:end]
}

func copyInSteps(dst, src []byte) (n int) {
	for n < min(len(dst), len(src)) {
		n += copyStep(dst[n:], src[n:])
	}
	return n
}

// copyStep is not inlined, because the runtime preempts a goroutine at the start of a function.
//
//go:noinline
func copyStep(dst, src []byte) int { return copy(dst, src[:min(len(src), copyStepBytes)]) }
