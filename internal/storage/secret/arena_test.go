package secret_test

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"pgregory.net/rapid"
)

const frameBytes = secret.FrameBytes

func newArena(t *testing.T) *secret.Arena {
	t.Helper()
	a := secret.NewArena(secret.Options{})
	t.Cleanup(a.Close)
	return a
}

func mustAlloc(t *testing.T, a *secret.Arena, n int) []byte {
	t.Helper()
	b, err := a.Alloc(n)
	if err != nil {
		t.Fatal(err)
	}
	if len(b) != n || cap(b) != n {
		t.Fatalf("allocated %d bytes with capacity %d, want %d", len(b), cap(b), n)
	}
	return b
}

func TestArena_WipesFreedMemory(t *testing.T) {
	a := newArena(t)
	kept := mustAlloc(t, a, frameBytes) // keeps the chunk mapped, so that the freed memory can be inspected
	b := mustAlloc(t, a, 3*frameBytes)
	for i := range b {
		b[i] = 'x'
	}
	a.Free(b)
	if bytes.IndexByte(b, 'x') >= 0 {
		t.Error("the bytes were not wiped by Free")
	}
	a.Free(kept)
}

func TestArena_ReportsStats(t *testing.T) {
	a := newArena(t)
	wantStats := func(bytes, used int64) {
		t.Helper()
		got := a.Stats()
		// LockFailures and LockedBytes are not checked, because locking may or may not be permitted
		// on this machine.
		got.LockFailures = 0
		if got.LockedBytes != 0 {
			got.LockedBytes = got.Bytes
		}
		locked := got.LockedBytes
		if diff := cmp.Diff(secret.Stats{Bytes: bytes, UsedBytes: used, LockedBytes: locked}, got); diff != "" {
			t.Errorf("Stats (-want +got):\n%s", diff)
		}
	}
	wantStats(0, 0)
	one, three := mustAlloc(t, a, frameBytes), mustAlloc(t, a, 3*frameBytes)
	wantStats(secret.ChunkBytes, 4*frameBytes)
	// gets its own chunk, which is released as soon as it is freed
	long := mustAlloc(t, a, secret.ChunkBytes+frameBytes)
	wantStats(2*secret.ChunkBytes+frameBytes, secret.ChunkBytes+5*frameBytes)
	a.Free(long)
	wantStats(secret.ChunkBytes, 4*frameBytes)
	a.Free(one)
	a.Free(three)
	wantStats(secret.ChunkBytes, 0)
}

func TestArena_ReusesMemoryBeforeGrowing(t *testing.T) {
	a := newArena(t)
	var allocated [][]byte
	for range secret.ChunkBytes / frameBytes {
		allocated = append(allocated, mustAlloc(t, a, frameBytes))
	}
	for _, i := range []int{3, 4, 5, 9} {
		a.Free(allocated[i])
	}
	run := mustAlloc(t, a, 3*frameBytes)
	single := mustAlloc(t, a, frameBytes)
	if got := a.Stats().Bytes; got != secret.ChunkBytes {
		t.Errorf("Stats().Bytes = %d after reusing freed frames, want %d", got, secret.ChunkBytes)
	}
	another := mustAlloc(t, a, frameBytes)
	if got := a.Stats().Bytes; got != 2*secret.ChunkBytes {
		t.Errorf("Stats().Bytes = %d after outgrowing one chunk, want two chunks", got)
	}
	for i, b := range allocated {
		if i < 3 || i > 5 && i != 9 {
			a.Free(b)
		}
	}
	for _, b := range [][]byte{run, single, another} {
		a.Free(b)
	}
}

func TestShrink_ReleasesIdleChunks(t *testing.T) {
	a := newArena(t)
	wantChunks := func(chunks int64) {
		t.Helper()
		if got := a.Stats().Bytes; got != chunks*secret.ChunkBytes {
			t.Errorf("%d bytes, want %d chunks", got, chunks)
		}
	}
	first, second := mustAlloc(t, a, secret.ChunkBytes), mustAlloc(t, a, frameBytes)
	a.Free(first)
	a.Shrink()
	wantChunks(2) // empty, but not yet known to be idle
	a.Free(mustAlloc(t, a, secret.ChunkBytes))
	a.Shrink()
	wantChunks(2) // used since the last Shrink
	a.Shrink()
	wantChunks(1)
	a.Shrink()
	wantChunks(1) // the remaining chunk is still in use
	a.Free(second)
	a.Shrink()
	a.Shrink()
	wantChunks(0)
}

