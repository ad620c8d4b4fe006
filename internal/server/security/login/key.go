package login

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// KeyPrefix is the prefix of every API key. It lets secret scanners recognize keys.
const KeyPrefix = "rk1-"

// ID identifies an API key. It is not secret.
type ID [16]byte

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// ParseID parses the output of ID.String, in upper or lower case.
func ParseID(text string) (id ID, ok bool) {
	ok = decodeHex(id[:], text)
	return id, ok
}

// Key is an API key, including its secret. The server holds a Key only while it creates it, or
// while a user signs in with it.
type Key struct {
	ID ID
	// seed is the secret. The signing key (see Public) and the proof secret (see Proof) are derived
	// from it.
	seed [32]byte
}

// NewKey generates a key with crypto/rand. There is no way to create a key from a secret that a
// user has chosen.
func NewKey() (k Key) {
	_, _ = rand.Read(k.ID[:]) // never fails
	_, _ = rand.Read(k.seed[:])
	return k
}

// ParseKey parses the output of Key.Text. It returns false for anything else, such as a key with a
// typo. It verifies the prefix and the checksum by formatting the parsed key and comparing the
// result with text.
func ParseKey(text string) (k Key, ok bool) {
	parts := strings.SplitN(text, "-", 4)
	if len(parts) != 4 || !decodeHex(k.ID[:], parts[1]) || !decodeHex(k.seed[:], parts[2]) || !hmac.Equal([]byte(k.Text()), []byte(text)) {
		return Key{}, false
	}
	return k, true
}

// Text returns the full secret form of the key: prefix, ID, seed and checksum.
func (k Key) Text() string {
	text := KeyPrefix + k.ID.String() + "-" + hex.EncodeToString(k.seed[:])
	sum := sha256.Sum256([]byte(text))
	return text + "-" + hex.EncodeToString(sum[:4])
}

// String masks the secret, in case a key is ever printed.
func (k Key) String() string { return KeyPrefix + k.ID.String() + "-***" }

// Public returns the public key that verifies the key holder's signatures. The cluster stores it
// instead of the seed, because the public key is not enough to log in.
func (k Key) Public() ed25519.PublicKey {
	return ed25519.NewKeyFromSeed(mac(k.seed[:], []byte("rookery key 1 sign"))).Public().(ed25519.PublicKey)
}

// Proof returns the secret with which a server authenticates itself to the key's holder.
func (k Key) Proof() []byte { return mac(k.seed[:], []byte("rookery key 1 proof")) }

func mac(key []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, key)
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

// decodeHex decodes text into dst, and reports whether text is valid hex for exactly len(dst)
// bytes.
func decodeHex(dst []byte, text string) bool {
	if len(text) != hex.EncodedLen(len(dst)) {
		return false
	}
	_, err := hex.Decode(dst, []byte(text))
	return err == nil
}
