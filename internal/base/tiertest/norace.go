//go:build !race

package tiertest

// Race reports whether the race detector is enabled.
const Race = false
