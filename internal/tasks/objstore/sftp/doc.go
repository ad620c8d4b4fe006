// Package sftp implements a backup target in a folder on an SSH server. Start at New.
//
// All calls share one connection, which is opened on demand and reopened after it breaks. The
// server must present a host key that the definition names before it receives any credentials.
// Neither known_hosts nor an SSH agent is used.
package sftp
