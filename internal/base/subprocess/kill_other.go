//go:build !unix

package subprocess

import "os/exec"

// killWithChildren does nothing on this platform. Only the process itself is killed; its children
// see their pipes close.
func killWithChildren(*exec.Cmd) {}
