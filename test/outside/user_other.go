//go:build !unix

package outside

import (
	"os/exec"
	"testing"
)

// Unprivileged has a server start in its folder.
func Unprivileged(_ *testing.T, dir string, cmd *exec.Cmd) *exec.Cmd {
	cmd.Dir = dir
	return cmd
}
