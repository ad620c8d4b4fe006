// Package sftp is the backup target in a folder of an SSH server. Start at New.
//
// All calls share one connection, which is made when it is needed and again after it broke. The server must show a host key that the definition names before it
// gets any credential. Neither known_hosts nor an agent is used.
package sftp
