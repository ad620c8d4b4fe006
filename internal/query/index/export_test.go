package index

import "github.com/rookerydb/rookery/internal/storage"

// DropCompoundsAfter calls dropCompoundsAfter. The indexing loop must be idle.
func (x *Index) DropCompoundsAfter(err error) bool { return x.dropCompoundsAfter(err) }

// FlushCount returns the number of flushes of the index's environment.
func (x *Index) FlushCount() uint64 { return x.env.Stats().Flushes }

// CheckContents returns the first problem in the index.
func (x *Index) CheckContents() error {
	return x.env.View(func(tx *storage.ReadTx) error {
		for err := range CheckContents(tx) {
			return err
		}
		return nil
	})
}

// MapWorkerCount returns the most map workers that a batch of the index has had.
func (x *Index) MapWorkerCount() int {
	x.batchMu.Lock()
	defer x.batchMu.Unlock()
	return len(x.mapWorkers)
}
