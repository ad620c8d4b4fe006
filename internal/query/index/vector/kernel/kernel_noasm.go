//go:build (!amd64 && !arm64) || purego

package kernel

func isAccelerated() bool { return false }

const noAssembly = "BUG: this build has no assembly kernels"

func dot(*float32, *byte, int) float32           { panic(noAssembly) }
func dotInt8(*float32, *byte, int) float32       { panic(noAssembly) }
func scan(*[BlockCodes]int32, *byte, *byte, int) { panic(noAssembly) }
func prefetch(*byte, int)                        { panic(noAssembly) }

func addTo(*float32, *float32, int)                                { panic(noAssembly) }
func hadamard32(*float32, *float32, int, float32)                  { panic(noAssembly) }
func butterfly(*float32, *float32, int)                            { panic(noAssembly) }
func residual(*ResidualSums, *byte, *float32, *byte, int, float32) { panic(noAssembly) }

func estimate(*[BlockCodes]float32, *[BlockCodes]int32, *byte, *Coefficients) float32 {
	panic(noAssembly)
}
