// Package snmp implements a read-only SNMP agent for versions 2c and 3 (RFC 3416 and RFC 3414).
//
// Start at Agent.Respond, which turns a request into a response. The agent serves a Tree that its
// caller provides. State holds the data that must survive a restart.
//
// The gosnmp library encodes, signs and encrypts messages. It is written for managers and accepts
// messages that an agent must refuse, so security.go makes every access decision itself.
//
// An Agent is used by one goroutine, the caller of Serve.
package snmp
