package taskconfig

import (
	"encoding/json"
	"errors"
	"io"
	"maps"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// The first byte of stored secrets is one of these constants, and identifies the key that has
// sealed them. The secrets of backup tasks, ongoing tasks and connection strings are all sealed in
// the same way. The label that this file passes to the cipher says "backup task" for all of them,
// and cannot change, because stored secrets only decrypt with it. See ADR 0088.
const (
	sealedWithClusterKey  = 'c' // in a secured cluster
	sealedWithDatabaseKey = 'd' // in an unsecured cluster, for a task of an encrypted database
	storedAsPlaintext     = 'p' // otherwise, because there is no key that all nodes share
)

// secretsScope returns the string that binds secrets sealed with the cluster key to one database,
// so that they cannot be opened as the secrets of another. d is nil for a server-wide task.
func secretsScope(d *state.Database) string {
	if d == nil {
		return "all databases"
	}
	return "database " + d.ID
}

func (s *Service) seal(d *state.Database, secrets map[string]string) ([]byte, error) {
	if len(secrets) == 0 {
		return nil, nil
	}
	plain := state.MustMarshal(secrets)
	defer clear(plain)
	switch {
	case s.security != nil:
		sealed, err := s.security.SealTaskSecrets(secretsScope(d), plain)
		return append([]byte{sealedWithClusterKey}, sealed...), err
	case d == nil || !d.Encrypted:
		return append([]byte{storedAsPlaintext}, plain...), nil
	}
	var nonce [crypt.ExternalNonceBytes]byte
	if _, err := io.ReadFull(s.random, nonce[:]); err != nil {
		return nil, err
	}
	keys, err := s.externalKeys(d)
	if err != nil {
		return nil, err
	}
	defer keys.Wipe()
	return keys.AppendValue([]byte{sealedWithDatabaseKey}, plain, &nonce, []byte("backup task")), nil
}

// SealSecrets returns the secrets of a task or connection string of d in the form in which the
// cluster state stores them. That form is encrypted, unless there is no key that all nodes share
// (see storedAsPlaintext). d is nil for a server-wide task. The arguments old and stored hold the
// previous secrets, in plain and sealed form.
//
// If the secrets have not changed, SealSecrets returns stored, so that a task whose definition has
// not changed is not restarted. The exception is a secured cluster in which stored is not sealed
// with the cluster key yet: then the secrets are sealed again with that key.
func (s *Service) SealSecrets(d *state.Database, secrets, old map[string]string, stored []byte) ([]byte, error) {
	if len(secrets) > 0 && maps.Equal(secrets, old) && (s.security == nil || stored[0] == sealedWithClusterKey) {
		return stored, nil
	}
	return s.seal(d, secrets)
}

// OpenSecrets decrypts the result of SealSecrets.
func (s *Service) OpenSecrets(d *state.Database, stored []byte) (secrets map[string]string, err error) {
	if len(stored) == 0 {
		return nil, nil
	}
	var plain []byte
	switch format, sealed := stored[0], stored[1:]; {
	case format == storedAsPlaintext:
		plain = append(plain, sealed...)
	case format == sealedWithClusterKey && s.security != nil:
		plain, err = s.security.UnsealTaskSecrets(secretsScope(d), sealed)
	case format == sealedWithDatabaseKey && d != nil:
		plain, err = s.openWithDatabaseKey(d, sealed)
	default:
		err = errors.New("this node runs without the cluster key")
	}
	defer clear(plain)
	// the JSON error is dropped, because it could quote the secrets
	if err == nil && json.Unmarshal(plain, &secrets) != nil {
		return nil, errors.New("they are damaged")
	}
	return secrets, err
}

func (s *Service) openWithDatabaseKey(d *state.Database, sealed []byte) ([]byte, error) {
	keys, err := s.externalKeys(d)
	if err != nil {
		return nil, err
	}
	defer keys.Wipe()
	plain, ok := keys.OpenValue(nil, sealed, []byte("backup task"))
	if !ok {
		return nil, errors.New("the replicas of this encrypted database have different keys")
	}
	return plain, nil
}

// externalKeys derives the keys for data of the encrypted database d that is stored outside its
// files. The caller must wipe them.
func (s *Service) externalKeys(d *state.Database) (*crypt.ExternalKeys, error) {
	key, err := s.node.DatabaseKey(d)
	if err != nil {
		return nil, err
	}
	defer key.Close()
	return crypt.NewExternalKeys(key.Open(), d.ID), nil
}
