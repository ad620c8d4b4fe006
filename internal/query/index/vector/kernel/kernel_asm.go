//go:build (amd64 || arm64) && !purego

package kernel

import (
	"runtime"

	"golang.org/x/sys/cpu"
)

func isAccelerated() bool { return runtime.GOARCH == "arm64" || cpu.X86.HasAVX2 && cpu.X86.HasFMA }

// In these functions, n must be positive and, except for prefetch, a multiple of stride.

//go:noescape
func dot(x *float32, y *byte, n int) float32

//go:noescape
func dotInt8(x *float32, y *byte, n int) float32

//go:noescape
func scan(sums *[BlockCodes]int32, table, codes *byte, n int)

//go:noescape
func estimate(out *[BlockCodes]float32, sums *[BlockCodes]int32, entries *byte, c *Coefficients) float32

//go:noescape
func prefetch(data *byte, n int)

//go:noescape
func addTo(sum, x *float32, n int)

// hadamard32 is like Hadamard, but transforms each run of 32 elements separately.
//
//go:noescape
func hadamard32(x, signs *float32, n int, scale float32)

// butterfly replaces a and b with their sum and their difference.
//
//go:noescape
func butterfly(a, b *float32, n int)

//go:noescape
func residual(sums *ResidualSums, negatives *byte, x *float32, center *byte, n int, scale float32)
