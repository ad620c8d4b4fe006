package config

import (
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

func browserSettings() []Setting {
	return []Setting{
		{
			Key: "Http.AllowedOrigins", IfMisconfigured: Loud, Type: Text,
			Doc: "Origins whose pages may use the API (CORS), such as `https://app.example.com`, separated by semicolons. " +
				"On a secured server they need a bearer token; on an unsecured one they have full access.",
			check: func(text string) string {
				if _, ok := parseOrigins(text); !ok {
					return "origins such as https://app.example.com, without paths or wildcards, separated by semicolons"
				}
				return ""
			},
			store: func(c *Config, v value) { c.AllowedOrigins, _ = parseOrigins(v.text) },
		},
		{
			Key: "Http.MaxWebSockets", IfMisconfigured: Local, Type: Int, Default: "256", Min: 1, Max: 1_000_000,
			Doc: "Number of WebSockets that a node accepts. Allow 512 MB of memory for every 5,000. " +
				"Above 256, the changes that wait for all watchers share a sixteenth of the memory.",
			store: func(c *Config, v value) { c.WebSocketsMax = int(v.number) },
		},
	}
}

// parseOrigins returns the origins as browsers spell them.
func parseOrigins(text string) (origins []string, ok bool) {
	for origin := range strings.FieldsFuncSeq(unicode15.ToLower(text), func(r rune) bool { return strings.ContainsRune(";, ", r) }) {
		origin = strings.TrimSuffix(origin, "/")
		u, err := url.Parse(origin)
		if err != nil || u.Hostname() == "" || origin != u.Scheme+"://"+u.Host || strings.Contains(origin, "*") {
			return nil, false
		}
		defaultPort := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
		origins = append(origins, strings.TrimSuffix(origin, defaultPort))
	}
	return origins, true
}
