package values

import (
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// In the log and in the value store, the data of an encrypted database is sealed (encrypted) with
// keys that are derived from the database's encryption key. Cluster.Propose seals a command before
// it enters the log and opens (decrypts) its result, and views open what they read. Everything in
// between sees only opaque strings, so Writer.Apply needs no encryption key.
//
// A name is a compare-exchange key, the name of an identity, or a document ID. A sealed name is a
// string of digits and lower-case letters. It is deterministic and independent of the name's case,
// so that commands on the same name still find the same row. In the name of an atomic guard,
// GuardPrefix stays in plaintext, so that Writer.Apply can derive the guard's sealed name from a
// sealed document ID. A sealed value is a JSON string.

// Encryption provides the keys and randomness for sealing. It may be zero if there are no encrypted
// databases.
type Encryption struct {
	// Key returns the encryption key that all replicas of d share. If it fails, Cluster.Propose or
	// the View that needed the key returns the error.
	Key    func(d *state.Database) (*secret.Sealed, error)
	Random io.Reader // must be cryptographically secure
}

// nameEncoding encodes sealed names. It has no upper-case letters, because valueKey and GuardKey
// convert every name to lower case.
var nameEncoding = base32.NewEncoding("0123456789abcdefghijklmnopqrstuv").WithPadding(base32.NoPadding)

// Sealer seals and opens the names and values of one encrypted database. It is not safe for
// concurrent use, and must be closed.
type Sealer struct {
	keys   *crypt.ExternalKeys
	random io.Reader
}

// newSealer returns a Sealer for d, which must be encrypted.
func (e *Encryption) newSealer(d *state.Database) (*Sealer, error) {
	if e.Key == nil {
		return nil, fmt.Errorf("database %q is encrypted, and this node does not have its key", d.Name)
	}
	key, err := e.Key(d)
	if err != nil {
		return nil, fmt.Errorf("key of database %q: %w", d.Name, err)
	}
	defer key.Close()
	return &Sealer{keys: crypt.NewExternalKeys(key.Open(), d.ID), random: e.Random}, nil
}

// Close wipes the keys. It does nothing on a nil Sealer.
func (s *Sealer) Close() {
	if s != nil {
		s.keys.Wipe()
	}
}

// sealName seals a name. The result does not depend on the name's case.
func (s *Sealer) sealName(name string) string {
	prefix := ""
	if IsGuardKey(name) {
		prefix, name = GuardPrefix, name[len(GuardPrefix):]
	}
	return prefix + nameEncoding.EncodeToString(s.keys.AppendName(nil, []byte(unicode15.ToLower(name))))
}

// openName reverses sealName. It returns the name in lower case.
func (s *Sealer) openName(sealed string) (string, error) {
	prefix := ""
	if IsGuardKey(sealed) {
		prefix, sealed = GuardPrefix, sealed[len(GuardPrefix):]
	}
	b, err := nameEncoding.DecodeString(sealed)
	if err == nil {
		var ok bool
		if b, ok = s.keys.OpenName(nil, b); !ok {
			err = errWrongKey
		}
	}
	if err != nil {
		return "", &state.DecodeError{What: "name of an encrypted database", Cause: err}
	}
	return prefix + string(b), nil
}

var errWrongKey = errors.New("it was sealed with another key, or changed since")

// valueRole is the purpose of a sealed value. It is part of the associated data, so the value
// cannot be opened for another purpose.
type valueRole string

const (
	roleExchange valueRole = "compare-exchange "
	roleDocument valueRole = "document "
	roleVersion  valueRole = "version "
	roleWriteSet valueRole = "write set "
)

// sealValue seals a value together with its name, so that the name's original case is not lost.
// sealedName is the sealed form of that name; the value cannot be opened under any other name.
//
// The plaintext is the length of name as a uvarint, name, and value. The result is the ciphertext
// in base64, as a JSON string.
func (s *Sealer) sealValue(role valueRole, sealedName, name string, value []byte) (json.RawMessage, error) {
	var nonce [crypt.ExternalNonceBytes]byte
	if _, err := io.ReadFull(s.random, nonce[:]); err != nil {
		return nil, fmt.Errorf("generate a nonce: %w", err)
	}
	plain := append(binary.AppendUvarint(make([]byte, 0, len(name)+len(value)+binary.MaxVarintLen64), uint64(len(name))), name...)
	b := s.keys.AppendValue(nil, append(plain, value...), &nonce, []byte(string(role)+sealedName))
	text := make([]byte, 0, base64.StdEncoding.EncodedLen(len(b))+2)
	return append(base64.StdEncoding.AppendEncode(append(text, '"'), b), '"'), nil
}

// openValue reverses sealValue.
func (s *Sealer) openValue(role valueRole, sealedName string, text json.RawMessage) (name string, value json.RawMessage, err error) {
	b, err := base64.StdEncoding.DecodeString(strings.Trim(string(text), `"`))
	if err == nil {
		var ok bool
		if b, ok = s.keys.OpenValue(nil, b, []byte(string(role)+sealedName)); !ok {
			err = errWrongKey
		}
	}
	if err == nil {
		n, used := binary.Uvarint(b)
		if used > 0 && n <= uint64(len(b)-used) {
			b = b[used:]
			return string(b[:n]), json.RawMessage(b[n:]), nil
		}
		err = errors.New("its name is not terminated")
	}
	return "", nil, &state.DecodeError{What: "value of an encrypted database", Cause: err}
}

// sealableCommand is a Command that contains data of the database, which must be sealed if the
// database is encrypted.
type sealableCommand interface {
	Command
	seal(s *Sealer) (Command, error)
}

// Seal returns cmd with its names and values sealed for d, which must be encrypted. It also returns
// a Sealer for OpenResult, which the caller must close. The Sealer is nil if there was nothing to
// seal.
func (e *Encryption) Seal(d *state.Database, cmd Command) (Command, *Sealer, error) {
	sealable, ok := cmd.(sealableCommand)
	if !ok {
		return cmd, nil, nil
	}
	s, err := e.newSealer(d)
	if err != nil {
		return nil, nil, err
	}
	sealed, err := sealable.seal(s)
	if err != nil {
		s.Close()
		return nil, nil, err
	}
	return sealed, s, nil
}

func (c PutCompareExchange) seal(s *Sealer) (Command, error) {
	x, err := ExchangeWrite{Key: c.Key, Value: c.Value}.seal(s)
	c.Key, c.Value = x.Key, x.Value
	return c, err
}

func (c DeleteCompareExchange) seal(s *Sealer) (Command, error) {
	c.Key = s.sealName(c.Key)
	return c, nil
}

func (c NextIdentities) seal(s *Sealer) (Command, error) {
	requests := make([]IdentityRequest, len(c.Takes))
	for i, request := range c.Takes {
		requests[i] = IdentityRequest{Identity: s.sealName(request.Identity), Count: request.Count}
	}
	c.Takes = requests
	return c, nil
}

func (c SeedIdentity) seal(s *Sealer) (Command, error) {
	c.Identity = s.sealName(c.Identity)
	return c, nil
}

func (c Transaction) seal(s *Sealer) (Command, error) {
	var err error
	exchanges, documents := make([]ExchangeWrite, len(c.Exchanges)), make([]DocumentWrite, len(c.Documents))
	for i, x := range c.Exchanges {
		if exchanges[i], err = x.seal(s); err != nil {
			return nil, err
		}
	}
	for i, d := range c.Documents {
		if documents[i], err = d.seal(s); err != nil {
			return nil, err
		}
	}
	c.Exchanges, c.Documents = exchanges, documents
	return c, nil
}

func (c AppendWriteSet) seal(s *Sealer) (_ Command, err error) {
	c.Transactions = slices.Clone(c.Transactions)
	for i, t := range c.Transactions {
		if c.Transactions[i], err = t.seal(s); err != nil {
			return nil, err
		}
	}
	if len(c.Changes) == 0 {
		return c, nil
	}
	var nonce [crypt.ExternalNonceBytes]byte
	if _, err := io.ReadFull(s.random, nonce[:]); err != nil {
		return nil, fmt.Errorf("generate a nonce: %w", err)
	}
	c.Changes = s.keys.AppendValue(nil, c.Changes, &nonce, []byte(string(roleWriteSet)+c.Written))
	return c, nil
}

// open decrypts set in place.
func (set *WriteSet) open(s *Sealer) error {
	var ok bool
	if set.Changes, ok = s.keys.OpenValue(nil, set.Changes, []byte(string(roleWriteSet)+set.Written)); !ok {
		return &state.DecodeError{What: "write set of an encrypted database", Cause: errWrongKey}
	}
	return nil
}

func (x ExchangeWrite) seal(s *Sealer) (_ ExchangeWrite, err error) {
	sealed := s.sealName(x.Key)
	if x.Value != nil {
		x.Value, err = s.sealValue(roleExchange, sealed, x.Key, x.Value)
	}
	x.Key = sealed
	return x, err
}

func (d DocumentWrite) seal(s *Sealer) (_ DocumentWrite, err error) {
	sealed := s.sealName(d.ID)
	if d.Document != nil {
		d.Document, err = s.sealValue(roleDocument, sealed, d.ID, d.Document)
	}
	if err == nil && d.Version != nil {
		d.Version, err = s.sealValue(roleVersion, sealed, d.ID, d.Version)
	}
	d.ID = sealed
	return d, err
}

// open decrypts d in place. The ID of a deletion comes back in lower case.
func (d *DocumentWrite) open(s *Sealer) (err error) {
	if d.Version != nil {
		if _, d.Version, err = s.openValue(roleVersion, d.ID, d.Version); err != nil {
			return err
		}
	}
	if d.Document != nil {
		d.ID, d.Document, err = s.openValue(roleDocument, d.ID, d.Document)
		return err
	}
	d.ID, err = s.openName(d.ID)
	return err
}

// open decrypts x in place. The guard that a transaction writes is built while the log entry is
// applied, without the encryption key, so its value is plain JSON around the sealed document ID and
// not a sealed string. For such a guard, open decrypts x.Key and rebuilds the value from the
// document ID in it.
func (x *CompareExchange) open(s *Sealer) (err error) {
	if IsGuardKey(x.Key) && !strings.HasPrefix(string(x.Value), `"`) {
		if x.Key, err = s.openName(x.Key); err == nil {
			x.Value = guardValue(x.Key[len(GuardPrefix):])
		}
		return err
	}
	x.Key, x.Value, err = s.openValue(roleExchange, x.Key, x.Value)
	return err
}

// OpenResult decrypts the result of a sealed command for its proposer: the compare-exchange value,
// the names in a transaction conflict, and the name of an identity in a *state.InvalidCommandError.
// cmd is the command before it was sealed.
func (s *Sealer) OpenResult(r *Result, cmd state.Command) (err error) {
	if r.Exchange != nil && r.Exchange.Value != nil {
		stored := CompareExchange{Key: s.sealName(commandKey(cmd)), Value: r.Exchange.Value}
		if err := stored.open(s); err != nil {
			return err
		}
		opened := *r.Exchange
		opened.Value = stored.Value
		r.Exchange = &opened
	}
	switch rejected := r.Err.(type) { //nolint:errorlint // Apply returns the error unwrapped
	case *TransactionConflictError:
		opened := *rejected
		for _, name := range []*string{&opened.ID, &opened.Key} {
			if *name == "" {
				continue
			}
			if *name, err = s.openName(*name); err != nil {
				return err
			}
		}
		r.Transaction, r.Err = &TransactionOutcome{Conflict: &opened}, &opened
	case *state.InvalidCommandError:
		if name, err := s.openName(rejected.Field); err == nil {
			r.Err = &state.InvalidCommandError{Field: name, Reason: rejected.Reason}
		}
	}
	return nil
}
