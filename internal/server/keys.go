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
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/keyring"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// keyringOptions says where the keys of a data directory are, as the settings have it. data is the file system of the
// databases, disk that of a master key's file which the settings name.
func keyringOptions(c config.Config, data, disk vfs.FS, random io.Reader, now func() time.Time) keyring.Options {
	at := layout{root: c.DataDir}
	o := keyring.Options{
		FS: data, Databases: at.databases(), Random: random, Now: now, Memory: secret.Options{MustLock: c.Encryption.MustLock},
		Others: []keyring.Database{security.ClusterKey(c.DataDir)},
		Master: keyring.Master{
			Path: at.masterKey(), MakeFile: true,
			Program: c.Encryption.MasterKeyProgram, Arguments: c.Encryption.MasterKeyArguments, Timeout: c.Encryption.MasterKeyTimeout,
			Text: c.Encryption.MasterKeyText,
		},
	}
	if named := c.Encryption.MasterKeyPath; named != "" {
		o.Master.FS, o.Master.Path, o.Master.MakeFile = disk, filepath.ToSlash(named), false
	}
	return o
}

// OpenKeyring opens the keyring of a data directory to look at it, whoever works there. It makes no master key.
func OpenKeyring(c config.Config, disk vfs.FS, random io.Reader, now func() time.Time) *keyring.Keyring {
	o := keyringOptions(c, disk, disk, random, now)
	o.Master.MakeFile = false
	return keyring.New(o)
}

// LockKeyring opens the keyring of a data directory on which no server works; none can until the closer is closed. Close the
// keyring, then the closer. *DataDirInUseError when there is one.
func LockKeyring(c config.Config, disk vfs.FS, random io.Reader, now func() time.Time) (*keyring.Keyring, io.Closer, error) {
	s := &Server{fs: disk, layout: layout{root: c.DataDir}}
	if _, err := disk.Stat(s.layout.databases()); err != nil { // a slip in the name must not make another one
		return nil, nil, fmt.Errorf("%q is no data directory: %w", c.DataDir, err)
	}
	if err := s.lockDataDir(); err != nil {
		return nil, nil, err
	}
	return keyring.New(keyringOptions(c, disk, disk, random, now)), s.lock, nil
}

// KeyOf says whose key is meant by the name of a database in the data directory, whatever its id is.
func KeyOf(c config.Config, name string) keyring.Database {
	return keyring.Database{Name: name, Dir: layout{root: c.DataDir}.database(name)}
}

// mayEncrypt says whether record asks for an encrypted database. *EncryptionRefusedError when it does and cannot have one.
func (s *Server) mayEncrypt(ctx context.Context, name string, record json.RawMessage) (bool, error) {
	wanted, err := state.WantsEncryption(record)
	if err != nil || !wanted {
		return false, err
	}
	if err := s.mayHandleKeys(ctx); err != nil {
		return false, &EncryptionRefusedError{Name: name, Cause: err}
	}
	if err := s.keys.Ready(ctx); err != nil {
		return false, &EncryptionRefusedError{Name: name, Cause: err}
	}
	return true, nil
}

type overTLSKey struct{}

// OverTLS returns the context of a request that came over TLS, and so may carry encryption keys.
func OverTLS(ctx context.Context) context.Context { return context.WithValue(ctx, overTLSKey{}, true) }

// mayHandleKeys says whether keys may come and go with a request: *UnsecuredError if it may have come without TLS, unless the settings accept that.
func (s *Server) mayHandleKeys(ctx context.Context) error {
	if ctx.Value(overTLSKey{}) == nil && s.config.HasPlainURL() && !s.config.Encryption.Unsecured {
		return &UnsecuredError{HasTLS: s.config.Secured()}
	}
	return nil
}

