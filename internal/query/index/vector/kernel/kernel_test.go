package kernel

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// operands returns random floats, random encoded floats at an odd address, and two random byte
// slices of the same length as those.
func operands(seed uint64, n int) (x []float32, y, table, codes []byte) {
	r := rand.New(rand.NewPCG(seed, 1))
	y = []byte{0}
	for range n {
		x = append(x, float32(r.NormFloat64()))
		y = binary.LittleEndian.AppendUint32(y, math.Float32bits(float32(r.NormFloat64())))
		table = binary.LittleEndian.AppendUint32(table, r.Uint32())
		codes = binary.LittleEndian.AppendUint32(codes, r.Uint32())
	}
	return x, y[1:], table, codes
}

func FuzzKernels_MatchPlainGo(f *testing.F) {
	for _, n := range []uint16{0, 1, 8, 31, 32, 33, 64, 100, 768, 784, 1024, 1032, 3000, 8192} {
		f.Add(uint64(n), n)
	}
	f.Fuzz(func(t *testing.T, seed uint64, n uint16) {
		x, y, table, codes := operands(seed, int(n%8193))
		Prefetch(y)
		tolerance := 1e-6 * float64(len(x)+1)
		if got, want := Dot(x, y), dotGeneric(x, y); !(math.Abs(float64(got-want)) < tolerance) {
			t.Errorf("Dot = %v, want %v", got, want)
		}
		if got, want := DotInt8(x, codes), dotInt8Generic(x, codes); !(math.Abs(float64(got-want)) < 128*tolerance) {
			t.Errorf("DotInt8 = %v, want %v", got, want)
		}
		table = table[:len(table)&^(stride-1)]
		for _, table := range [][]byte{table, bytes.Repeat([]byte{math.MaxUint8}, len(table))} {
			var got, want [BlockCodes]int32
			Scan(&got, table, codes)
			if scanGeneric(&want, table, codes); got != want {
				t.Errorf("Scan = %v, want %v", got, want)
			}
		}
	})
}

func FuzzTransforms_MatchPlainGo(f *testing.F) {
	for _, n := range []uint8{0, 1, 2, 3, 23, 25, 255} {
		f.Add(uint64(n), n)
	}
	f.Fuzz(func(t *testing.T, seed uint64, strides uint8) {
		n := (int(strides) + 1) * stride
		x, _, _, center := operands(seed, n)
		y, _, _, _ := operands(seed+1, n)
		check := func(name string, got, want any) {
			if diff := cmp.Diff(got, want, cmpopts.EquateApprox(1e-4, 1e-4)); diff != "" {
				t.Errorf("%s (-got +want):\n%s", name, diff)
			}
		}
		gotBits, wantBits := make([]byte, n/8), make([]byte, n/8)
		check("Residual", Residual(gotBits, x, center, 0.01), residualGeneric(wantBits, x, center, 0.01))
		check("bits of Residual", gotBits, wantBits)

		_, entries, _, _ := operands(seed, BlockCodes*EntryBytes/4)
		var sums [BlockCodes]int32
		for i := range sums {
			sums[i] = int32(center[i])
		}
		var gotOut, wantOut [BlockCodes]float32
		c := &Coefficients{Base: 10 * y[0], Slope: y[1] / 100, Intercept: y[2]}
		check("maximum of Estimate", Estimate(&gotOut, &sums, entries, c), estimateGeneric(&wantOut, &sums, entries, c))
		check("Estimate", gotOut, wantOut)

		want := slices.Clone(x)
		AddTo(x, y)
		addToGeneric(want, y)
		check("AddTo", x, want)

		n = 1 << (bits.Len(uint(n)) - 1)
		Hadamard(x[:n], y, 0.03)
		hadamardGeneric(want[:n], y, 0.03)
		check("Hadamard", x, want)
	})
}

func BenchmarkKernels(b *testing.B) {
	x, y, table, codes := operands(1, 768)
	var sums [BlockCodes]int32
	var sum float32
	f := func(name string, kernel func()) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				kernel()
			}
		})
	}
	f("Dot", func() { sum += Dot(x, y) })
	f("Dot/Go", func() { sum += dotGeneric(x, y) })
	f("DotInt8", func() { sum += DotInt8(x, y) })
	f("DotInt8/Go", func() { sum += dotInt8Generic(x, y) })
	f("Residual", func() { Residual(y, x, codes, 0.01) })
	f("Residual/Go", func() { residualGeneric(y, x, codes, 0.01) })
	zeros := make([]float32, 512)
	f("Hadamard", func() { Hadamard(zeros, x, 1) })
	f("Hadamard/Go", func() { hadamardGeneric(zeros, x, 1) })
	f("Scan", func() { Scan(&sums, table, codes) })
	f("Scan/Go", func() { scanGeneric(&sums, table, codes) })
}
