//go:build planted

package mutation

// active is the name of the active fault. It is set by the linker or by Plant.
var active string

// Is reports whether fault f is active.
func Is(f Fault) bool { return string(f) == active }

// Plant activates fault f in this process. It must be called before anything else runs.
func Plant(f Fault) { active = string(f) }
