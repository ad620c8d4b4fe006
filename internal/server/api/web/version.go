package web

import "github.com/rookerydb/rookery/internal/server"

// The version that clients see, in three forms: in full, as major.minor, and as one number. Clients
// enable features according to it, so it is the version of the RavenDB protocol that the server
// speaks, not the version of the Rookery release. GET /build/version returns the release in the
// property RookeryVersion.
const (
	CompatibleVersion = "5.4.117"
	ProductVersion    = "5.4"
	BuildNumber       = 54117
)

// PublicVersion returns the version that anonymous callers see. A secured server shows only the
// protocol version, because the release would reveal its known vulnerabilities.
func PublicVersion(s *server.Server) string {
	if s.Security() != nil {
		return ProductVersion
	}
	return s.Version()
}
