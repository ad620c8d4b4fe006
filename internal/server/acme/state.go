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
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// Store keeps accounts and states by name. They have private keys.
type Store interface {
	// Load returns nil if nothing was saved.
	Load(name string) ([]byte, error)
	// Save returns when data is durable.
	Save(ctx context.Context, name string, data []byte) error
}

// Dir is a Store with a file for each name, in a directory that exists.
type Dir struct {
	FS   vfs.FS
	Path string
}

// Load implements Store.
func (d Dir) Load(name string) ([]byte, error) {
	file := path.Join(d.Path, name+".json")
	switch info, err := d.FS.Stat(file); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err == nil && info.Shared:
		return nil, mistake.SharedFile.Errorf("other users can read %s", file)
	}
	return vfs.ReadFile(d.FS, file)
}

// Save implements Store.
func (d Dir) Save(_ context.Context, name string, data []byte) error {
	return vfs.WriteFileDurable(d.FS, path.Join(d.Path, name+".json"), data)
}

// account is what is saved of an account with one authority.
type account struct {
	Key []byte // PKCS #8
}

// State is what is saved about one set of names.
type State struct {
	Certificate []byte    `json:",omitempty"` // chain and key as PEM
	IssuedAt    time.Time `json:",omitzero"`
	RenewAt     time.Time `json:",omitzero"`
	AskAt       time.Time `json:",omitzero"` // when to ask for the renewal window again
	NotBefore   time.Time `json:",omitzero"` // the end of a rate limit
	Order       *order    `json:",omitempty"`
}

// order is an order in progress. How far it is, the authority knows.
type order struct {
	Key     []byte   // of the next certificate, PKCS #8
	URL     string   // empty: the request may or may not have arrived
	Records []record // that the hook may have set
}

// record is a TXT record.
type record struct{ Name, Value string }

// LoadState returns the state of a name that Client.StateName gave; the zero value if there is none.
func LoadState(store Store, name string) (s State, err error) {
	err = load(store, name, &s)
	return s, err
}

// Pair returns the certificate; nil if there is none yet.
func (s *State) Pair() (*cert.Pair, error) {
	if len(s.Certificate) == 0 {
		return nil, nil
	}
	return cert.ParsePair(s.Certificate, "", "the saved public certificate")
}

// Due tells whether Obtain has something to do.
func (s *State) Due(now time.Time) bool {
	return !now.Before(s.NotBefore) && (s.Order != nil || !now.Before(s.RenewAt) || !now.Before(s.AskAt))
}

func load(store Store, name string, into any) error {
	data, err := store.Load(name)
	if err != nil || data == nil {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("the saved ACME data %s is damaged: restore or delete it: %w", name, err)
	}
	return nil
}

func save(ctx context.Context, store Store, name string, value any) error {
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
	key, _ := x509.ParsePKCS8PrivateKey(der) // nil then
	if signer, ok := key.(crypto.Signer); ok {
		return signer, nil
	}
	return nil, errors.New("a saved ACME key is damaged: restore or delete its file")
}
