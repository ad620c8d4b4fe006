package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// A tunnel has two ends: a relay that clients can reach, and an agent next to the target server.
// Only the agent opens connections between them. It keeps one control connection, on which the
// relay announces a stream ID for each client. The agent then opens another connection, sends that
// ID, and joins the connection to the target. See ADR 0139.

const (
	tunnelProtocol = "rookery-tunnel/1"
	relayRole      = "relay"
	agentRole      = "agent"
)

// streamID identifies a client of a relay. It is the only message of the protocol.
type streamID uint64

// controlID starts a control connection, and is the heartbeat on that connection.
const controlID streamID = 0

func writeID(w io.Writer, id streamID) error { return binary.Write(w, binary.BigEndian, uint64(id)) }

func readID(r io.Reader) (streamID, error) {
	var id uint64
	err := binary.Read(r, binary.BigEndian, &id)
	return streamID(id), err
}

// errTruncated reports that a connection between relay and agent has ended without TLS's
// close_notify.
var errTruncated = errors.New("the other end of the tunnel has disconnected unexpectedly")

// tunnelSocket is the connection below TLS between a relay and an agent. It makes close_notify the
// only orderly end of a stream; crypto/tls also accepts an end of the socket between two records.
type tunnelSocket struct{ net.Conn }

func (s tunnelSocket) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		err = errTruncated
	}
	return n, err
}

// SetWriteDeadline does nothing. Only crypto/tls calls it, to give up on close_notify after five
// seconds, which would make a complete stream to a slow reader look truncated.
func (tunnelSocket) SetWriteDeadline(time.Time) error { return nil }

// NetConn returns the underlying connection, like tls.Conn.NetConn.
func (s tunnelSocket) NetConn() net.Conn { return s.Conn }

func (c *command) secretFlag() *string {
	return c.flags.String("secret-file", "", "`FILE` with the random secret that the relay and the agent share")
}

// loadTunnelTLS returns the TLS configuration for one end of a tunnel. Both ends derive the keys of
// both roles from the secret, so each knows which public key to expect.
func loadTunnelTLS(secretPath, role, peerRole string) (*tls.Config, error) {
	if secretPath == "" {
		return nil, usageError("missing --secret-file: create one with \"openssl rand -hex 32\"")
	}
	secret, err := os.ReadFile(secretPath)
	if err != nil {
		return nil, err
	}
	if info, err := vfs.OS().Stat(secretPath); err == nil && info.Shared {
		return nil, fmt.Errorf("other users have access to the secret in %s: run chmod 600 on it", secretPath)
	}
	if secret = bytes.TrimSpace(secret); len(secret) < secretBytesMin {
		return nil, fmt.Errorf("the secret in %s is shorter than %d bytes", secretPath, secretBytesMin)
	}
	key := deriveKey(secret, role)
	peerKey := deriveKey(secret, peerRole).Public().(ed25519.PublicKey)
	template := new(x509.Certificate)
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		NextProtos:         []string{tunnelProtocol},
		Certificates:       []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, // VerifyConnection checks the key instead of a name and an issuer
		VerifyConnection: func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) == 0 || !peerKey.Equal(state.PeerCertificates[0].PublicKey) {
				return errors.New("the other end of the tunnel has a different secret")
			}
			return nil
		},
	}, nil
}

func deriveKey(secret []byte, role string) ed25519.PrivateKey {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(tunnelProtocol + " " + role))
	return ed25519.NewKeyFromSeed(mac.Sum(nil))
}
