package sso

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// A Mapping gives a grant to everyone whose token has a value in a claim.
type Mapping struct {
	access.Grant
	Claim string // a name, or a path with dots
	Value string
}

// Validate returns an error of kind fault.Invalid if m is incomplete, or has an invalid grant.
func (m *Mapping) Validate() error {
	switch {
	case m.Claim == "" || m.Value == "" || max(len(m.Claim), len(m.Value)) > textBytesMax:
		return fault.Errorf(fault.Invalid, "a mapping needs a claim and a value of 1 to %d bytes each", textBytesMax)
	case m.Clearance == access.ClusterNode:
		return fault.Errorf(fault.Invalid, "a mapping cannot have the clearance ClusterNode: use ValidUser, Operator or ClusterAdmin")
	case m.Clearance != access.ValidUser && len(m.Databases) > 0:
		return fault.Errorf(fault.Invalid, "only a ValidUser has access to single databases: other clearances cover all")
	}
	return m.Grant.Validate()
}

// Key returns a short name that identifies the claim and the value of m.
func (m *Mapping) Key() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q%q", m.Claim, m.Value))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// An Identity is the content of a verified token. It is immutable.
type Identity struct {
	Subject string
	Expires time.Time

	nonce  string
	claims jsondoc.Value
}

// Name returns how logs and the Studio call the owner of the token.
func (id *Identity) Name() string {
	for _, claim := range []string{"email", "preferred_username", "name"} {
		if name := id.claim(claim).Str(); name != "" && len(name) <= textBytesMax {
			return name
		}
	}
	return id.Subject
}

// Matches reports whether the claim of m is its value, or an array that contains it.
func (id *Identity) Matches(m *Mapping) bool {
	return !id.claim(m.Claim).Flatten(func(v jsondoc.Value) bool {
		if v.Kind() == jsondoc.String {
			return string(v.Bytes(nil)) != m.Value
		}
		return v.IsNull() || string(v.Raw()) != m.Value
	})
}

// claim returns null for a missing claim. An unverified address counts as missing, because many providers let
// people enter any.
func (id *Identity) claim(name string) jsondoc.Value {
	if name == "email" && !id.Matches(&Mapping{Claim: "email_verified", Value: "true"}) {
		return jsondoc.Value{}
	}
	if v, ok := id.claims.Field(name); ok {
		return v
	}
	v := id.claims
	for part := range strings.SplitSeq(name, ".") {
		v, _ = v.Field(part)
	}
	return v
}
