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

// How long certificates are valid.
const (
	AuthorityLifetime = 10 * 365 * 24 * time.Hour
	NodeLifetime      = 90 * 24 * time.Hour
	ClientLifetime    = 5 * 365 * 24 * time.Hour

	// backdating lets a machine whose clock is a little behind accept a new certificate.
	backdating = 10 * time.Minute
)

// clientKeyBits is the size that NIST SP 800-57 asks for beyond 2030.
const clientKeyBits = 3072

// NewKey returns a key for an authority or a node.
func NewKey() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

// NewClientKey returns a key for a user. It is RSA, the only kind that the official Node.js clients read from PEM, and takes about half a second.
func NewClientKey() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, clientKeyBits) }

// NewAuthority creates a certificate authority. Its name has a part of its key's hash: verifiers find issuers by name.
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
		Subject:   pkix.Name{CommonName: "Rookery cluster CA " + hash(public)[:12]},
		NotBefore: now.Add(-backdating), NotAfter: now.Add(AuthorityLifetime),
		KeyUsage: x509.KeyUsageCertSign, IsCA: true, BasicConstraintsValid: true,
		MaxPathLen: -1, // it signs its successor, and that the next
	}
	self, err := (&Pair{Key: key, Leaf: template}).Sign(template, key.Public())
	if err != nil {
		return nil, err
	}
	return &Pair{Key: key, Leaf: self}, nil
}

// SignSuccessor has the authority p vouch for the next one. With the result in a chain, who trusts only p accepts what next signs.
func (p *Pair) SignSuccessor(next *x509.Certificate) (*x509.Certificate, error) {
	template := *next
	template.SerialNumber, template.AuthorityKeyId = nil, nil
	return p.Sign(&template, next.PublicKey)
}

// NewStranger returns what a node shows before it has joined a cluster: a new key, in a certificate that it has signed itself.
func NewStranger(now time.Time) (*Pair, error) {
	return NewSelfSigned("Rookery node that is joining", now, now.Add(NodeLifetime))
}

// NewSelfSigned returns a new key in a certificate that no authority vouches for.
func NewSelfSigned(name string, now, until time.Time) (*Pair, error) {
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-backdating), NotAfter: until}
	leaf, err := (&Pair{Key: key, Leaf: template}).Sign(template, key.Public())
	return &Pair{Key: key, Leaf: leaf}, err
}

// Node says whose a node certificate is.
type Node struct {
	ClusterID, Instance string
	Admission           string   // new each time that the node joins; empty for the first node
	Hosts               []string // DNS names and IP addresses
}

// URI is the name of the node in its certificate. No other certificate of a cluster's authority has a URI.
func (n Node) URI() *url.URL {
	u := &url.URL{Scheme: "rookery", Host: n.ClusterID, Path: "/node/" + n.Instance}
	if n.Admission != "" {
		u.RawQuery = url.Values{"admission": {n.Admission}}.Encode()
	}
	return u
}

// NodeOf returns the node that a certificate names, without its hosts. It verifies nothing.
func NodeOf(c *x509.Certificate) (n Node, ok bool) {
	if len(c.URIs) != 1 || c.URIs[0].Scheme != "rookery" {
		return n, false
	}
	u := c.URIs[0]
	n.ClusterID, n.Admission = u.Host, u.Query().Get("admission")
	n.Instance, ok = strings.CutPrefix(u.Path, "/node/")
	return n, ok
}

// IssueNode has the authority p sign the key of a node.
func (p *Pair) IssueNode(n Node, key crypto.PublicKey, now time.Time) (*x509.Certificate, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Rookery node " + n.Instance}, URIs: []*url.URL{n.URI()},
		NotBefore: now.Add(-backdating), NotAfter: now.Add(NodeLifetime), BasicConstraintsValid: true,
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

// IssueClient has the authority p sign the key of a user. The pair includes the authority, so that its holder can verify the nodes.
func (p *Pair) IssueClient(name string, key crypto.Signer, now, until time.Time) (*Pair, error) {
	leaf, err := p.Sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-backdating), NotAfter: until, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, key.Public())
	if err != nil {
		return nil, err
	}
	return &Pair{Key: key, Leaf: leaf, Issuers: []*x509.Certificate{p.Leaf}}, nil
}

// Sign issues a certificate with a random serial number.
func (p *Pair) Sign(template *x509.Certificate, key crypto.PublicKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, p.Leaf, key, p.Key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// RenewAt returns when two thirds of c's lifetime are over.
func RenewAt(c *x509.Certificate) time.Time {
	return c.NotBefore.Add(c.NotAfter.Sub(c.NotBefore) / 3 * 2)
}
