package httpcache_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/client/internal/httpcache"
)

// The cache respects its size limit, returns only the latest entry for a key, and evicts the least
// recently used entry first. The model repeats two constants of the cache: an entry costs 256 bytes
// besides its data, and may use at most an eighth of the cache. rapid runs the action with the
// empty name after every other action.
func TestCache_MatchesModel(t *testing.T) {
	const bytesMax, overhead = 8 << 10, 256
	rapid.Check(t, func(t *rapid.T) {
		cache := httpcache.New(bytesMax)
		var lruOrder []string // most recently used last
		model := map[string]httpcache.Entry{}
		drop := func(key string) {
			delete(model, key)
			for i, k := range lruOrder {
				if k == key {
					lruOrder = append(lruOrder[:i:i], lruOrder[i+1:]...)
					return
				}
			}
		}
		size := func(key string) int { return len(key) + len(model[key].ETag) + len(model[key].Body) + overhead }
		total := func() (n int) {
			for k := range model {
				n += size(k)
			}
			return n
		}
		key := rapid.Custom(func(t *rapid.T) string { return fmt.Sprint("key", rapid.IntRange(0, 20).Draw(t, "n")) })
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				k := key.Draw(t, "key")
				drop(k)
				e := httpcache.Entry{ETag: fmt.Sprint(rapid.Int().Draw(t, "etag")), Body: make([]byte, rapid.IntRange(0, 900).Draw(t, "size"))}
				cache.Put(k, e)
				model[k] = e
				lruOrder = append(lruOrder, k)
				if size(k) > bytesMax/8 {
					drop(k)
				}
				for total() > bytesMax {
					drop(lruOrder[0])
				}
			},
			"get": func(t *rapid.T) {
				k := key.Draw(t, "key")
				got, ok := cache.Get(k)
				want, wantOK := model[k]
				if ok != wantOK || got.ETag != want.ETag || len(got.Body) != len(want.Body) {
					t.Fatalf("Get(%s) = %q, %v, want %q, %v", k, got.ETag, ok, want.ETag, wantOK)
				}
				if wantOK {
					drop(k)
					model[k] = want
					lruOrder = append(lruOrder, k)
				}
			},
			"": func(t *rapid.T) {
				if got := cache.Stats(); got.Bytes != int64(total()) || got.Entries != len(model) || got.Bytes > bytesMax {
					t.Fatalf("Stats() = %+v, want %d entries of %d bytes", got, len(model), total())
				}
			},
		})
	})
}

func TestCache_StoresNothingWhenDisabled(t *testing.T) {
	for _, cache := range []*httpcache.Cache{httpcache.New(0), httpcache.New(-1), {}} {
		cache.Put("a", httpcache.Entry{ETag: "1"})
		if _, ok := cache.Get("a"); ok {
			t.Error("a disabled cache stored an entry")
		}
	}
}
