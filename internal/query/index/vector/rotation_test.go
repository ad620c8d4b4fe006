package vector

import (
	"math"
	"testing"
)

// Stored codes are valid only for the rotation that produced them.
func TestRotate_MatchesStoredFormat(t *testing.T) {
	for width, want := range map[int]float64{64: 5.8301, 192: -36.0188, 768: 4.9572, 1536: -140.3670} {
		x := make([]float32, width)
		for i := range x {
			x[i] = float32(i%7 - 3)
		}
		rotate(x)
		got := 0.0
		for i, n := range x {
			got += float64(n) * math.Sin(float64(i))
		}
		if math.Abs(got-want) > 1e-3 {
			t.Errorf("width %d: checksum = %.4f, want %v", width, got, want)
		}
	}
}
