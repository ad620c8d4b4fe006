package securityapi

import (
	"errors"
	"io"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/login"
)

// credentialBytesMax limits the request bodies of unauthenticated callers.
const credentialBytesMax = 8 << 10

// checkKeysSupported returns an error on an unsecured server, which has no API keys.
func (h *handler) checkKeysSupported() error {
	if h.server.Security() == nil {
		return &web.UnsupportedError{
			What: "the use of API keys on an unsecured server", Hint: "start the server with --secure, or connect without a key",
		}
	}
	return nil
}

// checkLoginAllowed returns an error if the server is unsecured, or if r arrived without TLS and
// the settings do not allow API keys over plain HTTP.
func (h *handler) checkLoginAllowed(r *web.Request) error {
	if err := h.checkKeysSupported(); err != nil {
		return err
	}
	return h.env.CheckKeysAllowed(r.HTTP)
}

// getLoginKey returns this node's login key: the public key with which clients encrypt their login
// messages. It is not an API key.
func (h *handler) getLoginKey(r *web.Request) error {
	if err := h.checkLoginAllowed(r); err != nil {
		return err
	}
	public, err := h.server.Security().LoginKey()
	if err != nil {
		return err
	}
	r.SetHeader("Cache-Control", "no-store")
	return r.JSON(map[string]any{"PublicKey": public})
}

// postLogin exchanges proof of possession of an API key for a bearer token. The body is a login
// message, which holds that proof and is encrypted with the node's login key (see getLoginKey). The
// parameter "origin" is the scheme, host and port to which the client has connected.
//
// postLogin sets r.Caller even if the login fails, so that the audit log can show whatever is known
// about the caller.
func (h *handler) postLogin(r *web.Request) error {
	if err := h.checkLoginAllowed(r); err != nil {
		return err
	}
	message, err := readCredential(r)
	if err != nil {
		return err
	}
	response, caller, err := h.server.Security().Login(r.HTTP.Context(), r.HTTP.RemoteAddr, r.Params.Get("origin"), message)
	// This is not a failed login: the client used an outdated login key, and gets the current key
	// in the response.
	if errors.Is(err, login.ErrStale) {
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

// readCredential is like web.Request.ReadBody, but for unauthenticated callers: it reads at most
// credentialBytesMax bytes and does not decompress them.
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
