//go:build (!amd64 && !arm64) || purego

package kernel

func isAccelerated() bool { return false }

const noAssembly = "BUG: this build has no assembly kernels"

func dot(*float32, *byte, int) float32           { panic(noAssembly) }
func dotInt8(*float32, *byte, int) float32       { panic(noAssembly) }
func scan(*[BlockCodes]int32, *byte, *byte, int) { panic(noAssembly) }
func prefetch(*byte, int)                        { panic(noAssembly) }
