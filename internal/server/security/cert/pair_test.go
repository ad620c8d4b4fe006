package cert_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Each call to check gives the content of a file, its password, and the expected error code. A nil
// code means that the file must yield Ada's certificate, with the CA as its only issuer.
func TestParsePair_HandlesRealWorldFiles(t *testing.T) {
	now := time.Now()
	ca := must(cert.NewAuthority(now))
	ada := must(ca.IssueClient("Ada", must(cert.NewKey()), now, now.Add(time.Hour)))
	check := func(data []byte, password string, want *errcode.Descriptor) {
		t.Helper()
		p, err := cert.ParsePair(data, password, "the file")
		if e, ok := errors.AsType[*errcode.Error](err); ok && e.Descriptor == want {
			return
		}
		if err != nil || want != nil || !p.Leaf.Equal(ada.Leaf) || len(p.Issuers) != 1 || !p.Issuers[0].Equal(ca.Leaf) {
			t.Errorf("ParsePair: error %v, want error %v (nil means the leaf with its CA as the only issuer)", err, want)
		}
	}
	text := must(ada.PEM())
	check(text, "", nil)
	// The file has a byte order mark and CRLF line endings, as saved by Notepad.
	check(append([]byte("\xef\xbb\xbf"), bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))...), "", nil)
	check(slices.Concat(must(cert.KeyPEM(ada.Key)), cert.PEM(ca.Leaf, ada.Leaf)), "", nil)
	check(must(ada.PFX("")), "", nil)
	check(must(ada.PFX("sésame")), "sésame", nil)
	check(must(ada.PFX("sésame")), "", errcode.BadPassword)
	check(slices.Concat(cert.PEM(ada.Leaf), must(cert.KeyPEM(ca.Key))), "", errcode.KeyMismatch)
	check(cert.PEM(ada.Leaf), "", errcode.BadFile)
	check(nil, "", errcode.BadFile)
}
