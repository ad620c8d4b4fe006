package nettools

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

// Binary returns the path of rookery-net. It skips the test if there is none.
func Binary(t *testing.T) string {
	t.Helper()
	path := os.Getenv("ROOKERY_NET_BIN")
	if path == "" {
		t.Skip("needs the binary in ROOKERY_NET_BIN: run make nettools")
	}
	return path
}

// Process is a running rookery-net.
type Process struct {
	PID  int
	Kill func() // also called when the test ends

	t   *testing.T
	out *bufio.Reader
}

// Start starts rookery-net with the given arguments.
func Start(t *testing.T, args ...string) *Process {
	t.Helper()
	cmd := exec.Command(Binary(t), args...)
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	kill := sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // fails if the process has already exited
		_ = cmd.Wait()
	})
	t.Cleanup(kill)
	return &Process{PID: cmd.Process.Pid, Kill: kill, t: t, out: bufio.NewReader(out)}
}

// NextAddress waits for the next address that the process prints.
func (p *Process) NextAddress() string {
	p.t.Helper()
	line, err := p.out.ReadString('\n')
	if err != nil {
		p.t.Fatalf("rookery-net printed no address: %v", err)
	}
	return strings.TrimSpace(line[strings.LastIndexByte(line, ' ')+1:])
}
