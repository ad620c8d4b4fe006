// Package join has the token and the messages by which a node enters a secured cluster. See ADR 0067 and docs/format/join.md.
//
// It decides nothing: both sides of the exchange are in package security.
package join
