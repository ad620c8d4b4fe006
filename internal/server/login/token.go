package login

import (
	"crypto/hmac"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"strings"
	"time"
)

// Use is what a token is for. A token of one use is invalid for the other.
type Use string

// The uses.
const (
	Bearer  Use = "bearer"  // in the header Authorization
	Session Use = "session" // in the Studio's cookie
)

const tokenPrefix = "rkt1."

// Offsets in a token, which begins with the ID of its key.
const (
	tokenExpiresAt = 16 // seconds since 1970, big-endian
	tokenNonceAt   = 24
	tokenMACAt     = 40 // HMAC-SHA256 of the use and all before it
	tokenBytes     = 72
)

// Token shows that its bearer has logged in with a key. What it says counts only after Verify.
type Token [tokenBytes]byte

// NewToken returns a token that every holder of secret can verify.
func NewToken(use Use, key ID, expires time.Time, secret []byte) (t Token) {
	copy(t[:], key[:])
	binary.BigEndian.PutUint64(t[tokenExpiresAt:], uint64(expires.Unix()))
	_, _ = rand.Read(t[tokenNonceAt:tokenMACAt]) // never fails
	copy(t[tokenMACAt:], mac(secret, []byte(use), t[:tokenMACAt]))
	return t
}

// ParseToken reads what Text returns.
func ParseToken(text string) (t Token, ok bool) {
	text, ok = strings.CutPrefix(text, tokenPrefix)
	if !ok || len(text) != base64.RawURLEncoding.EncodedLen(tokenBytes) {
		return t, false
	}
	n, err := base64.RawURLEncoding.Decode(t[:], []byte(text))
	return t, err == nil && n == tokenBytes // the decoder skips line breaks
}

// Text returns the token as it is sent.
func (t Token) Text() string { return tokenPrefix + base64.RawURLEncoding.EncodeToString(t[:]) }

// Key returns the key that the token was issued for.
func (t Token) Key() ID { return ID(t[:tokenExpiresAt]) }

// Expires returns the first moment at which the token is invalid.
func (t Token) Expires() time.Time {
	return time.Unix(int64(binary.BigEndian.Uint64(t[tokenExpiresAt:])), 0).UTC()
}

// Nonce tells the token from all others. It is not secret.
func (t Token) Nonce() []byte { return t[tokenNonceAt:tokenMACAt] }

// Verify tells whether the token was made with secret, and for this use.
func (t Token) Verify(use Use, secret []byte) bool {
	return hmac.Equal(t[tokenMACAt:], mac(secret, []byte(use), t[:tokenMACAt]))
}
