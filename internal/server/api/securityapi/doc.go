// Package securityapi serves the HTTP routes for certificates, join tokens, API keys and logins,
// the audit log, the secret store, and the encryption keys of databases. The routes under
// /admin/secrets are for encryption keys; they are unrelated to the secret store,
// /admin/secret-store.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. Package web authenticates callers, and package api authorizes them. This package starts
// no goroutines and has no locks.
package securityapi
