package acme

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// Store persists accounts and states by name. Both contain private keys.
type Store interface {
	// Load returns the data saved under name, or nil if there is none.
	Load(name string) ([]byte, error)
	// Save stores data under name, and returns once it is durable.
	Save(ctx context.Context, name string, data []byte) error
}

// Dir is a Store that keeps one file per name. The directory must exist.
type Dir struct {
	FS   vfs.FS
	Path string
}

// Load reads the file for name. It returns nil if the file does not exist, and an error if other
// users can read it.
func (d Dir) Load(name string) ([]byte, error) {
	file := path.Join(d.Path, name+".json")
	switch info, err := d.FS.Stat(file); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err == nil && info.Shared:
		return nil, errcode.FilePermissions.Errorf("other users can read %s", file)
	}
	return vfs.ReadFile(d.FS, file)
}

// Save durably replaces the file for name.
func (d Dir) Save(_ context.Context, name string, data []byte) error {
	return vfs.WriteFileDurable(d.FS, path.Join(d.Path, name+".json"), data)
}

// account is the persistent form of an account with one CA.
type account struct {
	Key []byte // account key, PKCS #8
}

// State is the persistent state of the certificate for one set of domain names.
type State struct {
	Certificate []byte    `json:",omitempty"` // certificate chain and private key, PEM-encoded
	IssuedAt    time.Time `json:",omitzero"`
	RenewAt     time.Time `json:",omitzero"`
	AskAt       time.Time `json:",omitzero"` // when to fetch the renewal window again
	NotBefore   time.Time `json:",omitzero"` // when the CA's rate limit ends
	// the order in progress; nil if there is none
	Order *order `json:",omitempty"`
}

// order is an order in progress. Its status is not saved, but fetched from the CA.
type order struct {
	Key     []byte      // private key of the new certificate, PKCS #8
	URL     string      // empty if it is unknown whether the CA received the order
	Records []txtRecord // TXT records that the hook may have set
}

// txtRecord is a DNS TXT record.
type txtRecord struct{ Name, Value string }

// LoadState returns the state saved under name, which comes from Client.StateName. It returns the
// zero value if there is none.
func LoadState(store Store, name string) (s State, err error) {
	err = loadJSON(store, name, &s)
	return s, err
}

// KeyPair returns the certificate with its key, or nil if none has been issued yet.
func (s *State) KeyPair() (*cert.Pair, error) {
	if len(s.Certificate) == 0 {
		return nil, nil
	}
	return cert.ParsePair(s.Certificate, "", "the saved public certificate")
}

// IsDue reports whether Obtain has work to do at the given time.
func (s *State) IsDue(now time.Time) bool {
	return !now.Before(s.NotBefore) && (s.Order != nil || !now.Before(s.RenewAt) || !now.Before(s.AskAt))
}

func loadJSON(store Store, name string, dst any) error {
	data, err := store.Load(name)
	if err != nil || data == nil {
		return err
	}
	if err := json.Unmarshal(data, dst); err != nil {
		return fmt.Errorf("the saved ACME data %s is damaged: restore or delete it: %w", name, err)
	}
	return nil
}

func saveJSON(ctx context.Context, store Store, name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return store.Save(ctx, name, data)
}

func newKey() ([]byte, error) {
	key, err := cert.NewKey()
	if err != nil {
		return nil, err
	}
	return x509.MarshalPKCS8PrivateKey(key)
}

func parseKey(der []byte) (crypto.Signer, error) {
	key, _ := x509.ParsePKCS8PrivateKey(der) // key is nil on error
	if signer, ok := key.(crypto.Signer); ok {
		return signer, nil
	}
	return nil, errors.New("a saved ACME key is damaged: restore or delete its file")
}
