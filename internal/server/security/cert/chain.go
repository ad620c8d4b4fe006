package cert

import (
	"crypto/x509"
	"slices"
)

// ParseChain is like Parse, but also returns the other CA certificates in data.
func ParseChain(data []byte, password, source string) (leaf *x509.Certificate, issuers []*x509.Certificate, err error) {
	if leaf, err = Parse(data, password, source); err != nil {
		return nil, nil, err
	}
	// The error is ignored: Parse has succeeded, so decode can fail only for DER, which holds no
	// other certificates.
	_, all, _ := decode(data, password)
	return leaf, slices.DeleteFunc(all, func(c *x509.Certificate) bool { return c == nil || !c.IsCA || c.Equal(leaf) }), nil
}
