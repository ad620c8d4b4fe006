package securityapi

import (
	"cmp"
	"encoding/json"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// postStudioSession exchanges an API key for a session cookie. The body contains the key itself, so
// TLS is required regardless of the settings.
func (h *handler) postStudioSession(r *web.Request) error {
	if err := cmp.Or(h.checkKeysSupported(), checkSignIn(r)); err != nil {
		return err
	}
	body, err := readCredential(r)
	if err != nil {
		return err
	}
	var request struct{ Key string }
	// The decoder's error is ignored because it could quote part of the key. If the body yields no
	// key, SignIn rejects the empty string as a malformed key.
	_ = json.Unmarshal(body, &request)
	value, caller, err := h.server.Security().SignIn(r.HTTP.Context(), r.HTTP.RemoteAddr, request.Key)
	if r.Caller = caller; err != nil {
		return err
	}
	h.setSessionCookie(r, value, 0)
	return nil
}

// checkSignIn rejects a sign-in without TLS, or from a page of another origin.
func checkSignIn(r *web.Request) error {
	if r.HTTP.TLS == nil {
		return errcode.KeyOverHTTP.Errorf("signing in to the Studio requires TLS")
	}
	if origin := web.FirstValue(r.Header["Origin"]); origin != "" && !web.IsSameOrigin(r.HTTP) {
		return &web.OriginError{What: "sign in to", Origin: origin, Host: r.HTTP.Host}
	}
	return nil
}

// deleteStudioSession signs out. It deletes the browser's cookie even if the cluster fails to
// record the sign-out.
func (h *handler) deleteStudioSession(r *web.Request) error {
	if r.NoContent(); h.server.Security() == nil {
		return nil
	}
	if cookie, ok := h.env.SessionCookie(r.HTTP); ok {
		if err := h.server.Security().SignOut(r.HTTP.Context(), cookie); err != nil {
			h.log.Warn("sign-out not stored: a copy of the cookie stays valid until it expires", "err", err)
		}
	}
	h.setSessionCookie(r, "", -1)
	return nil
}

// setSessionCookie sets the session cookie and status 204. maxAge is as in http.Cookie: 0 keeps the
// cookie until the browser closes, and -1 deletes it.
func (h *handler) setSessionCookie(r *web.Request, value string, maxAge int) {
	setCookie(r, h.server.Security().SessionCookieName(), value, maxAge)
	r.NoContent()
}

func setCookie(r *web.Request, name, value string, maxAge int) {
	cookie := http.Cookie{
		Name: name, Value: value, Path: "/", MaxAge: maxAge, Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode,
	}
	r.SetHeader("Set-Cookie", cookie.String())
	r.SetHeader("Cache-Control", "no-store")
}
