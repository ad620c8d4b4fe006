package storage_test

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

const benchRowBytes = 404

// openBench opens an environment on the real disk with the default options. Set TMPDIR to a
// directory on the disk to be measured.
func openBench(b *testing.B) *storage.Env {
	b.Helper()
	return openBenchWith(b, storage.Options{})
}

// openBenchWith is like openBench, with additional options.
func openBenchWith(b *testing.B, opts storage.Options) *storage.Env {
	b.Helper()
	opts.FS, opts.Dir, opts.Now, opts.Rand = vfs.OS(), b.TempDir(), time.Now, rand.New(rand.NewPCG(1, 2))
	env, err := storage.Open(opts)
	must(b, err)
	b.Cleanup(func() { must(b, env.Close()) })
	return env
}

// putRow imitates one table put: it inserts a row, and stores the row ID in an index under key. The
// index key starts with a multiplicative hash of key, so that consecutive keys land at random
// positions in the tree.
func putRow(tx *storage.WriteTx, key uint64, text []byte) error {
	rows, err := tx.WriteSections("rows")
	if err != nil {
		return err
	}
	id, err := rows.Insert(text)
	if err != nil {
		return err
	}
	index, err := tx.WriteTree("index")
	if err != nil {
		return err
	}
	var k [16]byte
	binary.BigEndian.PutUint64(k[:], key*0x9E3779B97F4A7C15)
	binary.BigEndian.PutUint64(k[8:], key)
	var v [8]byte
	binary.BigEndian.PutUint64(v[:], uint64(id))
	return index.Put(k[:], v[:])
}

// rowPool is a pool of random row data. The data does not repeat within a batch, so that the
// compression of journal records cannot benefit from duplicate rows.
type rowPool []byte

func newRowPool() rowPool {
	random := rand.New(rand.NewPCG(7, 7))
	text := make(rowPool, 1<<20)
	for i := range text {
		text[i] = byte(random.Uint32N(64)) + ' '
	}
	return text
}

func (r rowPool) row(n uint64) []byte {
	off := n * benchRowBytes % uint64(len(r)-benchRowBytes)
	return r[off : off+benchRowBytes]
}

// BenchmarkCommit inserts rows under random keys, in durable transactions of various sizes. For
// each put, it reports the bytes written as journal records (journal-B), to the data file
// (flush-B), and as zeros to new journal files (made-B).
func BenchmarkCommit(b *testing.B) {
	for _, batch := range []int{1, 64, 1000} {
		b.Run(fmt.Sprintf("row=404B/batch=%d", batch), func(b *testing.B) {
			env, pool := openBench(b), newRowPool()
			b.ReportAllocs()
			before := env.Stats()
			n := uint64(0)
			for b.Loop() {
				must(b, env.Update(func(tx *storage.WriteTx) error {
					for range batch {
						n++
						if err := putRow(tx, n, pool.row(n)); err != nil {
							return err
						}
					}
					return nil
				}))
			}
			s := env.Stats()
			b.ReportMetric(float64(n)/b.Elapsed().Seconds(), "puts/s")
			b.ReportMetric(float64(s.JournaledBytes-before.JournaledBytes)/float64(n), "journal-B/put")
			b.ReportMetric(float64(s.FlushedBytes-before.FlushedBytes)/float64(n), "flush-B/put")
			b.ReportMetric(float64(s.Journals.MadeBytes-before.Journals.MadeBytes)/float64(n), "made-B/put")
		})
	}
}

// BenchmarkCommit_Recorded measures the cost of I/O metering. A metered and an unmetered
// environment commit alternately, so that background load affects both equally. Compare the median
// commit times: recorded-ns is with metering, and unrecorded-ns without.
func BenchmarkCommit_Recorded(b *testing.B) {
	for _, batch := range []int{1, 64} {
		b.Run(fmt.Sprintf("row=404B/batch=%d", batch), func(b *testing.B) {
			pool := newRowPool()
			var envs [2]*storage.Env
			for i := range envs {
				opts := storage.Options{FS: vfs.OS(), Dir: b.TempDir(), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))}
				if i == 1 {
					opts = storage.Unmetered(opts)
				}
				env, err := storage.Open(opts)
				must(b, err)
				defer func() { must(b, env.Close()) }()
				envs[i] = env
			}
			var durations [2][]time.Duration
			n, first := uint64(0), 0
			for b.Loop() {
				first = 1 - first
				for _, envIndex := range []int{first, 1 - first} {
					start := time.Now()
					must(b, envs[envIndex].Update(func(tx *storage.WriteTx) error {
						for k := range uint64(batch) {
							if err := putRow(tx, n+k, pool.row(n+k)); err != nil {
								return err
							}
						}
						return nil
					}))
					durations[envIndex] = append(durations[envIndex], time.Since(start))
				}
				n += uint64(batch)
			}
			for i, name := range []string{"recorded-ns", "unrecorded-ns"} {
				slices.Sort(durations[i])
				b.ReportMetric(float64(durations[i][len(durations[i])/2]), name)
			}
		})
	}
}

