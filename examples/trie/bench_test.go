package trie_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/examples/trie"
)

// BenchmarkMatchPrefix checks whether an ID starts with any of n prefixes, with the trie and with
// the two algorithms that the server uses. Half of the IDs match.
func BenchmarkMatchPrefix(b *testing.B) {
	for _, n := range []int{1, 16, 256, 4096} {
		var prefixes, ids []string
		for i := range n {
			prefixes = append(prefixes, fmt.Sprintf("tenants/%d/", 2*i))
		}
		for i := range 2 * n {
			ids = append(ids, fmt.Sprintf("tenants/%d/orders/1-a", i*7919%(2*n)))
		}
		run := func(name string, match func(id string) bool) {
			b.Run(fmt.Sprintf("%d/%s", n, name), func(b *testing.B) {
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					if id := ids[i%len(ids)]; match(id) != (i%2 == 0) {
						b.Fatalf("wrong result for %s", id)
					}
				}
			})
		}
		run("trie", trieMatcher(b, prefixes))
		run("map", mapMatcher(prefixes))
		run("sorted", sortedMatcher(prefixes))
	}
}

// trieMatcher descends once. No prefix starts with another, so a match ends at a leaf.
func trieMatcher(b *testing.B, prefixes []string) func(string) bool {
	b.Helper()
	tr := trie.New()
	for _, prefix := range prefixes {
		put(b, tr, []byte(prefix), 0)
	}
	tr.Defragment()
	return func(id string) bool { return tr.ClosestIsPrefix([]byte(id)) }
}

// mapMatcher looks up an ID once for each distinct length, as change notifications do.
func mapMatcher(prefixes []string) func(string) bool {
	set := map[string]bool{}
	var lengths []int
	for _, prefix := range prefixes {
		set[prefix] = true
		if !slices.Contains(lengths, len(prefix)) {
			lengths = append(lengths, len(prefix))
		}
	}
	return func(id string) bool {
		return slices.ContainsFunc(lengths, func(n int) bool { return n <= len(id) && set[id[:n]] })
	}
}

// sortedMatcher uses binary search, as filtered replication does.
func sortedMatcher(prefixes []string) func(string) bool {
	sorted := slices.Sorted(slices.Values(prefixes))
	return func(id string) bool {
		i, found := slices.BinarySearch(sorted, id)
		return found || i > 0 && strings.HasPrefix(id, sorted[i-1])
	}
}
