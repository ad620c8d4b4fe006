//go:build unix

package subprocess

import (
	"os/exec"
	"syscall"
)

// killWithChildren makes the cancellation of cmd kill its whole process group. The process that
// hangs, for example waiting for a vault, is often a child of a script.
func killWithChildren(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
