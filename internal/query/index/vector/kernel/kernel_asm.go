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
func prefetch(data *byte, n int)
