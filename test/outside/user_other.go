//go:build !unix

package outside

import (
	"os/exec"
	"testing"
)

// Unprivileged sets the working directory of cmd to dir.
func Unprivileged(_ *testing.T, dir string, cmd *exec.Cmd) *exec.Cmd {
	cmd.Dir = dir
	return cmd
}
