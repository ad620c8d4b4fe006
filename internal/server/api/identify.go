package api

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// Only the connection and the credentials say who a caller is and where they are. Headers such as X-Forwarded-For and X-Forwarded-Proto are never read:
// anybody can send them.

// isUnsecured tells whether a request may do everything without credentials. One with a token never may: it gets the rights of its key, or none.
func (h *handler) isUnsecured(r *http.Request) bool {
	if h.server.Security() == nil {
		return true
	}
	if r.TLS != nil {
		return false
	}
	_, hasToken := bearerToken(r)
	return !hasToken && h.server.Config().PlainIsOpen()
}

// identify returns who sends a request to a secured node: by its bearer token, else by its Studio session, else by its certificate. A route that is open to
// anyone checks no token, and is never delayed.
func (h *handler) identify(r *http.Request, needs access.Permission) (access.Caller, error) {
	sec := h.server.Security()
	if token, ok := bearerToken(r); ok && needs != anyone {
		if err := h.checkKeysAllowed(r); err != nil {
			return access.Caller{}, err
		}
		return sec.IdentifyBearer(r.Context(), r.RemoteAddr, token)
	}
	if r.TLS == nil {
		return access.Caller{}, mistake.NoBearer.Errorf("this server requires authentication")
	}
	cookie, hasCookie := h.sessionCookie(r)
	if hasCookie {
		if caller, err := sec.RecheckSession(cookie); err == nil {
			return caller, nil
		}
	}
	caller, err := sec.Identify(r.TLS.PeerCertificates)
	switch {
	case err == nil || needs == anyone: // an old cookie does not lock out a valid certificate
	case hasCookie:
		return sec.IdentifySession(r.Context(), r.RemoteAddr, cookie)
	case mistake.Of(err) == mistake.Unregistered && r.Context().Value(http.LocalAddrContextKey) != nil: // what came by no socket is from this process
		sec.DelayUnknown(r.Context(), r.RemoteAddr, r.TLS.PeerCertificates[0])
	}
	return caller, err
}

// identifyAgain returns what has become of the credential with which a running request began. It never waits.
func (h *handler) identifyAgain(r *http.Request, via access.Via, id string) (access.Caller, error) {
	switch sec := h.server.Security(); via {
	case access.ViaKey:
		return sec.RecheckKey(id)
	case access.ViaSession:
		cookie, _ := h.sessionCookie(r)
		return sec.RecheckSession(cookie)
	default:
		return sec.Identify(r.TLS.PeerCertificates)
	}
}

// checkKeysAllowed refuses logins and tokens without TLS, unless the settings allow them.
func (h *handler) checkKeysAllowed(r *http.Request) error {
	if r.TLS == nil && !h.server.Config().Security.KeysOverHTTP {
		return mistake.KeyInClear.Errorf("this server does not accept API keys without TLS")
	}
	return nil
}

func bearerToken(r *http.Request) (token string, ok bool) {
	scheme, token, _ := strings.Cut(first(r.Header["Authorization"]), " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
}

// getWhoAmI tells callers what they may do, and operators where the node asks for no credentials.
func (h *handler) getWhoAmI(r *request) error {
	c, open := &r.caller, []string{}
	if settings := h.server.Config(); c.May(isOperator, "") && settings.PlainIsOpen() && !settings.Embedded {
		for _, e := range settings.ServerURLs {
			if !e.IsTLS() {
				open = append(open, e.String())
			}
		}
	}
	return r.json(map[string]any{
		"Name": c.Name, "Thumbprint": c.ID, "SecurityClearance": c.Clearance, "Permissions": permissionsOf(c.Grant), "Via": c.Via, "UnsecuredUrls": open,
		"Secured": h.server.Security() != nil,
	})
}
