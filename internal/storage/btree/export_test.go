package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// The page search algorithms that BenchmarkLookups compares. ByWholeKeys is a plain binary search.
// The other two compare heads, which are eight bytes of each key; see node.search. ByProbes
// compares several heads per round, and ByBranchless is a binary search over heads without branch
// instructions.
var (
	ByWholeKeys  = func(n node, from int, key []byte) (int, bool, bool) { return n.bisect(from, n.slotCount(), key) }
	ByProbes     = node.search
	ByBranchless = node.searchBranchless
)

// Has reports whether key exists, using the given search algorithms for branches and leaves. The
// tree must be valid.
func (v View) Has(key []byte, inBranch, inLeaf func(node, int, []byte) (int, bool, bool)) bool {
	no := v.state.Root
	for range v.state.Depth - 1 {
		n, _ := load(v.pages, no, page.Branch)
		i, found, _ := inBranch(n, 1, key)
		no, _ = n.child(i - boolToInt(!found))
	}
	n, _ := load(v.pages, no, page.Leaf)
	_, found, _ := inLeaf(n, 0, key)
	return found
}

// searchBranchless runs a single branchlessSearch.
func (n node) searchBranchless(from int, key []byte) (i int, found, ok bool) {
	var search branchlessSearch
	if !search.begin(n, from, key) {
		return 0, false, false
	}
	for search.remaining > 1 {
		search.step(headAfter(search.data, search.middle(), search.skip))
	}
	return search.finish(key)
}
