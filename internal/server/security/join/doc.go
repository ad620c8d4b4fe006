// Package join defines the join token and the messages with which a node joins a secured cluster.
// See ADR 0067 and docs/internals/format/join.md.
//
// It contains only the formats. Both sides of the exchange are implemented in package security.
package join
