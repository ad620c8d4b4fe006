// Package kernel has the inner loops of vector search, in assembly for AVX2 and NEON.
//
// The versions in plain Go serve all other processors and builds with the tag purego, and are the
// oracle of the fuzz test. Floating-point results may differ between the versions by rounding.
// Stored operands are byte slices, so they can point into pages at any alignment.
package kernel
