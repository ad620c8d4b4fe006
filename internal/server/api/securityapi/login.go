package securityapi

import (
	"errors"
	"io"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/login"
)

// credentialBytesMax bounds the bodies that strangers can send.
const credentialBytesMax = 1 << 10

// checkHasKeys refuses the routes of API keys on a node that has none.
func (h *handler) checkHasKeys() error {
	if h.server.Security() == nil {
		return &web.UnsupportedError{What: "the use of API keys on an unsecured server", Hint: "start the server with --secure, or connect without a key"}
	}
	return nil
}

func (h *handler) checkMayLogIn(r *web.Request) error {
	if err := h.checkHasKeys(); err != nil {
		return err
	}
	return h.env.CheckKeysAllowed(r.HTTP)
}

// getLoginKey answers with the public key to which clients encrypt their logins.
func (h *handler) getLoginKey(r *web.Request) error {
	if err := h.checkMayLogIn(r); err != nil {
		return err
	}
	public, err := h.server.Security().LoginKey()
	if err != nil {
		return err
	}
	r.SetHeader("Cache-Control", "no-store")
	return r.JSON(map[string]any{"PublicKey": public})
}

// postLogin turns the proof of an API key into a token.
func (h *handler) postLogin(r *web.Request) error {
	if err := h.checkMayLogIn(r); err != nil {
		return err
	}
	message, err := readCredential(r)
	if err != nil {
		return err
	}
	response, caller, err := h.server.Security().Login(r.HTTP.Context(), r.HTTP.RemoteAddr, r.Params.Get("origin"), message)
	if errors.Is(err, login.ErrStale) { // no failure: the client gets the new key without asking for it
		r.Status = http.StatusMisdirectedRequest
		return h.getLoginKey(r)
	}
	if r.Caller = caller; err != nil {
		return err
	}
	r.ContentType = "application/octet-stream"
	r.SetHeader("Cache-Control", "no-store")
	r.Raw(response)
	return nil
}

// readCredential is readBody for callers who are not known yet: it takes little, and decompresses nothing.
func readCredential(r *web.Request) ([]byte, error) {
	if r.Body == nil {
		return nil, nil
	}
	r.BodyReader = r.WithIdleTimeout(r.Body)
	defer r.BodyReader.Done()
	body, err := io.ReadAll(io.LimitReader(&r.BodyReader, credentialBytesMax))
	if err != nil {
		return nil, &web.BodyReadError{Cause: err}
	}
	return body, nil
}
