package cert

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/url"
	"strings"
	"time"
)

// The validity periods of certificates.
const (
	AuthorityLifetime = 10 * 365 * 24 * time.Hour
	NodeLifetime      = 90 * 24 * time.Hour
	ClientLifetime    = 5 * 365 * 24 * time.Hour

	// clockSkewAllowance lets a machine whose clock is slightly behind accept a new certificate.
	clockSkewAllowance = 10 * time.Minute
)

// clientKeyBits is the RSA key size that NIST SP 800-57 requires after 2030.
const clientKeyBits = 3072

// NewKey generates an ECDSA P-256 key for a CA or a node.
func NewKey() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

// NewClientKey generates a key for a user, which takes about half a second. It is an RSA key, the
// only kind that RavenDB's Node.js clients can read from PEM.
func NewClientKey() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, clientKeyBits) }

// NewAuthority creates a self-signed certificate authority (CA). Its name includes part of its
// key's hash to make it unique, because verifiers look up issuers by name.
func NewAuthority(now time.Time) (*Pair, error) {
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Rookery cluster CA " + sha256Hex(public)[:12]},
		NotBefore: now.Add(-clockSkewAllowance), NotAfter: now.Add(AuthorityLifetime),
		KeyUsage: x509.KeyUsageCertSign, IsCA: true, BasicConstraintsValid: true,
		MaxPathLen: -1, // no limit, because each CA signs its successor, so the chain keeps growing
	}
	self, err := (&Pair{Key: key, Leaf: template}).Sign(template, key.Public())
	if err != nil {
		return nil, err
	}
	return &Pair{Key: key, Leaf: self}, nil
}

// SignSuccessor cross-signs the next CA's certificate with the CA p. With the result in the chain,
// a peer that trusts only p accepts certificates issued by the next CA.
func (p *Pair) SignSuccessor(next *x509.Certificate) (*x509.Certificate, error) {
	template := *next
	template.SerialNumber, template.AuthorityKeyId = nil, nil
	return p.Sign(&template, next.PublicKey)
}

// JoiningName is the common name of the certificates of NewForJoin.
const JoiningName = "Rookery node that is joining"

// NewForJoin returns a new key with a self-signed certificate, which a node presents until it has
// joined a cluster.
func NewForJoin(now time.Time) (*Pair, error) {
	return NewSelfSigned(JoiningName, now, now.Add(NodeLifetime))
}

// NewSelfSigned returns a new key with a self-signed certificate.
func NewSelfSigned(name string, now, notAfter time.Time) (*Pair, error) {
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSkewAllowance), NotAfter: notAfter}
	leaf, err := (&Pair{Key: key, Leaf: template}).Sign(template, key.Public())
	return &Pair{Key: key, Leaf: leaf}, err
}

// Node is the identity in a node certificate. Instance is the GUID that identifies the node's data
// directory.
type Node struct {
	ClusterID, Instance string
	// Admission is a random string that is chosen each time the node joins, so that its
	// certificates from before a removal stay revoked. It is empty for the cluster's first node.
	Admission string
	Hosts     []string // DNS names and IP addresses
}

// URI returns the URI that identifies the node in its certificate. Of the certificates that a
// cluster's CA issues, only node certificates have a URI.
func (n Node) URI() *url.URL {
	u := &url.URL{Scheme: "rookery", Host: n.ClusterID, Path: "/node/" + n.Instance}
	if n.Admission != "" {
		u.RawQuery = url.Values{"admission": {n.Admission}}.Encode()
	}
	return u
}

// NodeIdentity returns the node identity in c, without Hosts, and whether c is a node certificate.
// It does not verify c.
func NodeIdentity(c *x509.Certificate) (n Node, ok bool) {
	if len(c.URIs) != 1 || c.URIs[0].Scheme != "rookery" {
		return n, false
	}
	u := c.URIs[0]
	n.ClusterID, n.Admission = u.Host, u.Query().Get("admission")
	n.Instance, ok = strings.CutPrefix(u.Path, "/node/")
	return n, ok
}

// IssueNode issues a certificate for a node's public key, signed by the CA p.
func (p *Pair) IssueNode(n Node, key crypto.PublicKey, now time.Time) (*x509.Certificate, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Rookery node " + n.Instance}, URIs: []*url.URL{n.URI()},
		NotBefore: now.Add(-clockSkewAllowance), NotAfter: now.Add(NodeLifetime), BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range n.Hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return p.Sign(template, key)
}

// IssueClient issues a certificate for a user's key, signed by the CA p. The returned pair includes
// the CA certificate, so that the user can verify the nodes.
func (p *Pair) IssueClient(name string, key crypto.Signer, now, notAfter time.Time) (*Pair, error) {
	leaf, err := p.Sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSkewAllowance), NotAfter: notAfter, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, key.Public())
	if err != nil {
		return nil, err
	}
	return &Pair{Key: key, Leaf: leaf, Issuers: []*x509.Certificate{p.Leaf}}, nil
}

// Sign issues a certificate for key from template, signed by p. The serial number is random, unless
// template sets one.
func (p *Pair) Sign(template *x509.Certificate, key crypto.PublicKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, p.Leaf, key, p.Key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// RenewAt returns the time at which c should be renewed: when two thirds of its lifetime have
// passed.
func RenewAt(c *x509.Certificate) time.Time {
	return c.NotBefore.Add(c.NotAfter.Sub(c.NotBefore) / 3 * 2)
}
