package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/groupfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// keyringOptions returns the options of the keyring of a data directory, according to the settings.
// dataFS is the file system of the databases. masterKeyFS is the file system of the master key
// file, if the settings name one.
func keyringOptions(c config.Config, dataFS, masterKeyFS vfs.FS, random io.Reader, now func() time.Time) keyring.Options {
	dirs := layout{root: c.DataDir}
	o := keyring.Options{
		FS: keyFS(c, dataFS), DatabasesDir: dirs.databases(), Random: random, Now: now, Memory: secret.Options{MustLock: c.Encryption.MustLock},
		ExtraKeys: []keyring.Database{security.ClusterKey(c.DataDir)},
		Master: keyring.MasterSource{
			Path: dirs.masterKey(), CreateIfMissing: true,
			Program: c.Encryption.MasterKeyProgram, Arguments: c.Encryption.MasterKeyArguments, Timeout: c.Encryption.MasterKeyTimeout,
			Text: c.Encryption.MasterKeyText,
		},
	}
	if keyPath := c.Encryption.MasterKeyPath; keyPath != "" {
		o.Master.FS, o.Master.Path, o.Master.CreateIfMissing = keyFS(c, masterKeyFS), filepath.ToSlash(keyPath), false
	}
	return o
}

// keyFS returns the view of disk through which key files are read. It applies the setting
// Security.AllowGroupAccess.
func keyFS(c config.Config, disk vfs.FS) vfs.FS {
	if c.Security.AllowGroupAccess {
		return groupfs.New(disk)
	}
	return disk
}

// OpenKeyring opens the keyring of a data directory for inspection, even while a server is using
// the directory. It never creates a master key.
func OpenKeyring(c config.Config, disk vfs.FS, random io.Reader, now func() time.Time) *keyring.Keyring {
	o := keyringOptions(c, disk, disk, random, now)
	o.Master.CreateIfMissing = false
	return keyring.New(o)
}

// LockKeyring locks a data directory and opens its keyring. No server can use the directory until
// the returned closer is closed. The caller closes the keyring first, and then the closer.
// LockKeyring returns a *DataDirInUseError if a server is using the directory.
func LockKeyring(c config.Config, disk vfs.FS, random io.Reader, now func() time.Time) (*keyring.Keyring, io.Closer, error) {
	s := &Server{fs: disk, layout: layout{root: c.DataDir}}
	// a mistyped path must not create a new data directory
	if _, err := disk.Stat(s.layout.databases()); err != nil {
		return nil, nil, fmt.Errorf("%q is not a data directory: %w", c.DataDir, err)
	}
	if err := s.lockDataDir(); err != nil {
		return nil, nil, err
	}
	return keyring.New(keyringOptions(c, disk, disk, random, now)), s.lock, nil
}

// KeyringDatabase returns the value that identifies the named database to the keyring. Its ID is
// empty, so it matches the key in the database's directory regardless of the key's database ID.
func KeyringDatabase(c config.Config, name string) keyring.Database {
	return keyring.Database{Name: name, Dir: layout{root: c.DataDir}.database(name)}
}

// checkEncryption reports whether record requests an encrypted database. It returns an
// *EncryptionRefusedError if the record does, but the database cannot be encrypted.
func (s *Server) checkEncryption(ctx context.Context, name string, record json.RawMessage) (bool, error) {
	requested, err := state.WantsEncryption(record)
	if err != nil || !requested {
		return false, err
	}
	if err := s.checkKeyTransport(ctx); err != nil {
		return false, &EncryptionRefusedError{Name: name, Cause: err}
	}
	if err := s.keys.EnsureMasterKey(ctx); err != nil {
		return false, &EncryptionRefusedError{Name: name, Cause: err}
	}
	return true, nil
}

// tlsContextKey is the key of the context value that WithTLS sets.
type tlsContextKey struct{}

// WithTLS marks ctx as the context of a request that arrived over TLS, and may therefore carry
// encryption keys.
func WithTLS(ctx context.Context) context.Context {
	return context.WithValue(ctx, tlsContextKey{}, true)
}

// checkKeyTransport checks that the request of ctx and its response may carry keys. They may if
// WithTLS has marked ctx, if the server has no address without TLS, or if the settings allow
// encryption without TLS. Otherwise checkKeyTransport returns an *UnsecuredError.
func (s *Server) checkKeyTransport(ctx context.Context) error {
	if ctx.Value(tlsContextKey{}) == nil && s.config.HasPlainURL() && !s.config.Encryption.AllowWithoutTLS {
		return &UnsecuredError{HasTLS: s.config.Secured()}
	}
	return nil
}

