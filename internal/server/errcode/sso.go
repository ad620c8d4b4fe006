package errcode

import (
	"github.com/rookerydb/rookery/internal/base/fault"
)

// The errors of single sign-on.
var (
	SSOTokenRefused = &Descriptor{
		"sso-token-refused", fault.Unauthenticated,
		"The token has a wrong signature, algorithm, issuer or audience, or is not a JWT.",
		"compare the token with the output of rookery sso show",
	}
	SSOTokenExpired = &Descriptor{
		"sso-token-expired", fault.Unauthenticated, "The identity provider decides how long its tokens last.",
		"get a new token from the provider, or run rookery login",
	}
	SSOSignInFailed = &Descriptor{
		"sso-sign-in-failed", fault.Unauthenticated,
		"The provider has refused the sign-in, it took more than ten minutes, or it was started elsewhere.", "sign in again",
	}
	SSONotMapped = &Descriptor{
		"sso-not-mapped", fault.Forbidden, "The token is valid, but no mapping matches its claims.",
		"ask an operator for access; see rookery sso map",
	}
	SSOUnavailable = &Descriptor{
		"sso-unavailable", fault.Unavailable, "The node cannot reach the identity provider, or does not understand its response.",
		"check the provider and the settings for outgoing connections; certificates and API keys still work",
	}
)

var ssoCodes = []*Descriptor{SSOTokenRefused, SSOTokenExpired, SSOSignInFailed, SSONotMapped, SSOUnavailable}
