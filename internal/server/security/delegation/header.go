package delegation

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net/netip"
)

// Protocol is the ALPN name of connections that start with a header.
const Protocol = "rookery-proxy/1"

// fieldBytesMax is the largest length that the prefix of a field can express.
const fieldBytesMax = math.MaxUint16

// Client describes a client of a proxy.
type Client struct {
	Address netip.AddrPort
	// Chain is empty for an anonymous client. Otherwise the client has proved to the proxy that it
	// has the key of the first certificate.
	Chain []*x509.Certificate
	// ServerCertificate is the certificate that the proxy has presented to the client, in DER.
	ServerCertificate []byte
}

// Send sends the header for client on a connection that has completed its handshake, and waits for
// the node to accept it. After an error, the caller must not forward any data: the node could
// attribute that data to the proxy itself.
func Send(conn *tls.Conn, client Client) error {
	if conn.ConnectionState().NegotiatedProtocol != Protocol {
		return errors.New("the server does not accept client identities from a proxy")
	}
	var chain []byte
	for _, c := range client.Chain {
		chain = append(chain, c.Raw...)
	}
	if err := writeFields(conn, []byte(client.Address.String()), chain, client.ServerCertificate); err != nil {
		return err
	}
	refusal, err := readField(conn)
	if err == nil && len(refusal) > 0 {
		return fmt.Errorf("the server refused the connection: %s", refusal)
	}
	return err
}

// Receive reads a header, calls admit, and sends the result to the proxy. It reads no byte beyond
// the header. If admit returns an error, so does Receive.
func Receive(conn io.ReadWriter, admit func(Client) error) error {
	client, err := readHeader(conn)
	if err != nil {
		return fmt.Errorf("read proxy header: %w", err)
	}
	if err := admit(client); err != nil {
		return errors.Join(err, writeFields(conn, []byte(err.Error())))
	}
	return writeFields(conn, nil)
}

func readHeader(r io.Reader) (client Client, err error) {
	address, err := readField(r)
	if err != nil {
		return Client{}, err
	}
	if client.Address, err = netip.ParseAddrPort(string(address)); err != nil {
		return Client{}, errors.New("invalid client address") // err would quote untrusted input
	}
	chain, err := readField(r)
	if err != nil {
		return Client{}, err
	}
	if client.ServerCertificate, err = readField(r); err != nil {
		return Client{}, err
	}
	client.Chain, err = x509.ParseCertificates(chain)
	return client, err
}

// writeFields writes each field after its length, which is a big-endian uint16.
func writeFields(w io.Writer, fields ...[]byte) error {
	var message []byte
	for _, field := range fields {
		if len(field) > fieldBytesMax {
			return fmt.Errorf("a field of the proxy header has %d bytes; the limit is %d", len(field), fieldBytesMax)
		}
		message = binary.BigEndian.AppendUint16(message, uint16(len(field)))
		message = append(message, field...)
	}
	_, err := w.Write(message)
	return err
}

func readField(r io.Reader) ([]byte, error) {
	var length [2]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	field := make([]byte, binary.BigEndian.Uint16(length[:]))
	_, err := io.ReadFull(r, field)
	return field, err
}
