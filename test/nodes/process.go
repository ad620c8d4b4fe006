package nodes

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// stopTimeout bounds the graceful shutdown of a single server.
const stopTimeout = 20 * time.Second

// Process is a server that runs as a process.
type Process struct {
	URL string // the address that the server printed

	cmd    *exec.Cmd
	output lockedBuffer // empty for a node of a Cluster, which logs to a file
	exited chan struct{}
}

// StartProcess runs a command that starts one server, and waits until the server prints its
// address. The process is killed when the test ends. Unlike Start, it adds no settings, proxies or
// databases.
func StartProcess(t T, cmd *exec.Cmd) *Process {
	t.Helper()
	p := &Process{cmd: cmd}
	if err := p.launch((*exec.Cmd).Start, &p.output); err != nil {
		t.Fatalf("start a server: %v\n%s", err, p.Log())
	}
	t.Cleanup(p.Kill)
	return p
}

// launch starts the process with start, copies its output to log, and waits for its address. After
// an error, the process is not running.
func (p *Process) launch(start func(*exec.Cmd) error, log io.Writer) error {
	p.cmd.Stderr = log
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := start(p.cmd); err != nil {
		return err
	}
	p.exited = make(chan struct{})
	address := make(chan string, 1)
	go func() {
		defer close(p.exited)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			fmt.Fprintln(log, lines.Text())
			if url, ok := strings.CutPrefix(lines.Text(), "Server available on: "); ok {
				address <- url
			}
		}
		_ = p.cmd.Wait() // the result is in ProcessState
	}()
	select {
	case p.URL = <-address:
		return nil
	case <-p.exited:
		return fmt.Errorf("the server exited before it printed its address (%v)", p.cmd.ProcessState)
	case <-time.After(waitTimeout):
		p.Kill()
		return errors.New("the server did not print its address in time")
	}
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Log returns everything that the server has printed so far.
func (p *Process) Log() string { return p.output.String() }

// Exited returns a channel that is closed when the process has exited.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Kill kills the process, as in a crash, and waits for it to exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // fails if the process has already exited
	<-p.exited
}

// Stop interrupts the server, waits for it to exit, and returns its exit code.
func (p *Process) Stop(t T) int {
	t.Helper()
	if err := p.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	select {
	case <-p.exited:
	case <-time.After(stopTimeout):
		t.Fatalf("the server did not exit:\n%s", p.Log())
	}
	return p.cmd.ProcessState.ExitCode()
}

// lockedBuffer is a buffer that is safe for concurrent use.
type lockedBuffer struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.String()
}
