package security

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

const (
	// SecretBytesMax limits the size of a secret. It is enough for a key file with a certificate
	// chain. Every snapshot of the cluster state contains all secrets.
	SecretBytesMax = 64 << 10
	// secretNameBytesMax is enough for a name with a few levels, such as backup/shop/s3.
	secretNameBytesMax = 128
)

// Secrets is the cluster's store for cloud credentials, connection strings and passphrases. It
// implements redact.Source.
type Secrets struct {
	service *Service
	table   table[storedSecret] // by name
}

type storedSecret struct {
	Sealed    []byte
	UpdatedAt time.Time
	UpdatedBy string
}

// SecretInfo is the metadata of a secret, which is all that users can read of it.
type SecretInfo struct {
	Name      string
	UpdatedAt time.Time
	UpdatedBy string
}

// Secrets returns the secret store.
func (s *Service) Secrets() *Secrets {
	return &Secrets{service: s, table: table[storedSecret]{kind: "secret"}}
}

// secretLabel returns the label for sealing a secret. It prevents a value from being decrypted
// under another name, and other sealed records from being decrypted as secrets.
func secretLabel(name string) string { return "secret " + name }

// Put creates or replaces a secret. The argument updatedBy is the caller's name, and requestID may
// be empty.
func (store *Secrets) Put(ctx context.Context, requestID, updatedBy, name string, value redact.Value) error {
	if err := CheckSecretName(name); err != nil {
		return err
	}
	plain := []byte(value.Reveal())
	defer clear(plain)
	if len(plain) == 0 || len(plain) > SecretBytesMax {
		return fault.Errorf(fault.Invalid,
			"the value of secret %q has %d bytes: expected 1 to %d",
			name, len(plain), SecretBytesMax)
	}
	sealed, err := store.service.seal(secretLabel(name), plain)
	if err != nil {
		return err
	}
	return store.service.applyChanges(ctx, requestID, store.table.put(name, storedSecret{Sealed: sealed, UpdatedAt: store.service.opts.Now().UTC(), UpdatedBy: updatedBy}))
}

// Secret returns the decrypted value of the named secret.
func (store *Secrets) Secret(name string) (redact.Value, error) {
	r, err := store.find(name)
	if err != nil {
		return redact.Value{}, err
	}
	plain, err := store.service.unseal(secretLabel(name), r.value.Sealed)
	defer clear(plain)
	return redact.New(string(plain)), err
}

// Delete deletes a secret. An unknown name is an error, so that a typo does not look like a
// successful deletion.
func (store *Secrets) Delete(ctx context.Context, requestID, name string) error {
	if _, err := store.find(name); err != nil {
		return err
	}
	return store.service.applyChanges(ctx, requestID, store.table.remove(name))
}

// List returns the metadata of all secrets, sorted by name.
func (store *Secrets) List() (list []SecretInfo) {
	for name, r := range store.table.rows(store.service.state()) {
		list = append(list, SecretInfo{Name: name, UpdatedAt: r.value.UpdatedAt, UpdatedBy: r.value.UpdatedBy})
	}
	slices.SortFunc(list, func(a, b SecretInfo) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

func (store *Secrets) find(name string) (row[storedSecret], error) {
	r, ok := store.table.rows(store.service.state())[name]
	if !ok {
		return r, cmp.Or(CheckSecretName(name), errcode.UnknownSecret.Errorf("secret %q does not exist", name))
	}
	return r, nil
}

// CheckSecretName returns an error if name is not a valid secret name. The error does not quote the
// name, which may be a secret value passed by accident.
func CheckSecretName(name string) error {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/"
	if name == "" || len(name) > secretNameBytesMax || strings.Trim(name, allowed) != "" {
		return fault.Errorf(fault.Invalid,
			"a secret needs a name of 1 to %d characters: ASCII letters, digits and . _ - /",
			secretNameBytesMax)
	}
	return nil
}
