// Package mistake lists what people get wrong with TLS, certificates and joining a cluster. Each mistake has a code that appears in errors and logs, a cause and a fix.
//
// The table in docs/security.md is generated from All.
package mistake
