// Package failover tests the Go client against three whole nodes in virtual time. Links between nodes can be cut, and a node can refuse the client, lose its responses, or fall silent.
package failover
