package api

import (
	"errors"
	"io"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/login"
)

// credentialBytesMax bounds the bodies that strangers can send.
const credentialBytesMax = 1 << 10

// checkHasKeys refuses the routes of API keys on a node that has none.
func (h *handler) checkHasKeys() error {
	if h.server.Security() == nil {
		return &unsupportedError{what: "the use of API keys on an unsecured server", hint: "start the server with --secure, or connect without a key"}
	}
	return nil
}

func (h *handler) checkMayLogIn(r *request) error {
	if err := h.checkHasKeys(); err != nil {
		return err
	}
	return h.checkKeysAllowed(r.http)
}

// getLoginKey answers with the public key to which clients encrypt their logins.
func (h *handler) getLoginKey(r *request) error {
	if err := h.checkMayLogIn(r); err != nil {
		return err
	}
	public, err := h.server.Security().LoginKey()
	if err != nil {
		return err
	}
	r.set("Cache-Control", "no-store")
	return r.json(map[string]any{"PublicKey": public})
}

// postLogin turns the proof of an API key into a token.
func (h *handler) postLogin(r *request) error {
	if err := h.checkMayLogIn(r); err != nil {
		return err
	}
	message, err := r.readCredential()
	if err != nil {
		return err
	}
	response, caller, err := h.server.Security().Login(r.http.Context(), r.http.RemoteAddr, r.params.get("origin"), message)
	if errors.Is(err, login.ErrStale) { // no failure: the client gets the new key without asking for it
		r.status = http.StatusMisdirectedRequest
		return h.getLoginKey(r)
	}
	if r.caller = caller; err != nil {
		return err
	}
	r.text = "application/octet-stream"
	r.set("Cache-Control", "no-store")
	r.raw(response)
	return nil
}

// readCredential is readBody for callers who are not known yet: it takes little, and decompresses nothing.
func (r *request) readCredential() ([]byte, error) {
	if r.content == nil {
		return nil, nil
	}
	r.sender = r.patiently(r.content)
	defer r.sender.done()
	body, err := io.ReadAll(io.LimitReader(&r.sender, credentialBytesMax))
	if err != nil {
		return nil, &bodyReadError{cause: err}
	}
	return body, nil
}
