package storage_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func putLargeValue(tx *storage.WriteTx, sizeBytes int) error {
	tree, err := tx.WriteTree("t")
	if err != nil {
		return err
	}
	return tree.Put([]byte("k"), make([]byte, sizeBytes))
}

func TestLargeValue_StaysUsableAbovePinLimit(t *testing.T) {
	const sizeBytes = 2 << 20
	opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	opts.NoMmap = true
	opts.TxPageBytesMax = sizeBytes / 4
	opts.Memory = memory.NewBudget(memory.BudgetOptions{})
	env := storagetest.OpenWith(t, opts)
	for range 2 {
		err := env.Update(func(tx *storage.WriteTx) error { return putLargeValue(tx, sizeBytes) })
		if err = errors.Join(err, env.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	heldBytes := func() int64 { return opts.Memory.Stats().HeldBytes[memory.Replication] }
	err := env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("t")
		value, _, err := tree.Get([]byte("k"))
		if len(value) != sizeBytes || heldBytes() < sizeBytes {
			t.Errorf("read %d bytes, and reserved %d", len(value), heldBytes())
		}
		return err
	})
	if err != nil || heldBytes() > 0 {
		t.Errorf("got %v, and %d bytes remain reserved", err, heldBytes())
	}
}

func TestWriteTx_DoesNotRetainOverwrittenValues(t *testing.T) {
	opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	opts.MaxUnflushedBytes = 8 << 20
	env := storagetest.OpenWith(t, opts)
	var heldBytes int64
	err := env.Update(func(tx *storage.WriteTx) (err error) {
		for i := 0; i < 40 && err == nil; i++ {
			err = putLargeValue(tx, 1<<20+i<<13)
		}
		heldBytes = env.BufferBytes()
		return err
	})
	if err != nil || heldBytes > opts.MaxUnflushedBytes {
		t.Errorf("the transaction holds %d bytes: %v", heldBytes, err)
	}
	storagetest.Check(t, env)
}