func TestArena_PanicsOnMisuse(t *testing.T) {
	a := newArena(t)
	one, three := mustAlloc(t, a, frameBytes), mustAlloc(t, a, 3*frameBytes)
	wantPanic(t, "a part of a run", func() { a.Free(three[frameBytes:]) })
	wantPanic(t, "less than was allocated", func() { a.Free(three[:frameBytes]) })
	wantPanic(t, "not the start of a frame", func() { a.Free(three[1:]) })
	wantPanic(t, "foreign memory", func() { a.Free(make([]byte, frameBytes)) })
	wantPanic(t, "size is not a multiple of a frame", func() { _, _ = a.Alloc(frameBytes + 1) })
	wantPanic(t, "zero size", func() { _, _ = a.Alloc(0) })
	wantPanic(t, "Close while in use", a.Close)
	a.Free(one)
	wantPanic(t, "double free of a frame", func() { a.Free(one) })
	a.Free(three)
	wantPanic(t, "double free of a run", func() { a.Free(three) })
}

// A slice used after Free must not read as zeros, which would look like a new page.
func TestArena_PoisonsFreedMemoryIfInvariantsAreEnabled(t *testing.T) {
	if !invariant.Enabled {
		t.Skip("built without invariants")
	}
	a := newArena(t)
	kept, b := mustAlloc(t, a, frameBytes), mustAlloc(t, a, frameBytes)
	a.Free(b)
	if b[0] != 0xDB || b[frameBytes-1] != 0xDB {
		t.Errorf("first byte of freed memory = %x, want the poison value db at both ends", b[0])
	}
	a.Free(kept)
}

// TestArena_AllocationsDoNotOverlap allocates, frees and shrinks at random. It writes a mark into
// each allocation, and checks that the mark is intact when the allocation is freed.
func TestArena_AllocationsDoNotOverlap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := secret.NewArena(secret.Options{})
		defer a.Close()
		type allocation struct {
			bytes []byte
			mark  byte
		}
		var allocated []allocation
		var used int64
		free := func(i int) {
			b := allocated[i].bytes
			for off := 0; off < len(b); off += frameBytes {
				if b[off] != allocated[i].mark || b[off+frameBytes-1] != allocated[i].mark {
					t.Fatalf("allocation %d of %d bytes was overwritten at %d", allocated[i].mark, len(b), off)
				}
			}
			used -= int64(len(b))
			a.Free(b)
			allocated = append(allocated[:i], allocated[i+1:]...)
		}
		defer func() {
			for len(allocated) > 0 {
				free(0)
			}
		}()
		mark := byte(0)
		t.Repeat(map[string]func(*rapid.T){
			"alloc": func(t *rapid.T) {
				frames := rapid.OneOf(rapid.IntRange(1, 4), rapid.IntRange(1, 140)).Draw(t, "frames")
				b, err := a.Alloc(frames * frameBytes)
				if err != nil {
					t.Fatal(err)
				}
				mark++
				for off := 0; off < len(b); off += frameBytes {
					b[off], b[off+frameBytes-1] = mark, mark
				}
				allocated, used = append(allocated, allocation{b, mark}), used+int64(len(b))
			},
			"free": func(t *rapid.T) {
				if len(allocated) == 0 {
					t.Skip("nothing is allocated")
				}
				free(rapid.IntRange(0, len(allocated)-1).Draw(t, "allocation"))
			},
			"shrink": func(*rapid.T) { a.Shrink() },
			"": func(t *rapid.T) {
				if got := a.Stats(); got.UsedBytes != used || got.Bytes < used {
					t.Fatalf("Stats = %+v, want %d bytes used", got, used)
				}
			},
		})
	})
}

func TestArena_IsSafeForConcurrentUse(t *testing.T) {
	a := newArena(t)
	var wg sync.WaitGroup
	for id := range byte(8) {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(id)))
			for range 500 {
				b, err := a.Alloc((1 + random.IntN(40)) * frameBytes)
				if err != nil {
					t.Error(err)
					return
				}
				b[0], b[len(b)-1] = id, id
				if random.IntN(50) == 0 {
					a.Shrink()
				}
				if b[0] != id || b[len(b)-1] != id {
					t.Errorf("goroutine %d: allocation was overwritten", id)
				}
				a.Free(b)
			}
		})
	}
	wg.Wait()
	if got := a.Stats().UsedBytes; got != 0 {
		t.Errorf("%d bytes are still allocated", got)
	}
}

// BenchmarkAllocFree measures allocating and freeing one frame.
func BenchmarkAllocFree(b *testing.B) {
	a := secret.NewArena(secret.Options{})
	b.ReportAllocs()
	for b.Loop() {
		p, err := a.Alloc(frameBytes)
		if err != nil {
			b.Fatal(err)
		}
		a.Free(p)
	}
}

func BenchmarkOpenClose(b *testing.B) {
	s, err := secret.Seal(newKey(), fixedPad(), secret.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		s.Open()
		s.Close()
	}
}
