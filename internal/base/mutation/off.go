//go:build !planted

package mutation

// Is reports whether the given fault is active. Without the build tag "planted", no fault ever is.
func Is(Fault) bool { return false }
