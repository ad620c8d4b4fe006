package node

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/config"
)

// withHSTS tells browsers to use only TLS with this host name for 30 days (RFC 6797). That holds for all its ports: so localhost is left out,
// and so is a node that still has an http address. Browsers ignore the header for IP addresses, for which they send no server name.
func withHSTS(c config.Config, next http.Handler) http.Handler {
	if c.Certificates.NoHSTS || c.HasPlainURL() {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS != nil && r.TLS.ServerName != "" && !strings.EqualFold(r.TLS.ServerName, "localhost") {
			w.Header()["Strict-Transport-Security"] = []string{"max-age=2592000"}
		}
		next.ServeHTTP(w, r)
	})
}
