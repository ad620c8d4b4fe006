package workload

import (
	"errors"
	"fmt"
	"time"
)

const bulkBatchSize = 1000

// bulkCount returns the number of documents that the engine workload Bulk stores. Other workloads
// derive their sizes from this number.
func (c *Config) bulkCount() uint64 {
	if c.Short {
		return 100_000
	}
	return 1_000_000
}

// measureBulk loads the database. It always runs, because the other workloads need the documents.
func (r *engineRound) measureBulk() error {
	before, haveBefore := bytesToDisk()
	began := time.Now()
	if err := r.load(r.config.bulkCount(), r.engine.Commit, appendKey); err != nil {
		return err
	}
	r.add(Bulk, "1/s", float64(r.loadedCount)/time.Since(began).Seconds())
	if !r.config.wants(WrittenBulk, FileLoad, DiskLoad) {
		return nil
	}
	if err := r.engine.Settle(); err != nil {
		return err
	}
	if after, ok := bytesToDisk(); ok && haveBefore {
		r.add(WrittenBulk, "x", float64(after-before)/r.dataBytes())
	}
	return nil
}

// dataBytes returns the total size of the loaded keys and documents.
func (r *engineRound) dataBytes() float64 { return float64(r.loadedCount) * (keyBytes + documentBytes) }

// measureDisk measures the disk space that the engine occupies, relative to dataBytes. The result
// FileLoad counts only its data files, and DiskLoad counts all of its files.
func (r *engineRound) measureDisk() error {
	allPaths := []string{r.dir}
	dataPaths := allPaths
	if e, ok := r.engine.(DataFileLister); ok {
		dataPaths = e.DataFiles()
	}
	for _, w := range []struct {
		name  string
		paths []string
	}{{FileLoad, dataPaths}, {DiskLoad, allPaths}} {
		var total int64
		for _, path := range w.paths {
			bytes, err := AllocatedBytes(path)
			if err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
			total += bytes
		}
		r.add(w.name, "x", float64(total)/r.dataBytes())
	}
	return nil
}

// measureBulkInOrder is like measureBulk, but with ascending keys.
func (r *engineRound) measureBulkInOrder() error {
	began := time.Now()
	if err := r.load(r.config.bulkCount(), r.engine.Commit, appendAscendingKey); err != nil {
		return err
	}
	r.add(BulkInOrder, "1/s", float64(r.loadedCount)/time.Since(began).Seconds())
	return nil
}

// load commits batches of documents until count documents are stored.
func (r *engineRound) load(count uint64, commit func([]Row) error, appendKey func([]byte, uint64) []byte) error {
	rows := make([]Row, bulkBatchSize)
	for r.loadedCount < count {
		for i := range rows {
			rows[i].Key = appendKey(rows[i].Key[:0], r.loadedCount+uint64(i))
			rows[i].Value = r.documents.appendTo(rows[i].Value[:0], r.loadedCount+uint64(i))
		}
		if err := commit(rows); err != nil {
			return fmt.Errorf("commit a batch after %d documents: %w", r.loadedCount, err)
		}
		r.loadedCount += bulkBatchSize
	}
	return nil
}

// measureScan reads all rows in key order, repeatedly, for at least a third of Config.duration.
func (r *engineRound) measureScan() error {
	if !r.config.wants(Scan) {
		return nil
	}
	began := time.Now()
	var rows uint64
	for rows == 0 || time.Since(began) < r.config.duration()/3 {
		var n, bytes uint64
		err := r.engine.Scan(func(key, value []byte) {
			n++
			// Adding the lowest bit of the value's first byte forces the engine's memory to be
			// read.
			bytes += uint64(len(key)) + uint64(len(value)) + uint64(value[0]&1)
		})
		if err != nil {
			return fmt.Errorf("scan: %w", err)
		}
		if n != r.loadedCount || bytes < n*documentBytes {
			return errors.New("scan: the rows read differ from the rows stored")
		}
		rows += n
	}
	r.add(Scan, "1/s", float64(rows)/time.Since(began).Seconds())
	return nil
}
