package storage

import "github.com/rookerydb/rookery/internal/storage/page"

// InMemory reports whether pages are accessed in place, through a mapping. If not, every requested
// page is read into a frame and costs memory until it is released.
func (tx *ReadTx) InMemory() bool { return tx.snap.file.region != nil }

// Prefetch loads the given page locations into the CPU cache, and verifies nothing; see
// page.Prefetcher. The loop is kept short so that the CPU issues all loads before the first one
// completes. The result is meaningless: it only keeps the compiler from removing the loads.
func (tx *ReadTx) Prefetch(locations []page.Location) (sink uint64) {
	mapped, versions := tx.snap.file.bytes, tx.snap.table
	for _, loc := range locations {
		if versions.root != nil {
			if b := versions.get(loc.Page); b != nil {
				sink += uint64(b.data[0]) + uint64(b.data[loc.Off%pageBytes])
				continue
			}
		}
		if loc.Page < PageNo(len(mapped)/pageBytes) {
			p := (*[pageBytes]byte)(mapped[loc.Page*pageBytes:])
			sink += uint64(p[0]) + uint64(p[loc.Off%pageBytes])
		}
	}
	return sink
}
