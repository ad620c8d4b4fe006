package replication

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// The replicas of an encrypted database share one key. Their messages are sealed (encrypted and
// authenticated) with keys derived from it, so no data crosses the network in plaintext, and a node
// without the key can neither read nor send changes. Only refusals and the request that opens a
// session are in plaintext.

// sealedConn is a connection whose messages are sealed if the database is encrypted. One goroutine
// may send while another receives.
type sealedConn struct {
	*transport.Conn
	sendKeys, receiveKeys *crypt.ExternalKeys // nil if the database is not encrypted
	// sessionNonces identifies the session. It is the nonce of the opening request, followed by the
	// nonce of the openResponse once there is one.
	sessionNonces         string
	localSide, remoteSide byte   // clientSide or serverSide
	sent, received        uint64 // numbers of sealed messages so far, which serve as sequence numbers
}

// The sides of a session, as used in the associated data. The client is the side that dialed.
const (
	clientSide = 'a'
	serverSide = 'b'
)

// errKeyMismatch ends a session with a replica that has a different key.
var errKeyMismatch = errors.New("the replicas of this encrypted database have different keys, or messages were " +
	"changed on their way: store the same key on all nodes")

// errRedacted replaces the errors of an encrypted database, because refusals are sent in plaintext
// and must not reveal details.
var errRedacted = errors.New("the other node cannot continue: see its log")

// newSealedConn returns a sealedConn for one side of a session.
func (s *Set) newSealedConn(conn *transport.Conn, localSide, remoteSide byte, requestNonce string) *sealedConn {
	sealed := &sealedConn{Conn: conn, localSide: localSide, remoteSide: remoteSide, sessionNonces: requestNonce}
	if s.opts.Keys != nil {
		sealed.sendKeys, sealed.receiveKeys = s.opts.Keys(), s.opts.Keys()
	}
	return sealed
}

// wipe erases the keys. Call it after the last message.
func (c *sealedConn) wipe() {
	if c.sendKeys != nil {
		c.sendKeys.Wipe()
		c.receiveKeys.Wipe()
	}
}

// newNonce returns a random string that makes a session unique, or "" if the database is not
// encrypted.
func (s *Set) newNonce() string {
	if s.opts.Keys == nil {
		return ""
	}
	return rand.Text()
}

// associatedData returns the AEAD associated data of a message. It binds the message to its
// session, direction, kind and sequence number, so it cannot be replayed elsewhere.
func (c *sealedConn) associatedData(side, kind byte, number uint64) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{side, kind}, number), c.sessionNonces...)
}

// Send seals and sends a message.
func (c *sealedConn) Send(kind byte, body []byte) error {
	return c.Conn.Send(kind, c.seal(kind, body))
}

// seal returns the form in which to send the next message.
func (c *sealedConn) seal(kind byte, body []byte) []byte {
	if c.sendKeys == nil {
		return body
	}
	var nonce [crypt.ExternalNonceBytes]byte
	_, _ = rand.Read(nonce[:]) // never fails
	sealed := c.sendKeys.AppendValue(nil, body, &nonce, c.associatedData(c.localSide, kind, c.sent))
	c.sent++
	return sealed
}

// Receive waits for a message, and authenticates and decrypts it. Refusals are in plaintext,
// because the refusing node may not have the key.
func (c *sealedConn) Receive() (kind byte, body []byte, err error) {
	kind, body, err = c.Conn.Receive()
	if err == nil {
		body, err = c.open(kind, body)
	}
	return kind, body, err
}

// open authenticates and decrypts the next message.
func (c *sealedConn) open(kind byte, body []byte) ([]byte, error) {
	if c.receiveKeys == nil || kind == refuseKind {
		return body, nil
	}
	plain, ok := c.receiveKeys.OpenValue(nil, body, c.associatedData(c.remoteSide, kind, c.received))
	if c.received++; !ok {
		return nil, errKeyMismatch
	}
	return plain, nil
}

// encodeHash returns h in the form used in a ContentRequest. That request is sent in plaintext, so
// for an encrypted database the hash itself is encrypted.
func (s *Set) encodeHash(h blob.Hash) string {
	if s.opts.Keys == nil {
		return h.String()
	}
	keys := s.opts.Keys()
	defer keys.Wipe()
	return base64.StdEncoding.EncodeToString(keys.AppendName(nil, []byte(h.String())))
}

func (s *Set) decodeHash(name string) (blob.Hash, bool) {
	if s.opts.Keys == nil {
		return blob.ParseHash(name)
	}
	keys := s.opts.Keys()
	defer keys.Wipe()
	sealed, err := base64.StdEncoding.DecodeString(name)
	if err != nil {
		return blob.Hash{}, false
	}
	text, ok := keys.OpenName(nil, sealed)
	if !ok {
		return blob.Hash{}, false
	}
	return blob.ParseHash(string(text))
}
