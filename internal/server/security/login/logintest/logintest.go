// Package logintest implements the individual steps of the client side of a login, for tests of the
// server.
package logintest

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

// Request returns a login request for the API key, encrypted to the server's public key, and a
// function that extracts the token from the response. The token is the first 72 bytes of the
// decrypted response; the function does not verify the response's MAC.
func Request(tb testing.TB, key string, serverKey []byte, origin string) (message []byte, extractToken func(response []byte) string) {
	tb.Helper()
	const label = "rookery login 1 request"
	parts := strings.Split(key, "-")
	id, err := hex.DecodeString(parts[1])
	must(tb, err)
	seed, err := hex.DecodeString(parts[2])
	must(tb, err)
	ephemeral, err := hpke.DHKEM(ecdh.X25519()).GenerateKey()
	must(tb, err)
	derive := hmac.New(sha256.New, seed)
	derive.Write([]byte("rookery key 1 sign"))
	fields := slices.Concat(id, ephemeral.PublicKey().Bytes())
	signature := ed25519.Sign(ed25519.NewKeyFromSeed(derive.Sum(nil)), slices.Concat([]byte(label), serverKey, fields, []byte(origin)))
	return Seal(tb, serverKey, slices.Concat(fields, signature)), func(response []byte) string {
		tb.Helper()
		plain, err := hpke.Open(ephemeral, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte("rookery login 1 response"), response)
		must(tb, err)
		return "rkt1." + base64.RawURLEncoding.EncodeToString(plain[:72])
	}
}

// Seal encrypts the content of a request to the server's public key, which requires no credentials.
// It prepends the 8-byte hint by which the server recognizes its key pair.
func Seal(tb testing.TB, serverKey, content []byte) []byte {
	tb.Helper()
	recipient, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(serverKey)
	must(tb, err)
	sealed, err := hpke.Seal(recipient, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte("rookery login 1 request"), content)
	must(tb, err)
	hint := sha256.Sum256(serverKey)
	return slices.Concat(hint[:8], sealed)
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
