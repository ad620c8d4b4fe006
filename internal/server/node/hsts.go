package node

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/server/config"
)

// withHSTS adds the Strict-Transport-Security header (RFC 6797), which makes browsers use only TLS
// with this host name for 30 days. The settings can disable the header.
//
// The header applies to all ports of the host, so it is omitted for localhost and on a node that
// still has an http address. It is also omitted if the client sent no server name: such a client
// has connected to an IP address, for which browsers ignore the header.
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
