package security

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// ClusterKey returns the keyring entry of the cluster key in a data directory. The cluster key
// encrypts the secrets in the cluster state. Like a database key, it is wrapped under the master
// key.
func ClusterKey(dataDir string) keyring.Database {
	return keyring.Database{Name: "(cluster secrets)", Dir: path.Join(dataDir, DirName)}
}

func (s *Service) loadClusterKey(ctx context.Context) error {
	key, err := s.opts.Keys.Load(ctx, ClusterKey(s.opts.Config.DataDir))
	s.clusterKey.Store(key)
	return err
}

// newClusterKey generates the key for a new cluster. It overwrites any existing key, which belongs
// to a cluster that this node has left.
func (s *Service) newClusterKey(ctx context.Context) error {
	key := new([secret.KeyBytes]byte)
	defer clear(key[:])
	_, _ = rand.Read(key[:]) // rand.Read crashes the process instead of returning an error
	return s.installClusterKey(ctx, key)
}

func (s *Service) installClusterKey(ctx context.Context, key *[secret.KeyBytes]byte) error {
	if err := s.opts.Keys.Replace(ctx, ClusterKey(s.opts.Config.DataDir), key); err != nil {
		return err
	}
	return s.loadClusterKey(ctx)
}

// seal encrypts a secret for storage in the cluster state. Decryption requires the same label, so
// that the ciphertext cannot be moved to another record.
func (s *Service) seal(label string, plain []byte) ([]byte, error) {
	aead, err := s.newAEAD()
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, plain, []byte(label)), nil
}

// SealTaskSecrets encrypts the secrets of a task or a connection string. The string scope
// identifies the database that they belong to, or the server; UnsealTaskSecrets can only decrypt
// them if it is given the same string. The label says "backup task" for all kinds of tasks, and
// cannot change, because stored secrets depend on it.
func (s *Service) SealTaskSecrets(scope string, plain []byte) ([]byte, error) {
	return s.seal("backup task of "+scope, plain)
}

// UnsealTaskSecrets decrypts the result of SealTaskSecrets.
func (s *Service) UnsealTaskSecrets(scope string, sealed []byte) ([]byte, error) {
	return s.unseal("backup task of "+scope, sealed)
}

func (s *Service) unseal(label string, sealed []byte) ([]byte, error) {
	aead, err := s.newAEAD()
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, sealed, []byte(label))
	if err != nil {
		return nil, fmt.Errorf("%s cannot be decrypted with the cluster key in %s: %w", label, s.FilePath(keyring.FileName), err)
	}
	return plain, nil
}

// newAEAD returns an AES-GCM cipher for the cluster key. It fails if this node does not have the
// key yet.
func (s *Service) newAEAD() (cipher.AEAD, error) {
	key := s.clusterKey.Load()
	if key == nil {
		return nil, errors.New("this node does not have the cluster key")
	}
	block, err := aes.NewCipher(key.Open()[:])
	if key.Close(); err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
