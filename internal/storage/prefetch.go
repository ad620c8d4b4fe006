package storage

import "github.com/rookerydb/rookery/internal/storage/page"

// InMemory reports whether pages are accessed in place, through a mapping. If not, every requested
// page is read into a frame and costs memory until it is released.
func (tx *ReadTx) InMemory() bool { return tx.snap.file.region != nil }

// Prefetch loads the given page locations into the CPU cache, and verifies nothing; see
// page.Prefetcher. The loop is kept short so that the CPU issues all loads before the first one
// completes. The result is meaningless: it only keeps the compiler from removing the loads.
func (tx *ReadTx) Prefetch(locations []page.Location) (sink uint64) {
	tx.startReads(locations)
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

// startReads requests the pages that may not be in memory, so that the disk reads them in parallel.
func (tx *ReadTx) startReads(locations []page.Location) {
	v := tx.snap.file
	if v.readAhead == nil {
		return
	}
	for _, loc := range locations {
		if loc.Page == 0 || loc.Page >= PageNo(v.pages) {
			continue
		}
		if tx.frames.evictionSampler.Selects(loc.Page) {
			v.checkEviction(loc.Page)
		}
		if !v.isVerified(loc.Page) && tx.snap.table.get(loc.Page) == nil {
			v.readAhead.Access(loc.Page)
		}
	}
}
