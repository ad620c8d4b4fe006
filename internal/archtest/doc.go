// Package archtest contains tests that enforce the architecture: which package may import which,
// what the storage layers must not use, and what no file of the repository may contain.
//
// The allowed imports are listed in layers.txt, one line per package, so a new dependency or a new
// package shows up in review as a one-line diff. The package has no code other than tests. They
// parse the source tree instead of building it, so they also check files that build tags would
// exclude.
package archtest
