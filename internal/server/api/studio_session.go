package api

import (
	"encoding/json"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/mistake"
)

// postStudioSession turns an API key into a cookie. The key itself is in the body, so no setting allows this without TLS.
func (h *handler) postStudioSession(r *request) error {
	if err := h.checkHasKeys(); err != nil {
		return err
	}
	if r.http.TLS == nil {
		return mistake.KeyInClear.Errorf("signing in to the Studio requires TLS")
	}
	if origin := first(r.header["Origin"]); origin != "" && !isSameOrigin(r.http) {
		return &originError{what: "sign in to", origin: origin, host: r.http.Host}
	}
	body, err := r.readCredential()
	if err != nil {
		return err
	}
	var in struct{ Key string }
	_ = json.Unmarshal(body, &in) // a body without a key is refused like a wrong key; the decoder's message could quote a part of it
	value, caller, err := h.server.Security().SignIn(r.http.Context(), r.http.RemoteAddr, in.Key)
	if r.caller = caller; err != nil {
		return err
	}
	h.setSessionCookie(r, value, 0)
	return nil
}

// deleteStudioSession signs out. The browser loses its cookie even if the cluster cannot store that.
func (h *handler) deleteStudioSession(r *request) error {
	if r.noContent(); h.server.Security() == nil {
		return nil
	}
	if cookie, ok := h.sessionCookie(r.http); ok {
		if err := h.server.Security().SignOut(r.http.Context(), cookie); err != nil {
			h.log.Warn("sign-out not stored: a copy of the cookie stays valid until it expires", "err", err)
		}
	}
	h.setSessionCookie(r, "", -1)
	return nil
}

// setSessionCookie answers with a cookie. maxAge is that of http.Cookie: 0 keeps it until the browser closes, -1 deletes it.
func (h *handler) setSessionCookie(r *request, value string, maxAge int) {
	cookie := http.Cookie{
		Name: h.server.Security().SessionCookie(), Value: value, Path: "/", MaxAge: maxAge, Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode,
	}
	r.set("Set-Cookie", cookie.String())
	r.set("Cache-Control", "no-store")
	r.noContent()
}

// sessionCookie returns the cookie of a request that the Studio has sent. SameSite alone would also let in pages of other ports and sibling domains.
func (h *handler) sessionCookie(r *http.Request) (value string, ok bool) {
	if r.TLS == nil || len(r.Header["Cookie"]) == 0 || !isSameOrigin(r) {
		return "", false
	}
	cookie, err := r.Cookie(h.server.Security().SessionCookie())
	if err != nil {
		return "", false
	}
	return cookie.Value, true
}

// isSameOrigin tells whether a browser says that a page of this server has caused the request. For a WebSocket, some send only Origin.
func isSameOrigin(r *http.Request) bool {
	if site := first(r.Header["Sec-Fetch-Site"]); site != "" {
		return site == "same-origin"
	}
	return strings.EqualFold(first(r.Header["Origin"]), "https://"+r.Host)
}
