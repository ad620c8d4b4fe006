package trie_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/examples/trie"
)

// A model applies each operation to a trie and to a map, and fails the test if they differ.
type model struct {
	t    *testing.T
	trie *trie.Trie
	want map[string]uint64
}

func newModel(t *testing.T) *model {
	t.Helper()
	return &model{t: t, trie: trie.New(), want: map[string]uint64{}}
}

func (m *model) put(key string, value uint64) {
	put(m.t, m.trie, []byte(key), value)
	m.want[key] = value
}

func (m *model) delete(key string) {
	_, want := m.want[key]
	if got := m.trie.Delete([]byte(key)); got != want {
		m.t.Fatalf("Delete(%q) = %t, want %t", key, got, want)
	}
	delete(m.want, key)
}

func (m *model) get(key string) {
	want, wantOK := m.want[key]
	if got, ok := m.trie.Get([]byte(key)); got != want || ok != wantOK {
		m.t.Fatalf("Get(%q) = %d, %t, want %d, %t", key, got, ok, want, wantOK)
	}
}

// scan compares the first limit keys that start with prefix.
func (m *model) scan(prefix string, limit int) {
	var got []string
	for key, value := range m.trie.WithPrefix([]byte(prefix)) {
		if len(got) == limit {
			break
		}
		if want := m.want[string(key)]; value != want {
			m.t.Fatalf("value of %q = %d, want %d", key, value, want)
		}
		got = append(got, string(key))
	}
	want := slices.Collect(maps.Keys(m.want))
	want = slices.DeleteFunc(want, func(key string) bool { return !strings.HasPrefix(key, prefix) })
	slices.Sort(want)
	want = want[:min(limit, len(want))]
	if !slices.Equal(got, want) {
		m.t.Fatalf("WithPrefix(%q) = %q, want %q", prefix, got, want)
	}
}

// check compares all keys. A set of keys has only one shape, so the trie must also be as large as a
// new trie with the same keys; this reveals missed merges and miscounted garbage.
func (m *model) check() {
	m.scan("", len(m.want)+1)
	rebuilt := trie.New()
	for key, value := range m.want {
		put(m.t, rebuilt, []byte(key), value)
	}
	rebuilt.Defragment()
	got, want := m.trie.Stats(), rebuilt.Stats()
	if m.trie.Len() != len(m.want) || got.LiveBytes != want.LiveBytes || got.GarbageBytes > got.LiveBytes {
		m.t.Fatalf("got %d keys in %+v, want %d in %+v", m.trie.Len(), got, len(m.want), want)
	}
}

func (m *model) apply(operation byte, key string, value uint64) {
	switch {
	case operation == 0:
		m.trie.Defragment()
	case operation < 3:
		m.scan(key, 10)
	case operation%3 == 0:
		m.put(key, value)
	case operation%3 == 1:
		m.delete(key)
	default:
		m.get(key)
	}
}

func TestTrie_MatchesMapInLongRandomRun(t *testing.T) {
	steps := 1_000_000
	if testing.Short() {
		steps = 20_000
	}
	// Keys are made of a few overlapping parts, so that edges are often split and merged.
	parts := []string{"a", "ab", "abc", "users/", "\x00", "\xff"}
	random := rand.New(rand.NewPCG(1, 2))
	m := newModel(t)
	for step := range steps {
		key := ""
		for range random.IntN(5) {
			key += parts[random.IntN(len(parts))]
		}
		m.apply(byte(random.Uint32()), key, random.Uint64())
		if step%2000 == 0 {
			m.check()
		}
	}
	for key := range m.want {
		m.delete(key)
	}
	m.check()
}

// The input is a list of words. The first byte of a word is the operation, and the rest is the key.
func FuzzTrie(f *testing.F) {
	f.Add("0team 0test 0te 0 2tea \x01te 1te \x00 1team 1")
	f.Fuzz(func(t *testing.T, script string) {
		m := newModel(t)
		for i, word := range strings.Split(script, " ") {
			if word != "" && len(word) <= trie.KeyBytesMax {
				m.apply(word[0], word[1:], uint64(i))
			}
		}
		m.check()
	})
}
