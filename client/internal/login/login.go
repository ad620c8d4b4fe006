package login

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"
)

const (
	// The labels are the HPKE info strings of the two messages of a login, so that a message of one
	// kind cannot be passed off as the other. The signature in a request also covers requestLabel.
	requestLabel  = "rookery login 1 request"
	responseLabel = "rookery login 1 response"

	// tokenBytes is the length of a token in a response, before Finish encodes it as text.
	tokenBytes = 72
	// grantBytes is the length of the part of a response that the server's MAC covers: the token,
	// and its lifetime in seconds.
	grantBytes = tokenBytes + 8
	// lifetimeMax caps the lifetime of a token, so that calculations with it cannot overflow.
	lifetimeMax = 24 * time.Hour
)

// ErrImpostor reports a response that was not produced for this request by a server of the cluster
// that issued the API key.
var ErrImpostor = errors.New("the server has not proved that it knows the API key: check the URL")

// A Key is a parsed API key.
type Key struct {
	// id identifies the key to the server. It is not secret.
	id []byte
	// signer signs login requests, which proves to the server that the client has the key.
	signer ed25519.PrivateKey
	// proofKey verifies the MAC of a response, which proves that the server belongs to the cluster
	// that issued the key.
	proofKey []byte
}

// ParseKey parses an API key. ok is false if text is malformed or fails its checksum, for example
// because of a typo.
//
// A key has the form rk1-ID-SEED-CHECKSUM, with 16, 32 and 4 bytes in hexadecimal. The seed is the
// secret, from which the signing key and the proof key are derived.
func ParseKey(text string) (k *Key, ok bool) {
	parts := strings.SplitN(text, "-", 4)
	if len(parts) != 4 || parts[0] != "rk1" {
		return nil, false
	}
	id, err1 := hex.DecodeString(parts[1])
	seed, err2 := hex.DecodeString(parts[2])
	sum := sha256.Sum256([]byte(strings.Join(parts[:3], "-")))
	if err1 != nil || err2 != nil || len(id) != 16 || len(seed) != 32 || parts[3] != hex.EncodeToString(sum[:4]) {
		return nil, false
	}
	return &Key{
		id: id, signer: ed25519.NewKeyFromSeed(mac(seed, []byte("rookery key 1 sign"))), proofKey: mac(seed, []byte("rookery key 1 proof")),
	}, true
}

// An Attempt holds the state of one login.
type Attempt struct {
	// Request is the body of POST /login: the first 8 bytes of the SHA-256 hash of the server's
	// public key, followed by the encrypted request.
	Request []byte

	key *Key
	// ephemeral is a key pair for this attempt only. The server encrypts its response to the public
	// half.
	ephemeral hpke.PrivateKey
}

// Begin starts a login to the server at origin (its scheme, host and port). serverKey is the public
// key that this server has presented.
func (k *Key) Begin(serverKey []byte, origin string) (*Attempt, error) {
	kem := hpke.DHKEM(ecdh.X25519())
	recipient, err := kem.NewPublicKey(serverKey)
	if err != nil {
		return nil, err
	}
	ephemeral, err := kem.GenerateKey()
	if err != nil {
		return nil, err
	}
	sealed, err := hpke.Seal(recipient, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(requestLabel), k.requestPlaintext(ephemeral, serverKey, origin))
	if err != nil {
		return nil, err
	}
	serverKeyHash := sha256.Sum256(serverKey)
	return &Attempt{Request: slices.Concat(serverKeyHash[:8], sealed), key: k, ephemeral: ephemeral}, nil
}

// requestPlaintext returns the request before encryption: the ID of the API key, the ephemeral
// public key, and a signature that binds both to serverKey and origin.
func (k *Key) requestPlaintext(ephemeral hpke.PrivateKey, serverKey []byte, origin string) []byte {
	fields := slices.Concat(k.id, ephemeral.PublicKey().Bytes())
	return append(fields, ed25519.Sign(k.signer, slices.Concat([]byte(requestLabel), serverKey, fields, []byte(origin)))...)
}

// Finish verifies the server's response, and returns the token and its lifetime. The only possible
// error is ErrImpostor.
//
// The response is encrypted to the ephemeral key. It holds the token, its lifetime in seconds (8
// bytes, big endian), and a MAC over the request and those two, made with the proof key.
func (a *Attempt) Finish(response []byte) (token string, lifetime time.Duration, err error) {
	plain, err := hpke.Open(a.ephemeral, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(responseLabel), response)
	if err != nil || len(plain) < grantBytes || !hmac.Equal(plain[grantBytes:], mac(a.key.proofKey, a.Request, plain[:grantBytes])) {
		return "", 0, ErrImpostor
	}
	seconds := min(binary.BigEndian.Uint64(plain[tokenBytes:]), uint64(lifetimeMax/time.Second))
	return "rkt1." + base64.RawURLEncoding.EncodeToString(plain[:tokenBytes]), time.Duration(seconds) * time.Second, nil
}

// mac returns the HMAC-SHA256 of the concatenated parts.
func mac(key []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, key)
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}
