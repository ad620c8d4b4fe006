//go:build !unix

package program

import "os/exec"

// killWithChildren does nothing: the process is stopped, its children see their pipes closed.
func killWithChildren(*exec.Cmd) {}
