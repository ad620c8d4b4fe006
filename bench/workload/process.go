package workload

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	startTimeout = 30 * time.Second // for a server to print its address
	stopTimeout  = 20 * time.Second // for a server to exit
)

// process is a server that the benchmark started.
type process struct {
	cmd  *exec.Cmd
	url  string
	done chan struct{} // closed when the process has exited
	err  error         // result of cmd.Wait; valid once done is closed
}

// startServer starts s.Bin with its data in dir, on a free loopback port and without logging, and
// waits for its address. The arguments are compatible with RavenDB's; Rookery ignores
// License.Eula.Accepted.
func startServer(s Server, dir string) (*process, error) {
	args := append([]string{
		"serve", "--ServerUrl=http://127.0.0.1:0", "--DataDir=" + dir, "--Setup.Mode=None",
		"--License.Eula.Accepted=true", "--Logs.Mode=None",
	},
		s.Args...)
	return startProcess(s, args, "Server available on: ")
}

// startProcess starts s.Bin, and waits until it prints a line with prefix and its address.
func startProcess(s Server, args []string, prefix string) (*process, error) {
	p := &process{cmd: exec.Command(s.Bin, args...), done: make(chan struct{})}
	if s.CPUs != "" {
		p.cmd = exec.Command("taskset", append([]string{"-c", s.CPUs, s.Bin}, args...)...)
	}
	p.cmd.Stderr = os.Stderr
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := s.cgroup.Start(p.cmd); err != nil {
		return nil, fmt.Errorf("start %s: %w", s.Bin, err)
	}
	address := make(chan string, 1)
	go func() { // ends when the server closes its standard output, at the latest when it exits
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if url, ok := strings.CutPrefix(lines.Text(), prefix); ok {
				select {
				case address <- url:
				default: // an address has been reported already
				}
			}
		}
		p.err = p.cmd.Wait()
		close(p.done)
	}()
	select {
	case p.url = <-address:
		return p, nil
	case <-p.done:
		return nil, fmt.Errorf("%s exited before printing its address: %w", s.Bin, p.err)
	case <-time.After(startTimeout):
		p.stop()
		return nil, errors.New("timed out waiting for the server to print its address")
	}
}

// kill kills the server, as in a crash, and waits for it to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.done
}

// stop sends SIGTERM, and kills the server if it does not exit within stopTimeout.
func (p *process) stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.done:
	case <-time.After(stopTimeout):
		fmt.Fprintln(os.Stderr, "the server did not end on SIGTERM and is killed")
		p.kill()
	}
}

// processUsage holds the resources that a process and its descendants have used since their start.
type processUsage struct {
	cpu          time.Duration
	readBytes    int64 // from block devices
	writtenBytes int64 // to block devices
	openFiles    int   // at present
}
