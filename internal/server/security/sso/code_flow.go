package sso

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"net/url"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

// A Flow is one run of the authorization code flow with PKCE.
type Flow struct {
	RedirectURL string
	// Secret is a random text that only the browser's cookie holds. The state, the nonce and the verifier
	// derive from it, so any node can complete the flow.
	Secret string
}

func (f Flow) derive(purpose string) string {
	sum := sha256.Sum256([]byte(purpose + " " + f.Secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func (p *Provider) oauthConfig(ctx context.Context, f Flow) (*oauth2.Config, error) {
	if p.keys.Load().endpoint.AuthURL == "" {
		if err := p.Refresh(ctx); err != nil {
			return nil, err
		}
	}
	config := &oauth2.Config{
		ClientID: p.Config.ClientID, ClientSecret: p.Config.ClientSecret, Scopes: p.Config.AllScopes(),
		Endpoint: p.keys.Load().endpoint, RedirectURL: f.RedirectURL,
	}
	if config.ClientSecret == "" {
		config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return config, CheckURL(config.Endpoint.AuthURL)
}

// AuthorizationURL returns the address at which the browser starts f.
func (p *Provider) AuthorizationURL(ctx context.Context, f Flow) (string, error) {
	config, err := p.oauthConfig(ctx, f)
	if err != nil {
		return "", err
	}
	return config.AuthCodeURL(f.derive("state"), oidc.Nonce(f.derive("nonce")), oauth2.S256ChallengeOption(f.derive("verifier"))), nil
}

// Complete redeems the response that the provider has sent to f.RedirectURL.
func (p *Provider) Complete(ctx context.Context, f Flow, response url.Values) (*Identity, error) {
	switch {
	case f.Secret == "" || subtle.ConstantTimeCompare([]byte(response.Get("state")), []byte(f.derive("state"))) != 1:
		return nil, errcode.SSOSignInFailed.Errorf("the state is not that of this browser's last sign-in")
	case response.Has("iss") && response.Get("iss") != p.Config.Issuer:
		return nil, errcode.SSOSignInFailed.Errorf("the response comes from another issuer")
	case response.Has("error"):
		return nil, refusedError(response.Get("error"), response.Get("error_description"))
	}
	token, err := p.exchange(ctx, f, response.Get("code"))
	if err != nil {
		return nil, err
	}
	id, err := p.verify(p.keys.Load(), token, p.Config.ClientID)
	if errors.Is(err, ErrUnknownKey) {
		if err = p.Refresh(ctx); err == nil {
			id, err = p.verify(p.keys.Load(), token, p.Config.ClientID)
		}
	}
	if err == nil && id.nonce != f.derive("nonce") {
		return nil, errcode.SSOSignInFailed.Errorf("the token has the nonce of another sign-in")
	}
	return id, err
}

// exchange returns the ID token for an authorization code.
func (p *Provider) exchange(ctx context.Context, f Flow, code string) (string, error) {
	config, err := p.oauthConfig(ctx, f)
	if err != nil {
		return "", err
	}
	tokens, err := config.Exchange(oidc.ClientContext(ctx, p.client), code, oauth2.VerifierOption(f.derive("verifier")))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.ErrorCode != "" {
		return "", refusedError(refusal.ErrorCode, refusal.ErrorDescription)
	}
	if err != nil {
		return "", errcode.SSOUnavailable.Errorf("cannot get a token from %s: %.300v", p.Config.Issuer, err)
	}
	token, _ := tokens.Extra("id_token").(string)
	return token, nil
}

func refusedError(code, description string) error {
	return errcode.SSOSignInFailed.Errorf("the identity provider has refused with %.50q: %.300q", code, description)
}
