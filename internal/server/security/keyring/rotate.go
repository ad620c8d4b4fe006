package keyring

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// Rotate replaces the master key in its file with a new random one, and rewraps all keys under it.
// It works in three passes:
//   - Add a slot for the new master key to every key file.
//   - Replace the master key file.
//   - Remove the slot of the old master key from every key file.
//
// At every moment, the key in the master key file can unwrap the key of every database. Rotate may
// therefore be interrupted at any point and called again.
//
// It returns a *ReadOnlySourceError if the master key is not in a file, or an error of Load if a
// key cannot be unwrapped. Nothing has been changed in those cases.
func (k *Keyring) Rotate(ctx context.Context) error {
	if source := &k.options.Master; source.Program != "" || source.Text != "" {
		return &ReadOnlySourceError{Source: source.describe()}
	}
	next := new([crypt.KeyBytes]byte)
	defer clear(next[:])
	if _, err := io.ReadFull(k.options.Random, next[:]); err != nil {
		return fmt.Errorf("generate a master key: %w", err)
	}
	// Hold the lock across all three passes. Otherwise a key created between them would only be
	// wrapped under the old master key.
	return k.withMaster(ctx, func(current *masterKey) error {
		if _, err := k.addMasterKey(ctx, current, next); err != nil {
			return err
		}
		if err := k.switchMaster(next); err != nil {
			return err
		}
		_, err := k.dropOtherMasterKeys(ctx, k.master)
		return err
	})
}

// AddMasterKey wraps every key under the next master key in addition to the current one, so that
// either can unwrap it, and returns the number of keys. Afterward the operator can replace the
// master key at its source, and call DropOtherMasterKeys. If AddMasterKey is interrupted, the old
// master key still unwraps all keys.
func (k *Keyring) AddMasterKey(ctx context.Context, next *[crypt.KeyBytes]byte) (count int, err error) {
	err = k.withMaster(ctx, func(current *masterKey) (err error) {
		count, err = k.addMasterKey(ctx, current, next)
		return err
	})
	return count, err
}

// addMasterKey implements AddMasterKey; the caller holds k.sem. It works on a copy of the next key,
// because newMaster wipes its argument.
func (k *Keyring) addMasterKey(ctx context.Context, current *masterKey, next *[crypt.KeyBytes]byte) (count int, err error) {
	copied := *next
	added, err := k.newMaster(&copied)
	if err != nil {
		return 0, err
	}
	defer added.key.Destroy()
	if current.id == added.id {
		return k.rewrap(ctx, current, current)
	}
	return k.rewrap(ctx, current, current, added)
}

// DropOtherMasterKeys removes the slots of all master keys except the configured one, and returns
// the number of keys. It removes nothing unless the configured master key can unwrap every key.
func (k *Keyring) DropOtherMasterKeys(ctx context.Context) (count int, err error) {
	err = k.withMaster(ctx, func(current *masterKey) (err error) {
		count, err = k.dropOtherMasterKeys(ctx, current)
		return err
	})
	return count, err
}

func (k *Keyring) dropOtherMasterKeys(ctx context.Context, current *masterKey) (count int, err error) {
	return k.rewrap(ctx, current, current)
}

// rewrap unwraps every key with the current master key, and rewrites its file with one slot for
// each of masters. It checks that all keys can be unwrapped before it changes any file.
func (k *Keyring) rewrap(ctx context.Context, current *masterKey, masters ...*masterKey) (count int, err error) {
	key := new([crypt.KeyBytes]byte)
	defer clear(key[:])
	list, err := k.databases()
	if err != nil {
		return 0, err
	}
	var unwrapErrs error
	for _, db := range list {
		unwrapErrs = errors.Join(unwrapErrs, k.withKey(db, current, key, func(*keyFile) error { return nil }))
	}
	if unwrapErrs != nil {
		return 0, unwrapErrs
	}
	for _, db := range list {
		if err := ctx.Err(); err != nil {
			return count, err
		}
		rewrite := func(file *keyFile) error { return k.write(db, file.databaseID, key, masters...) }
		if err := k.withKey(db, current, key, rewrite); err != nil {
			return count, err
		}
		count++
	}
	return count, nil
}

// databases lists the databases, and the entries of Options.ExtraKeys, that have a key file. A
// database is named after its directory.
func (k *Keyring) databases() ([]Database, error) {
	names, err := k.options.FS.List(k.options.DatabasesDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the databases: %w", err)
	}
	var candidates, list []Database
	for _, name := range names {
		candidates = append(candidates, Database{Name: name, Dir: path.Join(k.options.DatabasesDir, name)})
	}
	for _, db := range append(candidates, k.options.ExtraKeys...) {
		hasKey, err := k.Has(db)
		if err != nil {
			return nil, err
		}
		if hasKey {
			list = append(list, db)
		}
	}
	return list, nil
}

// switchMaster stores the given key in the master key file, and makes it the current master key.
func (k *Keyring) switchMaster(next *[crypt.KeyBytes]byte) error {
	if err := k.writeMasterFile(next); err != nil {
		return err
	}
	m, err := k.newMaster(next)
	if err != nil {
		return err
	}
	k.setMaster(m)
	return nil
}

func (m *MasterSource) describe() string {
	switch {
	case m.Program != "":
		return m.describeProgram()
	case m.Text != "":
		return "setting Master.Key"
	default:
		return describeFile(m.Path)
	}
}
