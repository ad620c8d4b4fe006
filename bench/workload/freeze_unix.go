//go:build unix

package workload

import (
	"syscall"
	"time"
)

// freeze pauses the server for d. Its connections stay open.
func (p *process) freeze(d time.Duration) error {
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	<-time.After(d)
	return p.cmd.Process.Signal(syscall.SIGCONT)
}
