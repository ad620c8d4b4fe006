package memory_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
)

func TestCopyAndAppend_MatchBuiltIns(t *testing.T) {
	t.Parallel()
	data := make([]byte, 2<<20+5)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	sizes := []int{0, 7, 1 << 20, 1<<20 + 1, len(data)}
	for _, dstBytes := range sizes {
		for _, srcBytes := range sizes {
			src := data[len(data)-srcBytes:]
			got, want := bytes.Clone(data[:dstBytes]), bytes.Clone(data[:dstBytes])
			if memory.Copy(got, src) != copy(want, src) || !bytes.Equal(got, want) {
				t.Errorf("Copy of %d bytes to %d differs from copy", srcBytes, dstBytes)
			}
			if !bytes.Equal(memory.Append(got, src), append(want, src...)) {
				t.Errorf("Append of %d bytes to %d differs from append", srcBytes, dstBytes)
			}
			if grown := memory.Grow(got, srcBytes); !bytes.Equal(grown, got) || cap(grown) < dstBytes+srcBytes {
				t.Errorf("Grow of %d bytes by %d gives the length %d and the capacity %d", dstBytes, srcBytes, len(grown), cap(grown))
			}
		}
	}
}
