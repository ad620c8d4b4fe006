//go:build !amd64 || purego

package section

// PrefetchAhead is like PrefetchRest for a caller that is about to work on row i of the first n.
func (b *Batch) PrefetchAhead(i, n int) {
	if i == 0 {
		b.PrefetchRest(n)
	}
}
