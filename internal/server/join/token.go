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

	"github.com/rookerydb/rookery/internal/server/mistake"
)

const (
	tokenPrefix    = "rkj1-"
	authorityBytes = 20
	secretBytes    = 18
	checksumBytes  = 2
)

var alphabet = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// Token lets a node into one cluster, and tells the node which cluster that is.
type Token struct {
	authority [authorityBytes]byte
	secret    [secretBytes]byte
}

// NewToken returns a token for the cluster of an authority.
func NewToken(authority *x509.Certificate) Token {
	t := Token{authority: hashOf(authority)}
	_, _ = rand.Read(t.secret[:]) // never fails: it ends the process instead
	return t
}

// ParseToken reads what Text wrote. The error, a *mistake.Error, does not repeat the text.
func ParseToken(text string) (t Token, err error) {
	rest, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(text)), tokenPrefix)
	raw, err := alphabet.DecodeString(strings.Replace(rest, "-", "", 1))
	if !ok || err != nil || len(raw) != authorityBytes+secretBytes+checksumBytes {
		return t, mistake.TokenTypo.Errorf("a join token is %q and two groups of 32 characters, and this one has %d characters in all", tokenPrefix, len(text))
	}
	copy(t.authority[:], raw)
	copy(t.secret[:], raw[authorityBytes:])
	if !bytes.HasSuffix(raw, t.sum()[:checksumBytes]) {
		return Token{}, mistake.TokenTypo.Errorf("the join token has a typo")
	}
	return t, nil
}

// Text returns the token for its holder.
func (t Token) Text() string {
	return tokenPrefix + alphabet.EncodeToString(t.authority[:]) + "-" + alphabet.EncodeToString(slices.Concat(t.secret[:], t.sum()[:checksumBytes]))
}

// String keeps the token out of logs.
func (Token) String() string { return tokenPrefix + "***" }

// Hash is what a cluster stores. It leaves out the bytes that are the checksum.
func (t Token) Hash() string { return hex.EncodeToString(t.sum()[checksumBytes:]) }

// Names tells whether the token is for the cluster of an authority.
func (t Token) Names(authority *x509.Certificate) bool { return t.authority == hashOf(authority) }

func (t Token) sum() []byte {
	sum := sha256.Sum256(slices.Concat(t.authority[:], t.secret[:]))
	return sum[:]
}

func hashOf(authority *x509.Certificate) [authorityBytes]byte {
	sum := sha256.Sum256(authority.RawSubjectPublicKeyInfo)
	return [authorityBytes]byte(sum[:])
}
