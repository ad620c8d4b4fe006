// Package subprocess runs the external programs that settings refer to. They provide a master key,
// a certificate or a password, or they are DNS hooks, which set the DNS record that a CA requires
// for issuing a certificate. Start at [Program.Run].
//
// Secrets are passed on standard input and output, never as arguments. No shell is involved. The
// running time and the size of the output are limited.
package subprocess
