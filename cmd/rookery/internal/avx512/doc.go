// Package avx512 keeps libraries from using AVX-512 on processors that lower their clock for it.
// The command imports it for that effect.
//
// Intel's Skylake, Cascade Lake and Cooper Lake servers slow a whole core down for a while after a
// 512-bit instruction. A busy node verifies a page checksum often enough to keep its cores slow, which
// costs far more than the wider instructions save.
//
// Package xxh3 reads the processor's features during its initialization. Go initializes the
// packages whose imports are ready in the order of their paths, so this package comes first as long as
// it imports nothing but cpuid.
package avx512
