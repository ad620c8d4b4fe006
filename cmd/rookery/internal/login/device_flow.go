package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/rookerydb/rookery/internal/server/security/sso"
)

// Provider is what a server says about its identity provider.
type Provider struct {
	Issuer   string
	ClientID string `json:"DeviceClientId"`
	Scopes   []string
}

// A Login holds the user's tokens for one cluster.
type Login struct {
	Hosts                 []string // the nodes that receive the token, as returned by HostOf
	Issuer, ClientID      string
	TokenURL              string
	IDToken, RefreshToken string
	RenewAt, Expires      time.Time
}

// SignIn runs the device flow (RFC 8628). It calls prompt, and waits until the user has entered the code.
func SignIn(ctx context.Context, base http.RoundTripper, p Provider, prompt func(address, code string)) (*Login, error) {
	ctx = oidc.ClientContext(ctx, sso.NewHTTPClient(base))
	discovered, err := oidc.NewProvider(ctx, p.Issuer)
	if err != nil {
		return nil, err
	}
	l := &Login{Issuer: p.Issuer, ClientID: p.ClientID, TokenURL: discovered.Endpoint().TokenURL}
	config := l.config()
	config.Scopes, config.Endpoint.DeviceAuthURL = withOfflineAccess(p.Scopes, discovered), discovered.Endpoint().DeviceAuthURL
	if config.Endpoint.DeviceAuthURL == "" {
		return nil, errors.New("the provider does not offer the device flow")
	}
	request, err := config.DeviceAuth(ctx)
	if err != nil {
		return nil, fmt.Errorf("%q must be a public client that may use the device flow: %w", p.ClientID, err)
	}
	prompt(cmp.Or(request.VerificationURIComplete, request.VerificationURI), request.UserCode)
	tokens, err := config.DeviceAccessToken(ctx, request)
	if errors.Is(err, context.DeadlineExceeded) && time.Now().After(request.Expiry) {
		return nil, errors.New("the code has expired")
	}
	if err != nil {
		return nil, err
	}
	return l, l.setTokens(ctx, tokens)
}

// withOfflineAccess asks for a refresh token, if the provider knows that scope.
func withOfflineAccess(scopes []string, p *oidc.Provider) []string {
	var metadata struct {
		Scopes []string `json:"scopes_supported"`
	}
	isOffered := p.Claims(&metadata) == nil && slices.Contains(metadata.Scopes, oidc.ScopeOfflineAccess)
	if isOffered && !slices.Contains(scopes, oidc.ScopeOfflineAccess) {
		return append(slices.Clone(scopes), oidc.ScopeOfflineAccess)
	}
	return scopes
}

func (l *Login) config() *oauth2.Config {
	return &oauth2.Config{ClientID: l.ClientID, Endpoint: oauth2.Endpoint{TokenURL: l.TokenURL, AuthStyle: oauth2.AuthStyleInParams}}
}

// setTokens leaves the check of the signature to the server, and only needs the expiry.
func (l *Login) setTokens(ctx context.Context, tokens *oauth2.Token) error {
	text, _ := tokens.Extra("id_token").(string)
	config := &oidc.Config{ClientID: l.ClientID, SupportedSigningAlgs: sso.Algorithms, InsecureSkipSignatureCheck: true}
	id, err := oidc.NewVerifier(l.Issuer, nil, config).Verify(ctx, text)
	if err != nil {
		return fmt.Errorf("the provider sent no valid ID token: %w", err)
	}
	l.IDToken, l.RefreshToken, l.Expires = text, tokens.RefreshToken, id.Expiry
	l.RenewAt = time.Now().Add(time.Until(id.Expiry) / 2) // A stream ends with its token, so leave it time.
	return nil
}

func (l *Login) needsRenewal() bool {
	return l != nil && l.RefreshToken != "" && time.Now().After(l.RenewAt)
}

// renewLocked gets and saves new tokens. It forgets a refresh token that the provider has refused.
func (l *Login) renewLocked(ctx context.Context, base http.RoundTripper) error {
	// If the request were canceled, the only copy of the next refresh token could be lost.
	ctx = oidc.ClientContext(context.WithoutCancel(ctx), sso.NewHTTPClient(base))
	tokens, err := l.config().TokenSource(ctx, &oauth2.Token{RefreshToken: l.RefreshToken}).Token()
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.ErrorCode == "invalid_grant" {
		l.RefreshToken = ""
		return l.saveLocked()
	}
	if err == nil {
		err = l.setTokens(ctx, tokens)
	}
	if err != nil {
		l.RenewAt = time.Now().Add(time.Until(l.Expires) / 2)
	}
	return errors.Join(err, l.saveLocked())
}
