package web

import (
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// A caller's identity and address come only from the connection and the credentials. Headers such
// as X-Forwarded-For and X-Forwarded-Proto are never read, because any client can set them.

// IsUnsecured reports whether r may do everything without credentials. That is true for every
// request to an unsecured node. On a secured node, it is true only for a request over plain HTTP,
// if the settings open plain HTTP to all callers, and never for a request with a bearer token: such
// a request gets the permissions of its API key, or none.
func (env *Env) IsUnsecured(r *http.Request) bool {
	if env.Server.Security() == nil {
		return true
	}
	if r.TLS != nil {
		return false
	}
	_, hasToken := BearerToken(r)
	return !hasToken && env.Server.Config().PlainHTTPIsUnauthenticated()
}

// Identify authenticates a request to a secured node by its bearer token, its Studio session or its
// certificate, in that order. If the route's required permission is access.Anyone, Identify checks
// no bearer token and never delays.
//
// Otherwise failed attempts are delayed, to slow down guessing. A session cookie is first checked
// without a delay, so that an expired cookie does not lock out a valid certificate. If the
// certificate fails too, the cookie is checked a second time, now with the delay.
func (env *Env) Identify(r *http.Request, permission access.Permission) (access.Caller, error) {
	sec := env.Server.Security()
	if token, ok := BearerToken(r); ok && permission != access.Anyone {
		if err := env.CheckKeysAllowed(r); err != nil {
			return access.Caller{}, err
		}
		if r.TLS != nil && sec.SSO().IsProviderToken(token) {
			return sec.SSO().IdentifyToken(r.Context(), r.RemoteAddr, token)
		}
		return sec.IdentifyBearer(r.Context(), r.RemoteAddr, token)
	}
	if r.TLS == nil {
		return access.Caller{}, errcode.NoBearer.Errorf("this server requires authentication")
	}
	cookie, hasCookie := env.SessionCookie(r)
	if hasCookie {
		if caller, err := sec.RecheckSession(cookie); err == nil {
			return caller, nil
		}
	}
	caller, err := sec.Identify(r.TLS.PeerCertificates)
	switch {
	case err == nil || permission == access.Anyone:
		// Return without a delay: the certificate is valid, or the route needs no credentials.
	case hasCookie:
		return sec.IdentifySession(r.Context(), r.RemoteAddr, cookie)
	case errcode.Of(err) == errcode.UnregisteredCertificate && r.Context().Value(http.LocalAddrContextKey) != nil:
		// Throttle callers with an unregistered certificate. A request without a local address has
		// no socket: it comes from this process, and is not delayed.
		sec.DelayUnregistered(r.Context(), r.RemoteAddr, r.TLS.PeerCertificates[0])
	}
	return caller, err
}

// Reidentify checks again the credential with which a running request began, which may have been
// revoked since. via and id are the Via and ID of the request's access.Caller. It never blocks.
func (env *Env) Reidentify(r *http.Request, via access.AuthMethod, id string) (access.Caller, error) {
	switch sec := env.Server.Security(); via {
	case access.ViaKey:
		return sec.RecheckKey(id)
	case access.ViaSSO:
		token, _ := BearerToken(r)
		return sec.SSO().RecheckToken(token)
	case access.ViaSession, access.ViaSSOSession:
		cookie, _ := env.SessionCookie(r)
		return sec.RecheckSession(cookie)
	default:
		return sec.Identify(r.TLS.PeerCertificates)
	}
}

// CheckKeysAllowed returns an error if r may not present an API key, in a login or as a bearer
// token, because it arrived without TLS and the settings do not allow keys over plain HTTP.
func (env *Env) CheckKeysAllowed(r *http.Request) error {
	if r.TLS == nil && !env.Server.Config().Security.KeysOverHTTP {
		return errcode.KeyOverHTTP.Errorf("this server does not accept API keys without TLS")
	}
	return nil
}

// BearerToken returns the token in the Authorization header, and reports whether its scheme is
// Bearer. A browser cannot set that header for a WebSocket, and offers bearerProtocol and the token as
// subprotocols instead.
func BearerToken(r *http.Request) (token string, ok bool) {
	if token, ok := strings.CutPrefix(FirstValue(r.Header["Sec-Websocket-Protocol"]), bearerProtocol+","); ok {
		return strings.TrimSpace(token), true
	}
	scheme, token, _ := strings.Cut(FirstValue(r.Header["Authorization"]), " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
}

// HostWithoutPort returns the host of a Host header, without port and brackets.
func HostWithoutPort(header string) string {
	if end := strings.LastIndexByte(header, ']'); end > 0 && header[0] == '[' {
		return header[1:end]
	}
	host, _, _ := strings.Cut(header, ":")
	return host
}

// SessionCookie returns the value of the session cookie, but only for a same-origin request over
// TLS. The cookie's SameSite attribute is not enough, because browsers would still send the cookie
// for pages from other ports and sibling domains.
func (env *Env) SessionCookie(r *http.Request) (value string, ok bool) {
	if r.TLS == nil || len(r.Header["Cookie"]) == 0 || !IsSameOrigin(r) {
		return "", false
	}
	cookie, err := r.Cookie(env.Server.Security().SessionCookieName())
	if err != nil {
		return "", false
	}
	return cookie.Value, true
}

// IsSameOrigin reports whether r comes from a page of this server.
func IsSameOrigin(r *http.Request) bool {
	if site := FirstValue(r.Header["Sec-Fetch-Site"]); site != "" {
		return site == "same-origin"
	}
	return strings.EqualFold(FirstValue(r.Header["Origin"]), "https://"+r.Host)
}

// IsFromAllowedOrigin reports whether r comes from a page that Http.AllowedOrigins lists, and does not rely on
// a certificate that the browser has presented by itself.
func (env *Env) IsFromAllowedOrigin(r *Request) bool {
	return slices.Contains(env.Server.Config().AllowedOrigins, FirstValue(r.HTTP.Header["Origin"])) && !ReliesOnCertificate(r.HTTP)
}

// ReliesOnCertificate reports whether r comes with a client certificate and without a bearer token.
func ReliesOnCertificate(r *http.Request) bool {
	_, hasToken := BearerToken(r)
	return !hasToken && r.TLS != nil && len(r.TLS.PeerCertificates) > 0
}
