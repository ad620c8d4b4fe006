// Package program runs the programs that settings name: those that keep a master key, a certificate or a password, and DNS hooks. Start at Program.Run.
//
// Secrets travel on standard input and output, never in arguments. No shell is involved. Time and output are limited.
package program
