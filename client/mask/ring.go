package mask

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
)

// SecretBytes is the length of [Key.Secret]. RFC 5297 requires two AES-256 keys.
const SecretBytes = 64

// keysMax limits the number of keys in a ring. Each key adds one decryption to the cost of
// rejecting an invalid string.
const keysMax = 64

// A Key is a secret with a version number that identifies it. A newer key must have a higher
// version.
type Key struct {
	Version uint32
	Secret  []byte // SecretBytes random bytes; protect them like a password
}

// NewSecret returns a new random secret for a [Key].
func NewSecret() []byte {
	secret := make([]byte, SecretBytes)
	_, _ = rand.Read(secret) // documented never to fail
	return secret
}

// ErrInvalid is returned by [Ring.Unmask] for a string that was not produced with any key of the
// ring. It deliberately gives no details, which could help an attacker.
var ErrInvalid = errors.New("not a valid masked ID")

// A KeyError reports that the keys passed to [NewRing] are invalid. Version identifies the invalid
// key, and is 0 if the number of keys is wrong. Want describes the problem.
type KeyError struct {
	Version uint32
	Want    string
}

func (e *KeyError) Error() string { return fmt.Sprintf("key %d: %s", e.Version, e.Want) }

// An IDError reports that an ID cannot be masked because it is empty or too long.
type IDError struct{ Bytes int }

func (e *IDError) Error() string {
	return fmt.Sprintf("the ID has %d bytes, but must have 1 to %d", e.Bytes, idBytesMax)
}

// A Ring is a set of keys. It masks with its newest key and unmasks with any of them, so a key can
// be rotated while strings made with the old key are still in use.
//
// A Ring is immutable and safe for concurrent use by multiple goroutines.
type Ring struct {
	keys []ringKey // the newest key is first
}

type ringKey struct {
	version uint32
	cipher  *siv
}

// NewRing returns a Ring with 1 to 64 keys, given in any order. The key with the highest version is
// used for masking. Any error is a [*KeyError].
func NewRing(keys ...Key) (*Ring, error) {
	if len(keys) == 0 || len(keys) > keysMax {
		return nil, &KeyError{Want: fmt.Sprintf("a ring must have 1 to %d keys, not %d", keysMax, len(keys))}
	}
	r := &Ring{}
	seen := map[uint32]bool{}
	for _, k := range keys {
		if seen[k.Version] {
			return nil, &KeyError{k.Version, "two keys have this version"}
		}
		seen[k.Version] = true
		if len(k.Secret) != SecretBytes {
			return nil, &KeyError{k.Version, fmt.Sprintf("a secret has %d bytes, not %d", SecretBytes, len(k.Secret))}
		}
		if bytes.Equal(k.Secret, make([]byte, SecretBytes)) {
			return nil, &KeyError{k.Version, "its secret is all zeros: create one with NewSecret"}
		}
		cipher, err := newSIV(k.Secret)
		if err != nil {
			return nil, &KeyError{k.Version, err.Error()}
		}
		added := ringKey{k.Version, cipher}
		if len(r.keys) > 0 && k.Version > r.keys[0].version {
			r.keys = append([]ringKey{added}, r.keys...)
		} else {
			r.keys = append(r.keys, added)
		}
	}
	return r, nil
}

// Mask returns the masked form of id. The result contains only Base58 letters and digits, so it
// never needs escaping. Any error is an [*IDError].
//
// The result has 44 characters for an ID of up to 15 bytes, and 66 for up to 31 bytes. In general,
// for an ID of n bytes, its length is
//
//	ceil((16 + 16*ceil((n+1)/16)) * 8 / log2(58))
func (r *Ring) Mask(id string) (string, error) {
	if len(id) == 0 || len(id) > idBytesMax {
		return "", &IDError{len(id)}
	}
	k := r.keys[0]
	return encodeBase58(k.cipher.seal(pad(id), k.associatedData())), nil
}

// Unmask returns the ID that text represents, and the version of the key that masked it. If that is
// not the newest version, the caller should mask the ID again and use the new string. The only
// possible error is [ErrInvalid].
func (r *Ring) Unmask(text string) (id string, version uint32, err error) {
	sealed, ok := decodeBase58(text)
	if !ok || len(sealed) < idOffset+padBlockBytes || (len(sealed)-idOffset)%padBlockBytes != 0 {
		return "", 0, ErrInvalid
	}
	for _, k := range r.keys {
		padded, ok := k.cipher.open(sealed, k.associatedData())
		if !ok {
			continue
		}
		id, ok := unpad(padded)
		if !ok {
			break
		}
		return id, k.version, nil
	}
	return "", 0, ErrInvalid
}

// associatedData returns the associated data that is authenticated with the ID: the key version.
func (k ringKey) associatedData() []byte { return binary.BigEndian.AppendUint32(nil, k.version) }

// pad returns id followed by padMarker, and by zeros up to a multiple of padBlockBytes.
func pad(id string) []byte {
	padded := make([]byte, (len(id)/padBlockBytes+1)*padBlockBytes)
	copy(padded, id)
	padded[len(id)] = padMarker
	return padded
}

// unpad is the inverse of pad. It runs on authenticated data, so only a holder of the key can
// produce invalid padding.
func unpad(padded []byte) (string, bool) {
	end := bytes.LastIndexByte(padded, padMarker)
	if end <= 0 || end > idBytesMax || len(padded)-end > padBlockBytes || len(bytes.Trim(padded[end+1:], "\x00")) > 0 {
		return "", false
	}
	return string(padded[:end]), true
}
