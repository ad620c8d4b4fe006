package cert

import (
	"crypto/x509"
	"slices"
)

// ParseChain is Parse that also returns the authorities in the file.
func ParseChain(data []byte, password, source string) (leaf *x509.Certificate, issuers []*x509.Certificate, err error) {
	if leaf, err = Parse(data, password, source); err != nil {
		return nil, nil, err
	}
	_, all, _ := decode(data, password) // it fails for DER, which is one certificate
	return leaf, slices.DeleteFunc(all, func(c *x509.Certificate) bool { return c == nil || !c.IsCA || c.Equal(leaf) }), nil
}
