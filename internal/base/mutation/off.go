//go:build !planted

package mutation

// Is reports whether fault f is active. Without the build tag planted, it never is.
func Is(Fault) bool { return false }
