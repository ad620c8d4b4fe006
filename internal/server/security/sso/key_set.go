package sso

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
)

// Algorithms lists only asymmetric signatures, because any holder of the client secret could forge
// a symmetric one.
var Algorithms = []string{
	oidc.RS256, oidc.RS384, oidc.RS512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.EdDSA,
}

// A keySet holds what one fetch has learned about the provider, and the tokens that these keys have verified.
type keySet struct {
	endpoint oauth2.Endpoint
	keys     []jose.JSONWebKey

	mu          sync.Mutex // guards the fields below
	verified    map[[sha256.Size]byte]*Identity
	cachedBytes int
}

func fetchKeySet(ctx context.Context, client *http.Client, issuer string) (*keySet, error) {
	discovered, err := oidc.NewProvider(oidc.ClientContext(ctx, client), issuer)
	if err != nil {
		return nil, err
	}
	var metadata oidc.ProviderConfig
	if err := discovered.Claims(&metadata); err != nil {
		return nil, err
	}
	keys, err := fetchKeys(ctx, client, metadata.JWKSURL)
	return &keySet{endpoint: discovered.Endpoint(), keys: keys}, err
}

// fetchKeys skips keys of unknown types, as RFC 7517 asks.
func fetchKeys(ctx context.Context, client *http.Client, address string) (keys []jose.JSONWebKey, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	var set struct{ Keys []json.RawMessage }
	if json.NewDecoder(resp.Body).Decode(&set) != nil || resp.StatusCode != http.StatusOK || set.Keys == nil {
		return nil, fmt.Errorf("%s responds with %s and no keys", address, resp.Status)
	}
	for _, text := range set.Keys {
		var key jose.JSONWebKey
		if json.Unmarshal(text, &key) == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

func (s *keySet) lookup(hash [sha256.Size]byte) *Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.verified[hash]
}

func (s *keySet) remember(hash [sha256.Size]byte, id *Identity, tokenBytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cachedBytes += tokenBytes; s.verified == nil || s.cachedBytes > cachedTokenBytesMax {
		s.verified, s.cachedBytes = map[[sha256.Size]byte]*Identity{}, tokenBytes
	}
	s.verified[hash] = id
}

// A signatureCheck is the oidc.KeySet for one token.
type signatureCheck struct {
	keys      []jose.JSONWebKey
	needsKeys bool // the token is well-formed, but none of the keys has signed it
}

func (c *signatureCheck) VerifySignature(_ context.Context, token string) ([]byte, error) {
	var allowed []jose.SignatureAlgorithm
	for _, name := range Algorithms {
		allowed = append(allowed, jose.SignatureAlgorithm(name))
	}
	signed, err := jose.ParseSignedCompact(token, allowed)
	if err != nil {
		return nil, err
	}
	header := signed.Signatures[0].Header
	for _, key := range c.keys {
		if cmp.Or(header.KeyID, key.KeyID) == key.KeyID && cmp.Or(key.Algorithm, header.Algorithm) == header.Algorithm {
			if payload, err := signed.Verify(key); err == nil {
				return payload, nil
			}
		}
	}
	c.needsKeys = true
	return nil, ErrUnknownKey
}
