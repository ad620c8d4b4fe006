// Package securityapi serves the HTTP routes for certificates, API keys, secrets and the audit log.
//
// Start at Routes. Each row names its handler, which is in the file of its subject. Package web
// authenticates callers, and package api authorizes them. This package starts no goroutines and has
// no locks.
package securityapi
