package api

import (
	"net/http"

	"github.com/rs/cors"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// newCORS returns nil if there are no origins. The policy does not allow credentials, so a page has to send a
// bearer token.
func newCORS(origins []string) *cors.Cors {
	if len(origins) == 0 {
		return nil
	}
	return cors.New(cors.Options{
		AllowedOrigins: origins,
		AllowedMethods: []string{"GET", "HEAD", "PUT", "POST", "PATCH", "DELETE", "RESET"},
		AllowedHeaders: []string{"*"},
		ExposedHeaders: []string{"*"},
		MaxAge:         600,
	})
}

// serveCORS sets the headers for an allowed origin. It reports whether it has answered a preflight request.
func (h *Handler) serveCORS(w http.ResponseWriter, r *http.Request) (isPreflight bool) {
	// Some browsers present a certificate even if the page asks for no credentials.
	if r.Method != http.MethodOptions && web.ReliesOnCertificate(r) {
		return false
	}
	isPreflight = true
	h.cors.ServeHTTP(w, r, func(http.ResponseWriter, *http.Request) { isPreflight = false })
	return isPreflight
}
