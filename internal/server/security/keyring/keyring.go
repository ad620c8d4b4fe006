package keyring

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// Keyring manages the keys of one data directory. It is safe for concurrent use.
type Keyring struct {
	options Options

	// sem is a lock on the master key. It holds one element while it is unlocked: receive to lock,
	// send to unlock. It is a channel rather than a mutex so that a caller can stop waiting when
	// its context is canceled.
	sem chan struct{}
	// The following fields are guarded by sem.
	master        *masterKey // nil until first use
	fetchErr      error      // error of the last attempt to fetch the master key
	fetchErrUntil time.Time  // until this time, fetchErr is returned without a new attempt
}

// New returns a keyring, which reads nothing until a key is needed. The caller must call Close.
func New(opts Options) *Keyring {
	opts.validateAndSetDefaults()
	k := &Keyring{options: opts, sem: make(chan struct{}, 1)}
	k.sem <- struct{}{}
	return k
}

// Close erases the master key from memory. Keys that were already returned remain valid.
func (k *Keyring) Close() {
	<-k.sem
	k.setMaster(nil)
	k.sem <- struct{}{}
}

// Create generates a random key for db, and returns it once the key file is durable. The caller
// should destroy the key, or leave that to the garbage collector. The error is a *KeyExistsError, a
// *SourceError or an I/O error.
func (k *Keyring) Create(ctx context.Context, db Database) (*secret.Sealed, error) {
	key := new([crypt.KeyBytes]byte)
	defer clear(key[:])
	if _, err := io.ReadFull(k.options.Random, key[:]); err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	if err := k.store(ctx, db, key, false); err != nil {
		return nil, err
	}
	return secret.Seal(key, k.options.Random, k.options.Memory)
}

// Store saves a key that was generated elsewhere. If db.ID is empty, the key is bound later to the
// database that is created in db.Dir. Store returns the same errors as Create.
func (k *Keyring) Store(ctx context.Context, db Database, key *[crypt.KeyBytes]byte) error {
	return k.store(ctx, db, key, false)
}

// Replace is like Store, but overwrites an existing key. Data that was encrypted with the old key
// becomes unreadable.
func (k *Keyring) Replace(ctx context.Context, db Database, key *[crypt.KeyBytes]byte) error {
	return k.store(ctx, db, key, true)
}

// Load returns the key of db, which the caller owns as with Create. If the key was stored before
// the database existed, Load binds it to db.ID.
//
// The error is a *KeyMissingError, *SourceError, *WrongMasterKeyError, *DatabaseMismatchError,
// *KeyFileError, *NewerFormatError or an I/O error.
func (k *Keyring) Load(ctx context.Context, db Database) (*secret.Sealed, error) {
	key := new([crypt.KeyBytes]byte)
	defer clear(key[:])
	err := k.withMaster(ctx, func(m *masterKey) error {
		return k.withKey(db, m, key, func(file *keyFile) error { return k.bind(db, file, key, m) })
	})
	if err != nil {
		return nil, err
	}
	return secret.Seal(key, k.options.Random, k.options.Memory)
}

// Has reports whether db has a key file.
func (k *Keyring) Has(db Database) (bool, error) {
	_, err := k.options.FS.Stat(keyPath(db))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// EnsureMasterKey fetches the master key unless it is already in memory, so that the caller can
// detect problems before it creates an encrypted database. The error is a *SourceError or an I/O
// error.
func (k *Keyring) EnsureMasterKey(ctx context.Context) error {
	return k.withMaster(ctx, func(*masterKey) error { return nil })
}

func (k *Keyring) store(ctx context.Context, db Database, key *[crypt.KeyBytes]byte, replace bool) error {
	return k.withMaster(ctx, func(m *masterKey) error {
		exists, err := k.Has(db)
		switch {
		case err != nil:
			return err
		case exists && !replace:
			return &KeyExistsError{Name: db.Name}
		}
		if err := k.options.FS.MkdirAll(db.Dir); err != nil {
			return err
		}
		return k.write(db, parseID(db.ID), key, m)
	})
}

// bind checks that file belongs to db. If the key was stored before db was created, bind rewrites
// the file with db's ID.
func (k *Keyring) bind(db Database, file *keyFile, key *[crypt.KeyBytes]byte, m *masterKey) error {
	id := parseID(db.ID)
	switch {
	case db.ID == "" || file.databaseID == id:
		return nil
	case file.databaseID == [idBytes]byte{}:
		return k.write(db, id, key, m)
	default:
		return &DatabaseMismatchError{Name: db.Name, Found: formatID(file.databaseID), Want: db.ID}
	}
}

// write durably replaces the key file of db, with one slot for each of masters.
func (k *Keyring) write(db Database, id [idBytes]byte, key *[crypt.KeyBytes]byte, masters ...*masterKey) error {
	file := &keyFile{databaseID: id}
	for _, m := range masters {
		s := slot{masterID: m.id}
		if _, err := io.ReadFull(k.options.Random, s.nonce[:]); err != nil {
			return fmt.Errorf("generate a nonce: %w", err)
		}
		crypt.AppendWrapped(s.wrapped[:0], m.key.Open(), key, &s.nonce, file.associatedData(path.Base(db.Dir)))
		m.key.Close()
		file.slots = append(file.slots, s)
	}
	if err := vfs.WriteFileDurable(k.options.FS, keyPath(db), appendKeyFile(nil, file)); err != nil {
		return fmt.Errorf("store the key of database %q: %w", db.Name, err)
	}
	return nil
}

// read returns the key file of db, or a *KeyMissingError if there is none.
func (k *Keyring) read(db Database) (*keyFile, error) {
	b, err := vfs.ReadFile(k.options.FS, keyPath(db))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &KeyMissingError{Name: db.Name}
	}
	if err != nil {
		return nil, fmt.Errorf("read the key of database %q: %w", db.Name, err)
	}
	return decodeKeyFile(b, db.Name)
}

// unwrap decrypts the slot of f that is wrapped under m into key.
func (f *keyFile) unwrap(key *[crypt.KeyBytes]byte, m *masterKey, db Database) error {
	i := slices.IndexFunc(f.slots, func(s slot) bool { return s.masterID == m.id })
	if i < 0 {
		wrongMaster := &WrongMasterKeyError{Name: db.Name, Configured: m.id}
		for _, s := range f.slots {
			wrongMaster.Required = append(wrongMaster.Required, s.masterID)
		}
		return wrongMaster
	}
	s := &f.slots[i]
	defer m.key.Close()
	if !crypt.Unwrap(key, m.key.Open(), &s.nonce, s.wrapped[:], f.associatedData(path.Base(db.Dir))) {
		return &KeyFileError{
			Name: db.Name, What: fmt.Sprintf("it cannot be decrypted: it is damaged, or belongs to a directory other than %q",
				path.Base(db.Dir)),
		}
	}
	return nil
}

// withKey unwraps the key of db into key, and calls fn. The caller must zero key afterward.
func (k *Keyring) withKey(db Database, m *masterKey, key *[crypt.KeyBytes]byte, fn func(file *keyFile) error) error {
	file, err := k.read(db)
	if err != nil {
		return err
	}
	if err := file.unwrap(key, m, db); err != nil {
		return err
	}
	return fn(file)
}

func keyPath(db Database) string { return path.Join(db.Dir, FileName) }
