package login

import (
	"bytes"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"
)

// The sizes of the two messages. They do not depend on the API key or on the account that it
// belongs to.
//
// A request consists of a hint that identifies the server's key pair, HPKE's encapsulated key, the
// encrypted content (the API key's ID, the client's ephemeral public key and a signature), and the
// AES-GCM authentication tag. A response consists of the encapsulated key, the encrypted content
// (the token, its lifetime in seconds and a MAC), and the authentication tag.
const (
	RequestBytes  = hintBytes + publicKeyBytes + len(ID{}) + publicKeyBytes + ed25519.SignatureSize + tagBytes
	ResponseBytes = publicKeyBytes + tokenBytes + 8 + sha256.Size + tagBytes
)

const (
	hintBytes      = 8  // prefix of the SHA-256 hash of the server's public key
	publicKeyBytes = 32 // an X25519 public key
	tagBytes       = 16 // an AES-GCM authentication tag

	requestLabel  = "rookery login 1 request"
	responseLabel = "rookery login 1 response"

	// The server replaces its key pair after keyPairLifetime, or when it has recorded loginsMax
	// logins (about 2 MiB) for replay detection. Requests for the old pair can then no longer be
	// decrypted, so the server can forget the logins that used that pair. As a result, replay
	// protection does not depend on the client's clock.
	keyPairLifetime = 24 * time.Hour
	loginsMax       = 1 << 16
)

// Errors returned by Server.Open.
var (
	ErrStale     = errors.New("the login request is not encrypted to this node's current key")
	ErrMalformed = errors.New("the login request cannot be decrypted")
)

var kem = hpke.DHKEM(ecdh.X25519())

// Server holds the key pair to which clients encrypt their logins at one node. The key pair exists
// only in memory. The zero value is ready to use, and safe for concurrent use.
type Server struct {
	mu   sync.Mutex // guards pair, and the logins of every keyPair
	pair *keyPair
}

type keyPair struct {
	private   hpke.PrivateKey
	public    []byte
	createdAt time.Time
	logins    map[[16]byte]struct{} // accepted logins, by the first 16 bytes of the client's ephemeral public key
}

func newKeyPair(private hpke.PrivateKey, now time.Time) *keyPair {
	return &keyPair{private: private, public: private.PublicKey().Bytes(), createdAt: now, logins: map[[16]byte]struct{}{}}
}

func (s *Server) currentKeyPair(now time.Time) (*keyPair, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.pair; p == nil || now.Sub(p.createdAt) >= keyPairLifetime || len(p.logins) >= loginsMax {
		private, err := kem.GenerateKey()
		if err != nil {
			return nil, err
		}
		s.pair = newKeyPair(private, now)
	}
	return s.pair, nil
}

// PublicKey returns the key to which clients encrypt their requests.
func (s *Server) PublicKey(now time.Time) ([]byte, error) {
	p, err := s.currentKeyPair(now)
	if err != nil {
		return nil, err
	}
	return bytes.Clone(p.public), nil
}

// Request is a decrypted login request. It is not authenticated until Accept succeeds, because any
// client can build a request for any key ID.
type Request struct {
	// Key identifies the API key that the client claims to hold.
	Key ID

	server *Server
	pair   *keyPair
	// message is the encrypted request as it was received. The MAC in the response covers it.
	message []byte
	// clientKey is the client's ephemeral public key, to which the response is encrypted.
	clientKey hpke.PublicKey
	// signed holds the bytes that signature must cover: requestLabel, the server's public key,
	// Key, clientKey and the origin.
	signed, signature []byte
}

// Open decrypts a login request. The origin is the scheme and host that the client claims to have
// connected to; the signature covers it.
func (s *Server) Open(now time.Time, message []byte, origin string) (*Request, error) {
	if len(message) != RequestBytes {
		return nil, ErrMalformed
	}
	p, err := s.currentKeyPair(now)
	if err != nil {
		return nil, err
	}
	if hint := sha256.Sum256(p.public); !bytes.Equal(message[:hintBytes], hint[:hintBytes]) {
		return nil, ErrStale
	}
	plain, err := hpke.Open(p.private, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(requestLabel), message[hintBytes:])
	if err != nil {
		return nil, ErrMalformed
	}
	fields, signature := plain[:len(ID{})+publicKeyBytes], plain[len(ID{})+publicKeyBytes:]
	client, err := kem.NewPublicKey(fields[len(ID{}):])
	if err != nil {
		return nil, ErrMalformed
	}
	return &Request{
		Key: ID(fields), server: s, pair: p, message: message, clientKey: client,
		signed: slices.Concat([]byte(requestLabel), p.public, fields, []byte(origin)), signature: signature,
	}, nil
}

// Accept verifies the request with publicKey, the result of Key.Public for the API key that r.Key
// identifies. It reports whether the request was signed with that API key for this server, and is
// not a replay. It records each correctly signed request, so it accepts a request only once.
func (r *Request) Accept(publicKey ed25519.PublicKey) bool {
	if len(publicKey) != ed25519.PublicKeySize || !ed25519.Verify(publicKey, r.signed, r.signature) {
		return false
	}
	nonce := [16]byte(r.clientKey.Bytes())
	r.server.mu.Lock()
	defer r.server.mu.Unlock()
	_, replayed := r.pair.logins[nonce]
	r.pair.logins[nonce] = struct{}{}
	return !replayed
}

// Respond returns the response to an accepted request, which only the request's sender can decrypt.
// The proof is the result of Key.Proof. The response contains a MAC keyed with it, which shows the
// client that this server knows the API key.
func (r *Request) Respond(t Token, lifetime time.Duration, proof []byte) ([]byte, error) {
	plain := binary.BigEndian.AppendUint64(t[:], uint64(lifetime/time.Second))
	plain = append(plain, mac(proof, r.message, plain)...)
	response, err := hpke.Seal(r.clientKey, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(responseLabel), plain)
	if err != nil {
		return nil, ErrMalformed // the client's public key is a low-order point
	}
	return response, nil
}
