package securityapi

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// oauthError is an error response of RFC 6749, section 5.2.
type oauthError struct {
	Code        string `json:"error"`
	Description string `json:"error_description"`
}

func (e *oauthError) write(r *web.Request, status int) error {
	// The RFC allows only printable ASCII without quotes and backslashes.
	e.Description = strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return -1
		}
		return c
	}, e.Description)
	r.Status = status
	return r.JSON(e)
}

// postOAuthToken implements the client credentials grant. The request contains the key itself, so TLS is
// required regardless of the settings.
func (h *handler) postOAuthToken(r *web.Request) error {
	r.SetHeader("Cache-Control", "no-store")
	r.SetHeader("Pragma", "no-cache")
	if h.server.Security() == nil || r.HTTP.TLS == nil {
		return (&oauthError{"invalid_request", "use the https address of a secured server"}).write(r, http.StatusBadRequest)
	}
	body, err := readCredential(r)
	if err != nil {
		return err
	}
	account, key, invalid := parseTokenRequest(r.HTTP, body)
	if invalid != nil {
		return invalid.write(r, http.StatusBadRequest)
	}
	token, err := h.server.Security().IssueToken(r.HTTP.Context(), r.HTTP.RemoteAddr, account, key)
	if refusal, ok := errors.AsType[*errcode.Error](err); ok && fault.Of(err) != fault.Unavailable {
		entry := r.AuditEntry()
		entry.Outcome, entry.Status = audit.Refused, http.StatusUnauthorized
		entry.Reason = refusal.Descriptor.Code + ": " + refusal.What
		h.server.Audit(entry)
		r.SetHeader("WWW-Authenticate", `Basic realm="Rookery"`)
		return (&oauthError{"invalid_client", refusal.What + "; client_id is the account of the key"}).write(r, entry.Status)
	}
	if r.Caller = token.Caller; err != nil {
		return err
	}
	return r.JSON(map[string]any{"access_token": token.Text, "token_type": "Bearer", "expires_in": token.Lifetime.Seconds()})
}

// parseTokenRequest returns the client's credentials from the form or from Basic authentication.
func parseTokenRequest(r *http.Request, body []byte) (account, key string, _ *oauthError) {
	form, err := url.ParseQuery(string(body))
	user, password, isBasic := r.BasicAuth()
	hasRepeats := slices.ContainsFunc(slices.Collect(maps.Values(form)), func(values []string) bool { return len(values) > 1 })
	switch {
	case r.URL.Query().Has("client_secret"):
		return "", "", &oauthError{"invalid_request", "a URL must not contain the secret: revoke that key"}
	case err != nil, hasRepeats, len(body) == credentialBytesMax, form.Get("grant_type") == "":
		return "", "", &oauthError{"invalid_request", "send a form with grant_type=client_credentials, and each parameter once"}
	case form.Get("grant_type") != "client_credentials":
		return "", "", &oauthError{"unsupported_grant_type", "the only grant type is client_credentials"}
	case form.Get("scope") != "":
		return "", "", &oauthError{"invalid_scope", "there are no scopes: a token has the permissions of its key"}
	case !isBasic:
		return form.Get("client_id"), form.Get("client_secret"), nil
	}
	account, key = unescapeCredential(user), unescapeCredential(password)
	if form.Get("client_secret") != "" || cmp.Or(form.Get("client_id"), account) != account {
		return "", "", &oauthError{"invalid_request", "send the credentials either in the form or as Basic authentication"}
	}
	return account, key, nil
}

// unescapeCredential undoes the form encoding that the RFC demands inside Basic authentication.
func unescapeCredential(text string) string {
	unescaped, _ := url.QueryUnescape(text)
	return cmp.Or(unescaped, text)
}
