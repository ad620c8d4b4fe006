// Package sftp implements a backup target in a folder on an SSH server. Start at New.
//
// All calls share one connection, which is opened on demand and reopened after it breaks. The
// server receives no credentials until it has presented a host key whose fingerprint is in the
// backup definition. Neither known_hosts nor an SSH agent is used.
package sftp
