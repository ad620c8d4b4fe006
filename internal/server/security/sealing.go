package security

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"path"

	"github.com/rookerydb/rookery/internal/server/keyring"
)

// ClusterKey says where a data directory keeps the key that encrypts the secrets in the cluster's state. Like the key of a database, it is wrapped by the master key.
func ClusterKey(dataDir string) keyring.Database {
	return keyring.Database{Name: "(cluster secrets)", Dir: path.Join(dataDir, DirName)}
}

func (s *Service) loadClusterKey(ctx context.Context) error {
	at := ClusterKey(s.o.Config.DataDir)
	key, err := s.o.Keys.Load(ctx, at)
	if _, missing := errors.AsType[*keyring.KeyMissingError](err); missing && !s.state().Secured() {
		key, err = s.o.Keys.Create(ctx, at)
	}
	s.clusterKey.Store(key)
	return err
}

// seal encrypts a secret for the cluster's state. It only opens under the same label, so that it cannot be moved to another record.
func (s *Service) seal(label string, secret []byte) ([]byte, error) {
	aead, err := s.cipher()
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, secret, []byte(label)), nil
}

func (s *Service) unseal(label string, sealed []byte) ([]byte, error) {
	aead, err := s.cipher()
	if err != nil {
		return nil, err
	}
	secret, err := aead.Open(nil, nil, sealed, []byte(label))
	if err != nil {
		return nil, fmt.Errorf("%s does not open with the cluster key in %s: %w", label, s.File(keyring.FileName), err)
	}
	return secret, nil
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
