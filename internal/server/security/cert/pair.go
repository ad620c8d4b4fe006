package cert

import (
	"bytes"
	"crypto"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

// Pair is a certificate with its private key. It is immutable once created.
type Pair struct {
	Key     crypto.Signer
	Leaf    *x509.Certificate
	Issuers []*x509.Certificate // the rest of the certificate chain
}

// TLS converts p for use with crypto/tls.
func (p *Pair) TLS() *tls.Certificate {
	c := &tls.Certificate{Certificate: [][]byte{p.Leaf.Raw}, PrivateKey: p.Key, Leaf: p.Leaf}
	for _, issuer := range p.Issuers {
		c.Certificate = append(c.Certificate, issuer.Raw)
	}
	return c
}

// PEM returns the certificate chain followed by the private key, PEM-encoded.
func (p *Pair) PEM() ([]byte, error) {
	key, err := KeyPEM(p.Key)
	return slices.Concat(PEM(p.Leaf), PEM(p.Issuers...), key), err
}

// PFX encodes p as PKCS #12, in the newest format that OpenSSL 3.0 can read.
func (p *Pair) PFX(password string) ([]byte, error) {
	return pkcs12.Modern2023.Encode(p.Key, p.Leaf, p.Issuers, password)
}

// PEM returns the PEM encoding of the certificates.
func PEM(list ...*x509.Certificate) (text []byte) {
	for _, c := range list {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return text
}

// KeyPEM returns the PEM encoding of a private key. RSA keys use PKCS #1, for RavenDB's Node.js
// clients, and other keys use PKCS #8.
func KeyPEM(key crypto.Signer) ([]byte, error) {
	if key, ok := key.(*rsa.PrivateKey); ok {
		return pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), nil
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// ParsePair parses a certificate chain and its private key from PEM or PFX data. The certificates
// and the key may be in any order. Errors are of type *errcode.Error. The argument source names the
// data in error messages, as in "the file".
func ParsePair(data []byte, password, source string) (*Pair, error) {
	key, certs, err := decode(data, password)
	signer, hasKey := key.(crypto.Signer)
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return nil, errcode.BadPassword.Errorf("the password does not open %s", source)
	case err != nil:
		return nil, errcode.BadFile.Errorf("cannot read %s (%v)", source, err)
	case !hasKey:
		return nil, errcode.BadFile.Errorf("%s has no private key", source)
	}
	i := slices.IndexFunc(certs, func(c *x509.Certificate) bool {
		public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		return ok && public.Equal(signer.Public())
	})
	if i < 0 {
		return nil, errcode.KeyMismatch.Errorf("%s has no certificate for its private key", source)
	}
	return &Pair{Key: signer, Leaf: certs[i], Issuers: slices.Concat(certs[:i], certs[i+1:])}, nil
}

// Parse parses a certificate from DER, PEM or PFX data, which may also contain a key. If the data
// holds a chain, Parse returns the first certificate that is not a CA, or else the first
// certificate. The arguments password and source are as for ParsePair.
func Parse(data []byte, password, source string) (*x509.Certificate, error) {
	if c, err := x509.ParseCertificate(data); err == nil {
		return c, nil
	}
	_, certs, err := decode(data, password)
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return nil, errcode.BadPassword.Errorf("the password does not open %s", source)
	case err != nil || len(certs) == 0:
		return nil, errcode.BadFile.Errorf("cannot read a certificate from %s", source)
	}
	return certs[max(0, slices.IndexFunc(certs, func(c *x509.Certificate) bool { return !c.IsCA }))], nil
}

// decode returns the private key, if there is one, and all certificates in data. It parses data as
// PEM if data contains a PEM header, and otherwise as PFX. The password applies only to PFX: an
// encrypted PEM key is an error.
func decode(data []byte, password string) (key any, certs []*x509.Certificate, err error) {
	start := bytes.Index(data, []byte("-----BEGIN ")) // PEM may be preceded by a byte order mark
	if start < 0 {
		key, leaf, issuers, err := pkcs12.DecodeChain(data, password)
		return key, append([]*x509.Certificate{leaf}, issuers...), err
	}
	for block, rest := pem.Decode(data[start:]); block != nil && err == nil; block, rest = pem.Decode(rest) {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			err = errors.New("its key is encrypted")
		case block.Type == "CERTIFICATE":
			var c *x509.Certificate
			c, err = x509.ParseCertificate(block.Bytes)
			certs = append(certs, c)
		case block.Type == "PRIVATE KEY":
			key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		case block.Type == "RSA PRIVATE KEY":
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		case block.Type == "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(block.Bytes)
		}
	}
	return key, certs, err
}

// Fingerprint returns the hex SHA-256 hash of a certificate, which identifies it.
func Fingerprint(c *x509.Certificate) string { return sha256Hex(c.Raw) }

// KeyHash returns the hex SHA-256 hash of a certificate's public key, which identifies the key.
func KeyHash(c *x509.Certificate) string { return sha256Hex(c.RawSubjectPublicKeyInfo) }

// Thumbprint returns the SHA-1 hash of a certificate in upper-case hex. The HTTP API and Windows
// identify certificates by it.
func Thumbprint(c *x509.Certificate) string { return fmt.Sprintf("%X", sha1.Sum(c.Raw)) }

func sha256Hex(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
