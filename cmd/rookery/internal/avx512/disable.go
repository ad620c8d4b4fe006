package avx512

import "github.com/klauspost/cpuid/v2"

// The three generations have the same family and model.
const (
	skylakeServerFamily = 6
	skylakeServerModel  = 85
)

func init() { //nolint:gochecknoinits // It must run before other packages are initialized.
	if cpu := &cpuid.CPU; cpu.VendorID == cpuid.Intel && cpu.Family == skylakeServerFamily && cpu.Model == skylakeServerModel {
		cpu.Disable(cpuid.AVX512F)
	}
}
