package errcode

import "github.com/rookerydb/rookery/internal/base/fault"

// Errors with API keys, their tokens, and Studio sessions.
var (
	KeyMalformed = &Descriptor{
		"api-key-format", fault.Unauthenticated, "The API key is incomplete or has a typo.", "copy the whole key, which begins with rk1-",
	}
	KeyRefused = &Descriptor{
		"api-key-refused", fault.Unauthenticated, "The API key was revoked, or belongs to another cluster.",
		"check the URL, or ask an operator for a new key",
	}
	KeyExpired = &Descriptor{"api-key-expired", fault.Unauthenticated, "The API key has expired.", "ask an operator for a new key"}
	KeyAsToken = &Descriptor{
		"api-key-as-token", fault.Unauthenticated, "The Authorization header has the API key itself.",
		"send the token that rookery api-key token prints",
	}
	KeyOverHTTP = &Descriptor{
		"api-key-over-http", fault.Forbidden, "An API key or its token was used without TLS.",
		"use the server's https address; programs can use http if the server has Security.ApiKeys.AllowHttp=true",
	}
	KeyWrongHost = &Descriptor{
		"api-key-wrong-host", fault.Forbidden,
		"The client has reached the server through a proxy or by a name that the server does not know.",
		"use one of the server's names, or add this one to Security.AllowedHosts if it is yours",
	}
	WorkerWithoutCertificate = &Descriptor{
		"worker-needs-certificate", fault.Forbidden,
		"A subscription worker has connected to a secured server without TLS or without a client certificate. The TCP protocol cannot carry an API key.",
		"use the https address with a client certificate, or use an API key with HTTP streaming (POST /databases/{db}/subscriptions/stream)",
	}
	NoBearer = &Descriptor{
		"no-bearer-token", fault.Forbidden, "The http address only serves callers with an API key.",
		"use an API key, or a client certificate with the https address",
	}
	BearerRefused = &Descriptor{
		"bearer-token-refused", fault.Unauthenticated,
		"The bearer token is damaged or from another cluster, or its API key was revoked.",
		"log in again with a valid API key",
	}
	BearerExpired = &Descriptor{
		"bearer-token-expired", fault.Unauthenticated, "A bearer token lasts 30 minutes.", "get a new one from POST /oauth/token, or with rookery api-key token",
	}
	SessionEnded = &Descriptor{
		"session-ended", fault.Unauthenticated,
		"The Studio session has expired, you signed out, or its API key or identity provider was removed.", "sign in again",
	}
)

var apiKeyCodes = []*Descriptor{
	KeyMalformed, KeyRefused, KeyExpired, KeyAsToken, KeyOverHTTP, KeyWrongHost, WorkerWithoutCertificate, NoBearer,
	BearerRefused, BearerExpired, SessionEnded,
}
