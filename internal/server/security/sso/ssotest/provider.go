package ssotest

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// ClientID is the default audience of tokens.
const ClientID = "rookery"

// Claims is the payload of a token.
type Claims = map[string]any

// A Provider serves discovery and keys on loopback. Its token endpoint returns the code as the ID token.
type Provider struct {
	*httptest.Server
	t   testing.TB
	key atomic.Pointer[jose.JSONWebKey]
}

// Start starts a provider that stops when the test ends.
func Start(t testing.TB) *Provider {
	t.Helper()
	p := &Provider{t: t}
	p.RotateKey()
	p.Server = httptest.NewServer(http.HandlerFunc(p.serve))
	t.Cleanup(p.Close)
	return p
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	base := "http://" + r.Host
	body := Claims{"issuer": base, "jwks_uri": base + "/keys", "authorization_endpoint": base + "/auth", "token_endpoint": base + "/token"}
	switch r.URL.Path {
	case "/keys":
		body = Claims{"keys": []any{p.key.Load().Public()}}
	case "/token":
		body = Claims{"access_token": "opaque", "token_type": "Bearer", "id_token": r.FormValue("code")}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // The client may have gone.
}

// RotateKey replaces the signing key.
func (p *Provider) RotateKey() {
	_, key, err := ed25519.GenerateKey(nil)
	p.must(err)
	p.key.Store(&jose.JSONWebKey{Key: key, KeyID: rand.Text()})
}

// Token returns a token for ada@example.com that lasts an hour, with the given claims added or replaced.
func (p *Provider) Token(claims Claims) string {
	return p.sign(jose.SigningKey{Algorithm: jose.EdDSA, Key: p.key.Load()}, claims)
}

// SymmetricToken is like Token, but uses the public key as the secret of HS256.
func (p *Provider) SymmetricToken(claims Claims) string {
	public, _ := p.key.Load().Public().Key.(ed25519.PublicKey)
	return p.sign(jose.SigningKey{Algorithm: jose.HS256, Key: []byte(public)}, claims)
}

func (p *Provider) sign(key jose.SigningKey, claims Claims) string {
	signer, err := jose.NewSigner(key, nil)
	p.must(err)
	token, err := jwt.Signed(signer).Claims(Claims{
		"iss": p.URL, "aud": ClientID, "sub": "ada", "exp": time.Now().Add(time.Hour).Unix(),
		"email": "ada@example.com", "email_verified": true,
	}).Claims(claims).Serialize()
	p.must(err)
	return token
}

func (p *Provider) must(err error) {
	if err != nil {
		p.t.Fatal(err)
	}
}