// encryption returns with what the database of record is opened; nil when it is not encrypted. The key is destroyed by the
// collector: readers may outlive the database, and need it until they end.
//
// A database that has no file yet gets a new key, unless one was stored for it, or other nodes have replicas. One that has files and no key is not
// opened: its key is lost, or its files are those of a plain database that had the name before.
func (s *Server) encryption(ctx context.Context, record *state.Database) (*storage.Encryption, error) {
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
		default: // all replicas have one key
			key, err = s.sharedKey(ctx, record, db)
		}
	}
	if err != nil {
		return nil, err
	}
	if !key.Locked() {
		s.log.Warn("key not locked in memory", "db", record.Name)
	}
	return &storage.Encryption{Key: key, Memory: s.decrypted, Random: s.secrets}, nil
}

// keyOf returns the key of an encrypted database, for what the cluster keeps of it: that of the open database, or else, as while it is being opened, that
// of its file. It waits for a database that is just being made. The key is left to the collector.
func (s *Server) keyOf(d *state.Database) (*secret.Sealed, error) {
	if u, ok := s.replicas.Load().find(d.Name); ok && u.Record.ID == d.ID {
		select {
		case <-u.settled:
			if u.Key != nil {
				return u.Key, nil
			}
		default:
		}
	}
	ctx, cancel := s.bounded(context.Background())
	defer cancel()
	key, err := s.keys.Load(ctx, keyring.Database{Name: d.Name, ID: d.ID, Dir: s.layout.database(d.Name)})
	if _, missing := errors.AsType[*keyring.KeyMissingError](err); !missing {
		return key, err
	}
	if _, cause := s.awaitReplicaMap(ctx, s.cluster.State().Index); cause != nil {
		return nil, cause
	}
	if u, cause := s.settled(ctx, d.Name); cause == nil && u.Record.ID == d.ID && u.Key != nil {
		return u.Key, nil
	}
	return nil, err
}

// StoreKey keeps a key for the database called name, which is to be made encrypted, or has replicas elsewhere and waits for its key here. Errors: *EncryptionRefusedError,
// *state.InvalidNameError, *state.DatabaseExistsError, *keyring.KeyExistsError, and those of the disk.
func (s *Server) StoreKey(ctx context.Context, name string, key *[secret.KeyBytes]byte) error {
	if err := s.mayHandleKeys(ctx); err != nil {
		return &EncryptionRefusedError{Name: name, Cause: err}
	}
	if err := state.ValidateName(name); err != nil {
		return err
	}
	if d, ok := s.cluster.State().Database(name); ok && !s.lacksKey(d) {
		return &state.DatabaseExistsError{Name: d.Name}
	}
	err := s.keys.Store(ctx, KeyOf(s.config, name), key)
	if _, unavailable := errors.AsType[*keyring.SourceError](err); unavailable {
		return &EncryptionRefusedError{Name: name, Cause: err}
	}
	return err
}

// lacksKey tells whether this node is to have a replica of an encrypted database, and waits for its key.
func (s *Server) lacksKey(d *state.Database) bool {
	has, err := s.keys.Has(KeyOf(s.config, d.Name))
	return err == nil && !has && d.Encrypted && d.Topology.Has(s.NodeTag()) && len(d.Topology.Nodes()) > 1
}

// NewKey puts a key for a database, as random as the server has them, into key.
func (s *Server) NewKey(ctx context.Context, key *[secret.KeyBytes]byte) error {
	if err := s.mayHandleKeys(ctx); err != nil {
		return err
	}
	_, err := io.ReadFull(s.secrets, key[:])
	return err
}

// MemoryOfSecrets tells of the memory that decrypted pages are kept in.
func (s *Server) MemoryOfSecrets() secret.Stats { return s.decrypted.Stats() }

// forgetSecrets ends the keyring and the memory of decrypted pages. A reader that outlives its database keeps its pages.
func (s *Server) forgetSecrets() {
	s.keys.Close()
	if s.decrypted.Stats().UsedBytes == 0 {
		s.decrypted.Close()
	}
}
