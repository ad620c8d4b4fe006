package trie_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/examples/trie"
)

func put(tb testing.TB, tr *trie.Trie, key []byte, value uint64) {
	tb.Helper()
	if err := tr.Put(key, value); err != nil {
		tb.Fatal(err)
	}
}

// orders returns a trie that maps n document IDs to their indexes in keys.
func orders(tb testing.TB, n int) (tr *trie.Trie, keys [][]byte) {
	tb.Helper()
	tr = trie.New()
	for i := range n {
		keys = append(keys, fmt.Appendf(nil, "orders/%d-A", i))
		put(tb, tr, keys[i], uint64(i))
	}
	return tr, keys
}

func TestPut_ContinuesFromEveryStatusInOneDescent(t *testing.T) {
	f := func(key string, status trie.Status, keyBytes, edgeBytes int) {
		t.Helper()
		m := newModel(t)
		m.put("team", 1)
		m.put("test", 2)
		got := m.trie.Find([]byte(key))
		if got.Status != status || got.KeyBytes != keyBytes || got.EdgeBytes != edgeBytes {
			t.Errorf("Find(%q) = %+v, want %d, %d, %d", key, got, status, keyBytes, edgeBytes)
		}
		descents := 0
		m.trie.OnDescent(func() { descents++ })
		m.put(key, 3)
		if descents != 1 {
			t.Errorf("Put(%q) descended %d times, want 1", key, descents)
		}
		m.check()
	}
	f("team", trie.Found, 4, 2)
	f("te", trie.NoValue, 2, 2)
	f("", trie.NoValue, 0, 0)
	f("ten", trie.NoChild, 2, 2)
	f("teams", trie.NoChild, 4, 2)
	f("tea", trie.EndsInEdge, 3, 1)
	f("tear", trie.DivergesInEdge, 3, 1)
}

func TestPut_EnforcesLimits(t *testing.T) {
	m := newModel(t)
	longest := string(make([]byte, trie.KeyBytesMax))
	m.put(longest, 1)
	if err := m.trie.Put([]byte(longest+"x"), 1); !errors.Is(err, trie.ErrKeyTooLong) {
		t.Errorf("got %v, want ErrKeyTooLong", err)
	}
	m.trie.SetLimitBytes(trie.KeyBytesMax)
	if err := m.trie.Put([]byte("new"), 1); !errors.Is(err, trie.ErrFull) {
		t.Errorf("got %v, want ErrFull", err)
	}
	m.put(longest, 2) // A full trie still accepts updates and deletes.
	m.check()
	m.delete(longest)
	m.put("new", 1)
}

func TestPut_AcceptsEveryByteAsLabel(t *testing.T) {
	m := newModel(t)
	for i := range 256 {
		m.put(string([]byte{'k', byte(i * 7)}), uint64(i))
	}
	m.check()
	for i := range 256 {
		m.delete(string([]byte{'k', byte(i)}))
	}
	m.check()
}

func TestTrie_DoesNotAllocateAtConstantSize(t *testing.T) {
	tr, keys := orders(t, 500)
	// One run defragments several times, so AllocsPerRun cannot round their allocations away.
	got := testing.AllocsPerRun(10, func() {
		for _, key := range keys {
			value, _ := tr.Get(key)
			tr.Delete(key)
			if err := tr.Put(key, value); err != nil {
				t.Fatal(err)
			}
		}
	})
	if got != 0 {
		t.Errorf("got %v allocations, want 0", got)
	}
}

func TestDefragment_ReleasesUnusedMemory(t *testing.T) {
	tr, _ := orders(t, 10_000)
	perKey := func() float64 { return float64(tr.Stats().AllocatedBytes) / float64(tr.Len()) }
	before := perKey()
	tr.Defragment()
	t.Logf("bytes per key: %.1f before, %.1f after", before, perKey())
	if got := perKey(); got > 22 {
		t.Errorf("got %.1f bytes per key, want at most 22", got)
	}
}

func TestSnapshot_IsUnaffectedByConcurrentWrites(t *testing.T) {
	tr, keys := orders(t, 500)
	snapshot := tr.Snapshot()
	read := func() {
		for i, key := range keys {
			if got, ok := snapshot.Get(key); !ok || got != uint64(i) {
				t.Errorf("Get(%q) = %d, %t, want %d", key, got, ok, i)
				return
			}
		}
	}
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(read)
	}
	for _, key := range keys {
		put(t, tr, key, 0)
		tr.Delete(key)
	}
	readers.Wait()
	read()
}
