package keyring

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// masterKey is the master key in memory.
type masterKey struct {
	id  [crypt.MasterIDBytes]byte
	key *secret.Sealed
}

// withMaster calls fn with the master key while holding k.sem. It first fetches the key from its
// source if necessary.
func (k *Keyring) withMaster(ctx context.Context, fn func(m *masterKey) error) error {
	select {
	case <-k.sem:
	case <-ctx.Done():
		return fmt.Errorf("wait for the keyring: %w", ctx.Err())
	}
	defer func() { k.sem <- struct{}{} }()
	if k.master == nil {
		if err := k.fetchMaster(ctx); err != nil {
			return err
		}
	}
	return fn(k.master)
}

// fetchMaster reads the master key from its source. If the last attempt failed less than
// fetchRetryDelay ago, it returns that error instead.
func (k *Keyring) fetchMaster(ctx context.Context) error {
	if k.fetchErr != nil && k.options.Now().Before(k.fetchErrUntil) {
		return k.fetchErr
	}
	key := new([crypt.KeyBytes]byte)
	defer clear(key[:])
	k.fetchErr = k.readMaster(ctx, key)
	if k.fetchErr != nil {
		err := k.fetchErr
		// Do not cache a cancellation, which says nothing about the source.
		if k.fetchErrUntil = k.options.Now().Add(fetchRetryDelay); ctx.Err() != nil {
			k.fetchErr = nil
		}
		return err
	}
	m, err := k.newMaster(key)
	if err != nil {
		return err
	}
	k.setMaster(m)
	return nil
}

// setMaster destroys the current master key and replaces it with m, which may be nil.
func (k *Keyring) setMaster(m *masterKey) {
	if k.master != nil {
		k.master.key.Destroy()
	}
	k.master = m
}

// newMaster seals key in a masterKey. It takes ownership of key, which secret.Seal wipes.
func (k *Keyring) newMaster(key *[crypt.KeyBytes]byte) (*masterKey, error) {
	m := &masterKey{id: crypt.MasterID(key)}
	var err error
	m.key, err = secret.Seal(key, k.options.Random, k.options.Memory)
	if err != nil {
		return nil, fmt.Errorf("keep the master key in memory: %w", err)
	}
	return m, nil
}

// readMaster reads the master key from the configured source into key.
func (k *Keyring) readMaster(ctx context.Context, key *[crypt.KeyBytes]byte) error {
	switch source := &k.options.Master; {
	case source.Program != "":
		return source.runProgram(ctx, key)
	case source.Text != "":
		return readKey(key, []byte(source.Text), "setting Master.Key")
	default:
		return k.readMasterFile(key)
	}
}

// readMasterFile reads the master key file into key. If the file does not exist, it tries to create
// the file with a new key; see createMasterFile.
func (k *Keyring) readMasterFile(key *[crypt.KeyBytes]byte) error {
	master := &k.options.Master
	source := describeFile(master.Path)
	info, err := master.FS.Stat(master.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return k.createMasterFile(key)
	case err != nil:
		return &SourceError{Source: source, Reason: Unreadable, Err: err}
	case info.Shared:
		return &SourceError{Source: source, Reason: ReadableByOthers}
	case info.SizeBytes > masterTextBytesMax:
		return &SourceError{Source: source, Reason: TooLong, Bytes: masterTextBytesMax}
	}
	text, err := vfs.ReadFile(master.FS, master.Path)
	defer clear(text)
	if err != nil {
		return &SourceError{Source: source, Reason: Unreadable, Err: err}
	}
	return readKey(key, text, source)
}

// createMasterFile generates a new master key, but only if the options allow it and no wrapped key
// exists: the loss of a master key must be reported, not hidden by a new one. The file is the only
// copy of the new key, so the key is lost with the disk unless an operator backs it up.
func (k *Keyring) createMasterFile(key *[crypt.KeyBytes]byte) error {
	databasesWithKeys, err := k.databases()
	if err != nil {
		return err
	}
	if len(databasesWithKeys) > 0 || !k.options.Master.CreateIfMissing {
		return &SourceError{Source: describeFile(k.options.Master.Path), Reason: Missing}
	}
	if _, err := io.ReadFull(k.options.Random, key[:]); err != nil {
		return fmt.Errorf("generate a master key: %w", err)
	}
	return k.writeMasterFile(key)
}

func (k *Keyring) writeMasterFile(key *[crypt.KeyBytes]byte) error {
	text := append(base64.StdEncoding.AppendEncode(nil, key[:]), '\n')
	defer clear(text)
	if err := vfs.WriteFileDurable(k.options.Master.FS, k.options.Master.Path, text); err != nil {
		return fmt.Errorf("store the master key: %w", err)
	}
	return nil
}

func describeFile(name string) string { return fmt.Sprintf("master key file %q", name) }

// ReadKey parses text into key. The text must be 32 raw bytes, or 44 characters of base64 with an
// optional line ending. Otherwise ReadKey returns a *SourceError, in which source describes where
// text came from.
func ReadKey(key *[crypt.KeyBytes]byte, text []byte, source string) error {
	return readKey(key, text, source)
}

func readKey(key *[crypt.KeyBytes]byte, text []byte, source string) error {
	if len(text) == crypt.KeyBytes {
		copy(key[:], text)
		return nil
	}
	line := bytes.TrimSuffix(bytes.TrimSuffix(text, []byte("\n")), []byte("\r"))
	base64Bytes := base64.StdEncoding.EncodedLen(crypt.KeyBytes)
	switch {
	case len(line) > crypt.KeyBytes && len(line) < base64Bytes:
		return &SourceError{Source: source, Reason: WrongLength, Bytes: len(text)}
	case len(line) < base64Bytes:
		return &SourceError{Source: source, Reason: TooShort, Bytes: len(text)}
	case len(line) > base64Bytes:
		return &SourceError{Source: source, Reason: TooLong, Bytes: len(text)}
	}
	decoded := make([]byte, base64.StdEncoding.DecodedLen(base64Bytes))
	defer clear(decoded)
	n, err := base64.StdEncoding.Strict().Decode(decoded, line)
	if err != nil || n != crypt.KeyBytes {
		return &SourceError{Source: source, Reason: NotBase64}
	}
	copy(key[:], decoded)
	return nil
}
