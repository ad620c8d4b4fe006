// Package login signs the user of the command line in with an identity provider, and keeps the tokens.
//
// Start at SignIn (device_flow.go). Transport (transport.go) adds the saved token to requests, and renews it.
package login
