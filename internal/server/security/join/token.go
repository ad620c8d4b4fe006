package join

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base32"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

const (
	tokenPrefix    = "rkj1-"
	authorityBytes = 20
	secretBytes    = 18
	checksumBytes  = 2
)

var tokenEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// Token authorizes a node to join one cluster. It also identifies that cluster's CA to the node, by
// a truncated SHA-256 hash of the CA's public key.
type Token struct {
	caKeyHash [authorityBytes]byte
	secret    [secretBytes]byte
}

// NewToken returns a random token for the cluster with the given CA.
func NewToken(authority *x509.Certificate) Token {
	t := Token{caKeyHash: authorityHash(authority)}
	_, _ = rand.Read(t.secret[:]) // rand.Read crashes the process instead of returning an error
	return t
}

// ParseToken parses the output of Text. The error is a *errcode.Error, and does not contain the
// text.
func ParseToken(text string) (t Token, err error) {
	rest, ok := strings.CutPrefix(unicode15.ToLower(strings.TrimSpace(text)), tokenPrefix)
	raw, err := tokenEncoding.DecodeString(strings.Replace(rest, "-", "", 1))
	if !ok || err != nil || len(raw) != authorityBytes+secretBytes+checksumBytes {
		return t, errcode.TokenMalformed.Errorf("a join token is %q and two groups of 32 characters, and this one has %d characters in all",
			tokenPrefix, len(text))
	}
	copy(t.caKeyHash[:], raw)
	copy(t.secret[:], raw[authorityBytes:])
	if !bytes.HasSuffix(raw, t.sum()[:checksumBytes]) {
		return Token{}, errcode.TokenMalformed.Errorf("the join token has a typo")
	}
	return t, nil
}

// Text returns the token as the secret string that is given to the user: tokenPrefix, the CA's key
// hash, "-", and then the secret with a checksum that reveals typos. Both parts are 32 characters
// of base32.
func (t Token) Text() string {
	return tokenPrefix + tokenEncoding.EncodeToString(t.caKeyHash[:]) + "-" +
		tokenEncoding.EncodeToString(slices.Concat(t.secret[:], t.sum()[:checksumBytes]))
}

// String returns a masked form, which keeps the token out of logs.
func (Token) String() string { return tokenPrefix + "***" }

// Hash returns the hash of the token that the cluster stores. It omits the bytes that Text uses as
// the checksum.
func (t Token) Hash() string { return hex.EncodeToString(t.sum()[checksumBytes:]) }

// MatchesAuthority reports whether the token belongs to the cluster with the given CA.
func (t Token) MatchesAuthority(authority *x509.Certificate) bool {
	return t.caKeyHash == authorityHash(authority)
}

// sum returns the SHA-256 hash of the token. Its first checksumBytes bytes are the checksum in
// Text, and the rest is Hash.
func (t Token) sum() []byte {
	sum := sha256.Sum256(slices.Concat(t.caKeyHash[:], t.secret[:]))
	return sum[:]
}

func authorityHash(authority *x509.Certificate) [authorityBytes]byte {
	sum := sha256.Sum256(authority.RawSubjectPublicKeyInfo)
	return [authorityBytes]byte(sum[:])
}
