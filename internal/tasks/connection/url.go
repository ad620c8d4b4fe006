package connection

import "strings"

// urlParts is a URL that is split more leniently than by net/url, so that a password with an
// unescaped "/" or "#" is still recognized as a password.
type urlParts struct {
	scheme   string // including "://"; may be empty
	user     string
	password string // including the leading ":"; may be empty
	hostPath string // including the leading "@", if the URL has one
	query    string // including the leading "?"; may be empty
}

func isURL(text string) bool {
	scheme, _, ok := strings.Cut(text, "://")
	return ok && !strings.ContainsAny(scheme, "=;:@")
}

func splitURL(text string) (u urlParts) {
	if isURL(text) {
		n := strings.Index(text, "://") + len("://")
		u.scheme, text = text[:n], text[n:]
	}
	if at := strings.LastIndexByte(text, '@'); at >= 0 {
		u.user, text = text[:at], text[at:]
		if colon := strings.IndexByte(u.user, ':'); colon >= 0 {
			u.user, u.password = u.user[:colon], u.user[colon:]
		}
	}
	if u.hostPath = text; strings.Contains(text, "?") {
		n := strings.IndexByte(text, '?')
		u.hostPath, u.query = text[:n], text[n:]
	}
	return u
}

func (u urlParts) location() string { return u.scheme + strings.TrimPrefix(u.hostPath, "@") }

// mapURL replaces the password of a URL and the secrets in its query with the results of replace.
func mapURL(property, text string, replace secretMapper) string {
	if head, query, ok := strings.Cut(text, "?"); ok && strings.Contains(query, "@") && isSecretName(query) {
		return replace(property, head+"?"+query) // the end of the password is ambiguous, so mask everything
	}
	u := splitURL(text)
	if len(u.password) > 1 {
		u.password = ":" + replace(property+".password", u.password[1:])
	}
	parameters := strings.Split(u.query, "&")
	for i, p := range parameters {
		if key, value, _ := strings.Cut(p, "="); value != "" && isSecretName(key) {
			parameters[i] = key + "=" + replace(property+"."+strings.TrimPrefix(key, "?"), value)
		}
	}
	return u.scheme + u.user + u.password + u.hostPath + strings.Join(parameters, "&")
}
