package login

import (
	"crypto/hmac"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"strings"
	"time"
)

// Use is the purpose of a token. A token issued for one use is invalid for the other.
type Use string

// The uses.
const (
	Bearer  Use = "bearer"  // in the Authorization header
	Session Use = "session" // in the Studio's cookie
)

const tokenPrefix = "rkt1."

// Offsets in a token, which starts with the ID of its API key.
const (
	tokenExpiresOffset = 16 // Unix time in seconds, big-endian
	tokenNonceOffset   = 24
	tokenMACOffset     = 40 // HMAC-SHA256 of the use and all preceding bytes
	tokenBytes         = 72
)

// Token proves that its bearer has logged in with an API key. Its fields must not be trusted until
// Verify succeeds.
type Token [tokenBytes]byte

// NewToken returns a token that can be verified with secret.
func NewToken(use Use, key ID, expires time.Time, secret []byte) (t Token) {
	copy(t[:], key[:])
	binary.BigEndian.PutUint64(t[tokenExpiresOffset:], uint64(expires.Unix()))
	_, _ = rand.Read(t[tokenNonceOffset:tokenMACOffset]) // never fails
	copy(t[tokenMACOffset:], mac(secret, []byte(use), t[:tokenMACOffset]))
	return t
}

// ParseToken parses the output of Token.Text. It does not verify the token.
func ParseToken(text string) (t Token, ok bool) {
	text, ok = strings.CutPrefix(text, tokenPrefix)
	if !ok || len(text) != base64.RawURLEncoding.EncodedLen(tokenBytes) {
		return t, false
	}
	n, err := base64.RawURLEncoding.Decode(t[:], []byte(text))
	return t, err == nil && n == tokenBytes // check n because the decoder skips line breaks
}

// Text returns the token in the form that clients send.
func (t Token) Text() string { return tokenPrefix + base64.RawURLEncoding.EncodeToString(t[:]) }

// Key returns the ID of the API key that the token was issued for.
func (t Token) Key() ID { return ID(t[:tokenExpiresOffset]) }

// Expires returns the first moment at which the token is invalid.
func (t Token) Expires() time.Time {
	return time.Unix(int64(binary.BigEndian.Uint64(t[tokenExpiresOffset:])), 0).UTC()
}

// Nonce returns the random bytes that make the token unique. They are not secret.
func (t Token) Nonce() []byte { return t[tokenNonceOffset:tokenMACOffset] }

// Verify reports whether the token was created with secret for the given use.
func (t Token) Verify(use Use, secret []byte) bool {
	return hmac.Equal(t[tokenMACOffset:], mac(secret, []byte(use), t[:tokenMACOffset]))
}
