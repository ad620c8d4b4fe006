package storage_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// newUnmappedEnv returns an unmapped environment with count flushed values of 1 KiB. A transaction
// may pin pinnedMax bytes and cache another cachedMax bytes.
func newUnmappedEnv(t *testing.T, count int, pinnedMax, cachedMax int64) *storage.Env {
	t.Helper()
	opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	opts.NoMmap, opts.TxPageBytesMax, opts.TxCacheBytes = true, pinnedMax, cachedMax
	opts.MaxUnflushedBytes = 2 << 20
	env := storagetest.OpenWith(t, opts)
	for from := 0; from < count; from += 1000 {
		err := env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("t")
			for i := from; err == nil && i < min(count, from+1000); i++ {
				err = tree.Put(fmt.Appendf(nil, "%08d", i), testValue(i))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := env.Flush(); err != nil {
		t.Fatal(err)
	}
	return env
}

func testValue(i int) []byte {
	return bytes.Repeat(binary.LittleEndian.AppendUint64(nil, uint64(i)), 128)
}

// With ReleasePages, a transaction can scan more than it may pin, and its memory stays within the
// limit.
func TestReadTx_ScansInBoundedMemory(t *testing.T) {
	const count, pinnedMax, cachedMax = 20_000, 256 << 10, 128 << 10
	env := newUnmappedEnv(t, count, pinnedMax, cachedMax)
	err := env.View(func(tx *storage.ReadTx) error {
		for i := range count {
			tree, _ := tx.Tree("t") // reads a page of the catalog
			got, found, err := tree.Get(fmt.Appendf(nil, "%08d", i))
			if err != nil || !found || !bytes.Equal(got, testValue(i)) {
				return fmt.Errorf("value %d: found %v, %d bytes, error %w; want the 1024 bytes of testValue", i, found, len(got), err)
			}
			if tx.PinnedBytes() > pinnedMax {
				return fmt.Errorf("%d bytes pinned, want at most %d", tx.PinnedBytes(), pinnedMax)
			}
			tx.ReleasePages()
			if tx.PinnedBytes() != 0 {
				return fmt.Errorf("%d bytes pinned after ReleasePages, want 0", tx.PinnedBytes())
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if read := env.Stats().FramesRead; read < count/8 || read > count/4 { // five to seven values share a page
		t.Errorf("%d pages read for %d values in order, want one per 4 to 8 values", read, count)
	}
}

// A scan that keeps all values ends with an error, and the bytes returned earlier remain valid.
func TestReadTx_EnforcesPinnedPageLimit(t *testing.T) {
	env := newUnmappedEnv(t, 6000, 256<<10, 0)
	err := env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("t")
		var values [][]byte
		cursor := tree.Cursor()
		for ok := cursor.First(); ok; ok = cursor.Next() {
			values = append(values, cursor.Value())
		}
		var limitErr *storage.PinLimitError
		if err := cursor.Err(); !errors.As(err, &limitErr) {
			return fmt.Errorf("got %w after %d values, want *PagesHeldError", err, len(values))
		}
		for i, got := range values {
			if !bytes.Equal(got, testValue(i)) {
				return fmt.Errorf("value %d changed while its page was pinned", i)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestTx_VisitsMorePagesThanItMayHold(t *testing.T) {
	const count = 12_000
	env := newUnmappedEnv(t, count, 1<<20, 0)
	err := env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("t")
		for i := 0; i < count && err == nil; i++ {
			key := fmt.Appendf(nil, "%08d", i)
			if got, _, err := tree.Get(key); err != nil || !bytes.Equal(got, testValue(i)) {
				return fmt.Errorf("value %d is wrong: %w", i, err)
			}
			_, err = tree.Delete(key)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	storagetest.Check(t, env)
}

// However large the file is, Check stays within the memory limit of one transaction.
func TestCheck_NeedsLittleMemory(t *testing.T) {
	env := newUnmappedEnv(t, 20_000, 512<<10, 64<<10)
	for range 10 { // One page refers to all of these rows.
		err := env.Update(func(tx *storage.WriteTx) error {
			rows, err := tx.WriteSections("large")
			if err == nil {
				_, err = rows.Insert(make([]byte, 100<<10))
			}
			return err
		})
		if err = errors.Join(err, env.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	storagetest.Check(t, env)
}
