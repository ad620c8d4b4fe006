// Package remote sends HTTP requests to another cluster, as a connection string of the type Raven says. Start at New.
//
// It decides whom to trust and who connects: a certificate, an API key, or the node. It knows no route but those of the login.
package remote
