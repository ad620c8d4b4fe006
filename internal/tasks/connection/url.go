package connection

import "strings"

// urlParts is a URL that is split more leniently than by net/url: everything between the scheme and
// the last "@" is the user and password. So a password with an unescaped "/" or "#" is still
// recognized as a password.
type urlParts struct {
	scheme   string // including "://"; may be empty
	user     string
	password string // including the leading ":"; may be empty
	hostPath string // including the leading "@", if the URL has one
	query    string // including the leading "?"; may be empty
}

// isURL reports whether text starts with a scheme and "://". A "://" further on, as in the value of
// a key=value pair or in a password, does not count.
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

// mapURLSecrets replaces the password of a URL and the secrets in its query with the results of
// replace.
func mapURLSecrets(property, text string, replace secretMapper) string {
	if head, query, ok := strings.Cut(text, "?"); ok && strings.Contains(query, "@") && isSecretName(query) {
		// In a URL such as postgres://db/dw?password=a@b, the "@" could end the credentials or be
		// part of the query. The secret cannot be located, so replace the whole URL.
		return replace(property, head+"?"+query)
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
