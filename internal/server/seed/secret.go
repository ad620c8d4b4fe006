package seed

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

// Protocol is the ALPN protocol name of the exchange with a seed.
const Protocol = "rookery-seed/1"

const (
	// SecretBytesMin rules out short passwords, which a false seed could guess offline from a proof.
	SecretBytesMin = 32
	// SecretBytesMax limits the file, so that a wrong path does not load a large file.
	SecretBytesMax = 4096

	exporterLabel = "EXPORTER-rookery-seed"
)

// Request is the first message, from the node that has connected to a seed.
type Request struct {
	Proof  []byte
	Status Status // without Seeds, because the receiver has not proved the secret yet
}

// Response is the seed's response to a Request with a valid proof.
type Response struct {
	Proof  []byte
	Status Status
	Now    time.Time // the seed's current time, with which the other node checks its clock
}

// Secret is the secret that all nodes of a cluster share.
type Secret struct{ key []byte }

// GenerateSecret returns the content of a new secret file.
func GenerateSecret() []byte {
	var key [SecretBytesMin]byte
	_, _ = rand.Read(key[:]) // rand.Read crashes the process instead of returning an error
	return append(hex.AppendEncode(nil, key[:]), '\n')
}

// ParseSecret returns the secret in data, the content of the named file. White space around text is
// ignored, because editors add it. Binary data is used unchanged.
func ParseSecret(data []byte, file string) (*Secret, error) {
	key := data
	if utf8.Valid(data) {
		key = bytes.TrimSpace(data)
	}
	if len(key) < SecretBytesMin || len(data) > SecretBytesMax {
		return nil, errcode.BadClusterSecret.Errorf("%s must have %d to %d bytes", file, SecretBytesMin, SecretBytesMax)
	}
	return &Secret{key: bytes.Clone(key)}, nil
}

// String returns a masked form, which keeps the secret out of logs.
func (Secret) String() string { return "***" }

// Proofs returns the values with which the client and the server of a TLS connection prove that they
// know the secret. They depend on the connection's keys (RFC 8446, 7.5), so a proof cannot be
// replayed or relayed, and they differ from each other, so a proof cannot be echoed.
func (s Secret) Proofs(conn tls.ConnectionState) (client, server []byte, err error) {
	binding, err := conn.ExportKeyingMaterial(exporterLabel, nil, sha256.Size)
	if err != nil {
		return nil, nil, err
	}
	return s.proof("client", binding), s.proof("server", binding), nil
}

func (s Secret) proof(role string, binding []byte) []byte {
	mac := hmac.New(sha256.New, s.key)
	mac.Write([]byte(role))
	mac.Write(binding)
	return mac.Sum(nil)
}
