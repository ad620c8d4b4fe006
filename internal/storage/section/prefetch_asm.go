//go:build amd64 && !purego

package section

// prefetchLines starts to load b into the CPU cache. Unlike a read, it does not wait for the memory.
//
//go:noescape
func prefetchLines(b []byte)

// PrefetchAhead is like PrefetchRest for a caller that is about to work on row i of the first n. The
// later rows arrive during that work.
func (b *Batch) PrefetchAhead(i, n int) {
	const distance = 2
	first := i + distance
	if i == 0 {
		first = 0
	}
	for k := first; k <= i+distance && k < n; k++ {
		prefetchLines(b.Rows[k][:min(len(b.Rows[k]), prefetchBytesMax)])
	}
}
