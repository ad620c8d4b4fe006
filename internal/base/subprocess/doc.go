// Package subprocess runs the external programs that settings refer to: providers of a master key,
// a certificate or a password, and DNS hooks. Start at [Program.Run].
//
// Secrets are passed on standard input and output, never as arguments. No shell is involved. The
// running time and the size of the output are limited.
package subprocess
