// Package sso is the client of an OpenID Connect provider. It verifies the provider's tokens, runs the
// authorization code flow, and maps claims to grants. See ADR 0190.
//
// Start at Provider.Verify (provider.go) and Mapping (mapping.go). Package security stores the
// configuration and the mappings, and issues sessions. The package starts no goroutines.
package sso
