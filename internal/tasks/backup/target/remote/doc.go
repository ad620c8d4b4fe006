// Package remote connects to the backup targets on other machines. Start at Connect.
//
// Their client libraries are large. Only programs import this package, and hand Connect down, so that the server's packages and their tests compile without them.
package remote
