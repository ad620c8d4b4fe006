package access

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

// AuthMethod is the method by which a caller was authenticated.
type AuthMethod string

// The authentication methods.
const (
	ViaUnsecured   AuthMethod = "unsecured" // plain HTTP where the settings allow it, or the program that embeds the node
	ViaCertificate AuthMethod = "certificate"
	ViaKey         AuthMethod = "key"     // a bearer token obtained by logging in with an API key
	ViaSession     AuthMethod = "session" // the session cookie of a user who signed in to the Studio with an API key

	ViaSSO        AuthMethod = "sso"         // a bearer token of the identity provider
	ViaSSOSession AuthMethod = "sso session" // the session cookie of a person who signed in there

	ViaMonitoringToken AuthMethod = "monitoring token" // a bearer token from Monitoring.TokenFile
)

// Caller identifies the sender of a request. The zero value is an unauthenticated caller.
type Caller struct {
	Grant
	Via  AuthMethod
	ID   string // ID of the credential, such as a certificate's thumbprint
	Name string // name that an administrator gave the credential
}

// UnsecuredCaller returns the caller for requests on a listener without authentication. It has full
// access.
func UnsecuredCaller() Caller {
	return Caller{Clearance: ClusterAdmin, Via: ViaUnsecured}
}

// Check is like May, but returns an error that explains a denial. The error does not reveal whether
// the database exists.
func (c *Caller) Check(p Permission, database string) error {
	if c.May(p, database) {
		return nil
	}
	required := fmt.Sprintf("%q", p)
	if p >= ReadDatabase && p <= AdminDatabase {
		required += fmt.Sprintf(" for database %q", database)
	}
	return errcode.NotPermitted.Errorf("%s %q (%s) lacks the permission %s", c.Via, c.Name, c.ID, required)
}