// loadEncryption returns the encryption options with which the database of record is opened, or nil
// if the database is not encrypted. The key is left to the garbage collector to destroy, because
// readers may outlive the database and need the key until they finish.
//
// If the database has neither a key nor a data file yet, it gets a key now: a new one if this is
// its only replica, and otherwise the key that all replicas share (see obtainSharedKey). A database
// that has a data file but no key is not opened: either its key is lost, or the files belong to an
// earlier, unencrypted database with the same name.
func (s *Server) loadEncryption(ctx context.Context, record *state.Database) (*storage.Encryption, error) {
	if !record.Encrypted {
		return nil, nil
	}
	db := keyring.Database{Name: record.Name, ID: record.ID, Dir: s.layout.database(record.Name)}
	key, err := s.keys.Load(ctx, db)
	if _, missing := errors.AsType[*keyring.KeyMissingError](err); missing {
		_, statErr := s.fs.Stat(path.Join(db.Dir, storage.DataFileName))
		switch {
		case statErr == nil:
			return nil, fmt.Errorf("its directory holds data: %w", err)
		case !errors.Is(statErr, fs.ErrNotExist):
			return nil, statErr
		case len(record.Topology.Nodes()) == 1:
			key, err = s.keys.Create(ctx, db)
		default: // all replicas share one key
			key, err = s.obtainSharedKey(ctx, record, db)
		}
	}
	if err != nil {
		return nil, err
	}
	if !key.Locked() {
		s.log.Warn("key not locked in memory", "db", record.Name)
	}
	return &storage.Encryption{Key: key, Memory: s.pageMemory, Random: s.cryptoRand}, nil
}

// databaseKey returns the key of an encrypted database, with which the cluster encrypts the data
// that it stores for the database. It uses the key of the open database if possible, and otherwise,
// for example while the database is being opened, loads the key from its file. If the database is
// being created and has no key yet, databaseKey waits until the creation has finished. The caller
// must not destroy the key; the garbage collector does.
func (s *Server) databaseKey(d *state.Database) (*secret.Sealed, error) {
	if r, ok := s.replicas.Load().find(d.Name); ok && r.Record.ID == d.ID {
		select {
		case <-r.settled:
			if r.Key != nil {
				return r.Key, nil
			}
		default:
		}
	}
	ctx, cancel := s.withOperationTimeout(context.Background())
	defer cancel()
	key, err := s.keys.Load(ctx, keyring.Database{Name: d.Name, ID: d.ID, Dir: s.layout.database(d.Name)})
	if _, missing := errors.AsType[*keyring.KeyMissingError](err); !missing {
		return key, err
	}
	if _, waitErr := s.awaitReplicaMap(ctx, s.cluster.State().Index); waitErr != nil {
		return nil, waitErr
	}
	if r, waitErr := s.awaitSettled(ctx, d.Name); waitErr == nil && r.Record.ID == d.ID && r.Key != nil {
		return r.Key, nil
	}
	return nil, err
}

// StoreKey stores a key for the named database. Either the database is about to be created with
// encryption, or it has replicas on other nodes and this node needs the key for a present or
// future replica.
//
// StoreKey returns an *EncryptionRefusedError, a *state.InvalidNameError, a
// *state.DatabaseExistsError, a *keyring.KeyExistsError or a disk error.
func (s *Server) StoreKey(ctx context.Context, name string, key *[secret.KeyBytes]byte) error {
	if err := s.checkKeyTransport(ctx); err != nil {
		return &EncryptionRefusedError{Name: name, Cause: err}
	}
	if err := state.ValidateName(name); err != nil {
		return err
	}
	if d, ok := s.cluster.State().Database(name); ok && !s.lacksKey(d) {
		return &state.DatabaseExistsError{Name: d.Name}
	}
	err := s.keys.Store(ctx, KeyringDatabase(s.config, name), key)
	if _, unavailable := errors.AsType[*keyring.SourceError](err); unavailable {
		return &EncryptionRefusedError{Name: name, Cause: err}
	}
	return err
}

// lacksKey reports whether d is an encrypted database with replicas on other nodes, and this
// node does not have its key yet.
func (s *Server) lacksKey(d *state.Database) bool {
	hasKey, err := s.keys.Has(KeyringDatabase(s.config, d.Name))
	isOnlyReplica := d.Topology.Has(s.NodeTag()) && len(d.Topology.Nodes()) == 1
	return err == nil && !hasKey && d.Encrypted && !isOnlyReplica
}

// NewKey fills key with a new database key from the server's cryptographic random source.
func (s *Server) NewKey(ctx context.Context, key *[secret.KeyBytes]byte) error {
	if err := s.checkKeyTransport(ctx); err != nil {
		return err
	}
	_, err := io.ReadFull(s.cryptoRand, key[:])
	return err
}

// PageMemoryStats returns statistics of the memory that holds decrypted pages.
func (s *Server) PageMemoryStats() secret.Stats { return s.pageMemory.Stats() }

// closeKeys closes the keyring and releases the memory for decrypted pages. The memory is not
// released if a reader that has outlived its database still holds pages.
func (s *Server) closeKeys() {
	s.keys.Close()
	if s.pageMemory.Stats().UsedBytes == 0 {
		s.pageMemory.Close()
	}
}
