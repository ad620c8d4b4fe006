package table_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
)

func TestTable_DetectsDamageAfterVerification(t *testing.T) {
	rows := table.New(table.Schema{Name: "t", Kind: 1, Fields: 2, Primary: table.Index{Name: "key", Fields: []int{0}}})
	put := func(env *storage.Env, key, value string) error {
		err := env.Update(func(tx *storage.WriteTx) error { return rows.Put(tx, [][]byte{[]byte(key), []byte(value)}) })
		return errors.Join(err, env.Flush())
	}
	get := func(env *storage.Env) error {
		return env.View(func(tx *storage.ReadTx) error {
			_, _, err := rows.Get(tx, []byte("the key"))
			return err
		})
	}
	putNeighbor := func(env *storage.Env) error { return put(env, "other", "") }
	scrub := func(env *storage.Env) error {
		_, err := env.Scrub(0, 1<<30)
		return err
	}
	replace := func(old, damaged string) func(_, _ []byte) []byte {
		return func(file, _ []byte) []byte { return bytes.ReplaceAll(file, []byte(old), []byte(damaged)) }
	}
	loseWrites := func(_, older []byte) []byte { return older }

	f := func(name string, damage func(file, older []byte) []byte, idle time.Duration, use func(*storage.Env) error) {
		t.Run(name, func(t *testing.T) {
			disk, now := memfs.New(memfs.WithoutCrashTracking()), time.Unix(1e9, 0)
			opts := storagetest.Options(disk)
			opts.Encryption = nil
			opts.Now = func() time.Time { return now }
			env, err := storage.Open(opts)
			if err != nil {
				t.Fatal(err)
			}
			defer env.Close()
			err = put(env, "the key", "value 1")
			older, readErr := vfs.ReadFile(disk, storage.DataFile(opts.Dir))
			if err := errors.Join(err, readErr, put(env, "the key", "value 2"), get(env), scrub(env)); err != nil {
				t.Fatal(err)
			}
			disk.Corrupt(storage.DataFile(opts.Dir), func(file []byte) []byte { return damage(file, older) })
			now = now.Add(idle)
			if err := use(env); fault.Of(err) != fault.Corrupt {
				t.Errorf("got %v, want corruption", err)
			}
		})
	}
	f("read a row", replace("value 2", "value 3"), 0, get)
	f("copy its page", replace("value 2", "value 3"), 0, putNeighbor)
	f("scrub its page", replace("value 2", "value 3"), 0, scrub)
	f("read a tree", replace("the key", "the kez"), 5*time.Millisecond, get)
	f("read a lost write", loseWrites, 0, get)
	f("scrub a lost write", loseWrites, 0, scrub)
}
