package page

// Prefetcher is an optional interface for page readers that can load pages into the CPU cache
// before they are needed.
type Prefetcher interface {
	// InMemory reports whether the reader accesses pages in place, as through a memory mapping,
	// instead of reading each into a buffer. Prefetching is useful only in that case.
	InMemory() bool
	// Prefetch loads, for each location, the start of the page and the byte at Off. It issues all
	// loads before it waits for any, so that their cache misses overlap. It skips pages that do not
	// exist. The result has no meaning; it only keeps the loads from being optimized away.
	Prefetch(at []Location) (seen uint64)
}

// Location identifies a byte within a page.
type Location struct {
	Page No
	Off  int // less than SizeBytes
}
