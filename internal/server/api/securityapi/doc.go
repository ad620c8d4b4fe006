// Package securityapi serves the HTTP routes for certificates, API keys, secrets and the audit log.
//
// Start at Routes. Each route names its handler, and the handlers are grouped into files by
// subject. Package web authenticates callers, and package api authorizes them. This package starts
// no goroutines and has no locks.
package securityapi