// BenchmarkGet reads rows by random keys after a bulk load, each in its own transaction. It steps
// through the keys by a prime, so that it visits all of them. The scan case advances a cursor over
// the index instead.
func BenchmarkGet(b *testing.B) {
	const count = 200_000
	env, pool := openBench(b), newRowPool()
	for n := uint64(0); n < count; {
		must(b, env.Update(func(tx *storage.WriteTx) error {
			for range 1000 {
				n++
				if err := putRow(tx, n, pool.row(n)); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	must(b, env.Flush())
	b.Run("goroutines=1", func(b *testing.B) {
		b.ReportAllocs()
		n := uint64(0)
		for b.Loop() {
			n = (n + 7919) % count
			getRow(b, env, n+1)
		}
	})
	b.Run("scan", func(b *testing.B) {
		must(b, env.View(func(tx *storage.ReadTx) error {
			tree, _ := tx.Tree("index")
			c := tree.Cursor()
			for b.Loop() {
				if !c.Next() {
					c.First()
				}
			}
			return c.Err()
		}))
	})
}

// BenchmarkGet_InOneTransaction reads random rows from a data set that one transaction can pin
// entirely. It measures the cost of encryption and of unmapped access once the pages are loaded.
func BenchmarkGet_InOneTransaction(b *testing.B) {
	for _, kind := range []struct {
		name string
		opts storage.Options
	}{
		{"mapped", storage.Options{}},
		{"unmapped", storage.Options{NoMmap: true}},
		{"encrypted", storage.Options{Encryption: storagetest.Encryption(crypt.AESGCM, 1)}},
	} {
		b.Run(kind.name, func(b *testing.B) {
			const count = 10_000 // 6 MB of pages
			env, pool := openBenchWith(b, kind.opts), newRowPool()
			must(b, env.Update(func(tx *storage.WriteTx) error {
				for n := range uint64(count) {
					if err := putRow(tx, n, pool.row(n)); err != nil {
						return err
					}
				}
				return nil
			}))
			must(b, env.Flush())
			must(b, env.View(func(tx *storage.ReadTx) error {
				for n := range uint64(count) {
					getRowInTx(b, tx, n)
				}
				n := uint64(0)
				for b.Loop() {
					n = (n + 7919) % count
					getRowInTx(b, tx, n)
				}
				return nil
			}))
		})
	}
}

func getRow(b *testing.B, env *storage.Env, key uint64) {
	b.Helper()
	tx, err := env.Read()
	if err != nil {
		b.Fatal(err)
	}
	defer tx.Close()
	getRowInTx(b, tx, key)
}

func getRowInTx(b *testing.B, tx *storage.ReadTx, key uint64) {
	b.Helper()
	index, _ := tx.Tree("index")
	rows, _ := tx.Sections("rows")
	var k [16]byte
	binary.BigEndian.PutUint64(k[:], key*0x9E3779B97F4A7C15)
	binary.BigEndian.PutUint64(k[8:], key)
	v, found, err := index.Get(k[:])
	if !found || err != nil {
		b.Fatalf("Get(%d) = %v, %v, want true, nil", key, found, err)
	}
	text, err := rows.Get(section.RowID(binary.BigEndian.Uint64(v)))
	if len(text) != benchRowBytes || err != nil {
		b.Fatalf("row has %d bytes, error %v, want benchRowBytes", len(text), err)
	}
}

// BenchmarkRead opens and closes a read transaction. The parallel case runs 32 goroutines per CPU,
// which makes 64 on two CPUs.
func BenchmarkRead(b *testing.B) {
	env := openBench(b)
	b.Run("goroutines=1", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if tx, err := env.Read(); err == nil {
				tx.Close()
			}
		}
	})
	b.Run("goroutines=64", func(b *testing.B) {
		b.SetParallelism(32)
		b.RunParallel(func(pb *testing.PB) {
			for pb.Next() {
				if tx, err := env.Read(); err == nil {
					tx.Close()
				}
			}
		})
	})
}

// BenchmarkDisk gives the upper bound for the speed of BenchmarkCommit: without the engine, it
// issues durable writes of about the size of a journal record for each of that benchmark's batch
// sizes.
func BenchmarkDisk(b *testing.B) {
	const fileBytes = 16 << 20
	for _, size := range []int{4 << 10, 40 << 10, 560 << 10} {
		b.Run(fmt.Sprintf("write=%dKiB", size>>10), func(b *testing.B) {
			file, err := vfs.OS().Open(b.TempDir()+"/file", vfs.Write|vfs.Create|vfs.WriteThrough)
			must(b, err)
			defer file.Close()
			block := vfs.AlignedBytes(size)
			for off := int64(0); off < fileBytes; off += int64(size) {
				_, err := file.WriteAt(block, off)
				must(b, err)
			}
			off := int64(0)
			for b.Loop() {
				_, err := file.WriteAt(block, off)
				must(b, err)
				off = (off + int64(size)) % (fileBytes / int64(size) * int64(size))
			}
		})
	}
}

// BenchmarkRecover opens an environment that has about 64 MiB of journal records to replay.
func BenchmarkRecover(b *testing.B) {
	pool, disk := newRowPool(), memfs.New()
	opts := storage.Options{
		FS: disk, Dir: "env", Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), ManualFlush: true,
	}
	env, err := storage.Open(opts)
	must(b, err)
	for n := uint64(0); env.Stats().JournaledBytes < 64<<20; {
		must(b, env.Update(func(tx *storage.WriteTx) error {
			for range 200 {
				n++
				if err := putRow(tx, n, pool.row(n)); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	crashed := disk.AfterCrash(memfs.SyncedOnly, 0, memfs.WithoutCrashTracking())
	opts.FS, opts.ReadOnly = crashed, true
	b.SetBytes(env.Stats().JournaledBytes)
	for b.Loop() {
		reopened, err := storage.Open(opts)
		must(b, err)
		must(b, reopened.Close())
	}
	must(b, env.Close())
}
