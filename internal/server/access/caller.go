package access

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/server/mistake"
)

// Via says how a caller has proved who it is.
type Via string

// The ways.
const (
	ViaUnsecured   Via = "unsecured" // plain HTTP where the settings allow it, or the program that embeds the node
	ViaCertificate Via = "certificate"
	ViaKey         Via = "key"     // a bearer token from a login with an API key
	ViaSession     Via = "session" // the cookie of a person who has signed in to the Studio with an API key
)

// Caller is who sends a request. The zero value is a stranger.
type Caller struct {
	Grant
	Via  Via
	ID   string // of the credential, such as a certificate's thumbprint
	Name string // that an administrator gave it
}

// Unsecured returns the caller of a listener without authentication.
func Unsecured() Caller { return Caller{Grant: Grant{Clearance: ClusterAdmin}, Via: ViaUnsecured} }

// Check is May with the reason of a refusal. That does not tell whether the database exists.
func (c *Caller) Check(p Permission, database string) error {
	if c.May(p, database) {
		return nil
	}
	needs := fmt.Sprintf("%q", p)
	if p >= ReadDatabase && p <= AdminDatabase {
		needs += fmt.Sprintf(" for database %q", database)
	}
	return mistake.NotPermitted.Errorf("%s %q (%s) lacks the permission %s", c.Via, c.Name, c.ID, needs)
}
