package remote

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
)

// This file implements the client side of an API key login, as specified in ADR 0068. The Go client
// has its own implementation, since it shares no code with the server.

const (
	// The two login messages are encrypted with HPKE (hybrid public key encryption, RFC 9180). The
	// labels are their HPKE info strings.
	requestLabel  = "rookery login 1 request"
	responseLabel = "rookery login 1 response"

	// tokenBytes is the size of a token before it is encoded as text.
	tokenBytes = 72
	// the token and its 8-byte lifetime: the part of the login response that the server's HMAC
	// covers
	grantBytes = tokenBytes + 8
)

var errServerProof = errors.New("the server has not proved that it knows the API key: check the URL")

// apiKey is a parsed API key. signer and proofKey are both derived from the key's seed. signer
// signs the login request. proofKey verifies the HMAC in the response, with which the server proves
// that it knows the key too.
type apiKey struct {
	id       []byte
	signer   ed25519.PrivateKey
	proofKey []byte
}

// parseKey parses a key of the form rk1-<ID>-<seed>-<checksum>, whose parts are hexadecimal. The
// checksum is the first four bytes of the SHA-256 hash of the text before it.
func parseKey(text string) (k apiKey, ok bool) {
	parts := strings.SplitN(strings.TrimSpace(text), "-", 4)
	if len(parts) != 4 || parts[0] != "rk1" {
		return k, false
	}
	id, idErr := hex.DecodeString(parts[1])
	seed, seedErr := hex.DecodeString(parts[2])
	sum := sha256.Sum256([]byte(strings.Join(parts[:3], "-")))
	if idErr != nil || seedErr != nil || len(id) != 16 || len(seed) != 32 || parts[3] != hex.EncodeToString(sum[:4]) {
		return k, false
	}
	return apiKey{
		id: id, signer: ed25519.NewKeyFromSeed(mac(seed, []byte("rookery key 1 sign"))), proofKey: mac(seed, []byte("rookery key 1 proof")),
	}, true
}

// beginLogin returns a login request for the node at origin whose public key is serverKey, and a
// function that verifies the response and extracts the token. Both messages are encrypted with
// HPKE:
//
//	request:  first 8 bytes of SHA-256(serverKey), encrypted(key ID, one-time public key, signature)
//	response: encrypted(token, lifetime, HMAC of request, token and lifetime)
//
// The request is encrypted to serverKey, and the response to the one-time key.
func (k apiKey) beginLogin(serverKey []byte, origin string) (request []byte, finish func(response []byte) (string, error), err error) {
	kem := hpke.DHKEM(ecdh.X25519())
	recipient, err := kem.NewPublicKey(serverKey)
	if err != nil {
		return nil, nil, errServerProof
	}
	ephemeral, err := kem.GenerateKey()
	if err != nil {
		return nil, nil, err
	}
	fields := slices.Concat(k.id, ephemeral.PublicKey().Bytes())
	signature := ed25519.Sign(k.signer, slices.Concat([]byte(requestLabel), serverKey, fields, []byte(origin)))
	sealed, err := hpke.Seal(recipient, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(requestLabel), slices.Concat(fields, signature))
	if err != nil {
		return nil, nil, errServerProof
	}
	hint := sha256.Sum256(serverKey)
	request = slices.Concat(hint[:8], sealed)
	return request, func(response []byte) (string, error) {
		plain, err := hpke.Open(ephemeral, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(responseLabel), response)
		if err != nil || len(plain) < grantBytes || !hmac.Equal(plain[grantBytes:], mac(k.proofKey, request, plain[:grantBytes])) {
			return "", errServerProof
		}
		return "rkt1." + base64.RawURLEncoding.EncodeToString(plain[:tokenBytes]), nil
	}, nil
}

func mac(key []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, key)
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}
