package security

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/server/keyring"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// ClusterKey says where a data directory keeps the key that encrypts the secrets in the cluster's state. Like the key of a database, it is wrapped by the master key.
func ClusterKey(dataDir string) keyring.Database {
	return keyring.Database{Name: "(cluster secrets)", Dir: path.Join(dataDir, DirName)}
}

func (s *Service) loadClusterKey(ctx context.Context) error {
	key, err := s.o.Keys.Load(ctx, ClusterKey(s.o.Config.DataDir))
	s.clusterKey.Store(key)
	return err
}

// newClusterKey begins a cluster. A key that is there belongs to one that this node has left.
func (s *Service) newClusterKey(ctx context.Context) error {
	key := new([secret.KeyBytes]byte)
	defer clear(key[:])
	_, _ = rand.Read(key[:]) // never fails: it ends the process instead
	return s.useClusterKey(ctx, key)
}

func (s *Service) useClusterKey(ctx context.Context, key *[secret.KeyBytes]byte) error {
	if err := s.o.Keys.Replace(ctx, ClusterKey(s.o.Config.DataDir), key); err != nil {
		return err
	}
	return s.loadClusterKey(ctx)
}

// seal encrypts a secret for the cluster's state. It only opens under the same label, so that it cannot be moved to another record.
func (s *Service) seal(label string, plain []byte) ([]byte, error) {
	aead, err := s.cipher()
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, plain, []byte(label)), nil
}

// SealBackup encrypts the credentials and the key of a backup task. They open only for the same owner.
func (s *Service) SealBackup(owner string, plain []byte) ([]byte, error) {
	return s.seal("backup task of "+owner, plain)
}

// UnsealBackup undoes SealBackup.
func (s *Service) UnsealBackup(owner string, sealed []byte) ([]byte, error) {
	return s.unseal("backup task of "+owner, sealed)
}

func (s *Service) unseal(label string, sealed []byte) ([]byte, error) {
	aead, err := s.cipher()
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, sealed, []byte(label))
	if err != nil {
		return nil, fmt.Errorf("%s does not open with the cluster key in %s: %w", label, s.File(keyring.FileName), err)
	}
	return plain, nil
}

func (s *Service) cipher() (cipher.AEAD, error) {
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
