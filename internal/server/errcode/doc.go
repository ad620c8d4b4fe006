// Package errcode is the catalog of common configuration and usage errors with TLS, certificates,
// credentials and joining a cluster. Each Descriptor has a stable code that appears in error
// messages and logs, a cause, and a fix.
//
// The table in docs/operate/security.md is generated from All.
package errcode
