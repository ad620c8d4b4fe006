//go:build !invariants

package invariant

// Enabled reports whether expensive checks should run. It is true in builds with the tag
// "invariants".
const Enabled = false
