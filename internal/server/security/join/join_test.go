package join_test

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/join"
)

var authority = &x509.Certificate{RawSubjectPublicKeyInfo: []byte("key")}

// validToken is a valid token for authority.
const validToken = "rkj1-fryock32azdpsitz6qt4pm4oom2nrzjy-aaaqeayeaudaocajbifqydiob4ibdqbd"

// Besides parsing, the test checks that a token matches only its own CA, that two tokens have
// different hashes, and that printing a token masks it.
func TestToken_ToleratesWhitespaceAndCase(t *testing.T) {
	token := join.NewToken(authority)
	for _, text := range []string{token.Text(), " " + token.Text() + "\r\n", strings.ToUpper(token.Text())} {
		if got, err := join.ParseToken(text); err != nil || got != token || !got.MatchesAuthority(authority) {
			t.Errorf("ParseToken(%q) = %v, %v, want the original token", text, got, err)
		}
	}
	if token.MatchesAuthority(&x509.Certificate{}) || token.Hash() == join.NewToken(authority).Hash() {
		t.Error("the token matches another CA, or two tokens have the same hash")
	}
	if got := fmt.Sprint(token); got != "rkj1-***" {
		t.Errorf("Sprint(token) = %s, want rkj1-***", got)
	}
}

// At each position of validToken, the test cuts the token off, and also replaces the character.
// ParseToken must reject both results.
func TestToken_DetectsTypos(t *testing.T) {
	if token, err := join.ParseToken(validToken); err != nil || !token.MatchesAuthority(authority) {
		t.Fatalf("ParseToken(validToken) error = %v, want a token that matches the CA", err)
	}
	for i := range validToken {
		wrongChar := "a"
		if validToken[i] == 'a' {
			wrongChar = "b"
		}
		for _, text := range []string{validToken[:i], validToken[:i] + wrongChar + validToken[i+1:]} {
			if _, err := join.ParseToken(text); errcode.Of(err) != errcode.TokenMalformed {
				t.Errorf("ParseToken(%q) error = %v, want TokenMalformed", text, err)
			}
		}
	}
}

func FuzzReceive(f *testing.F) {
	var request, refusal bytes.Buffer
	_ = join.Send(&request, join.Request{Token: validToken})
	join.Refuse(&refusal, errcode.TokenExpired.Errorf("too late"))
	f.Add(request.Bytes())
	f.Add(refusal.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		var r join.Request
		if join.Receive(bytes.NewReader(data), &r) != nil {
			return
		}
		if token, err := join.ParseToken(r.Token); err == nil {
			if again, err := join.ParseToken(token.Text()); err != nil || again != token {
				t.Errorf("%q does not round-trip: %v", r.Token, err)
			}
		}
	})
}
