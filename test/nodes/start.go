package nodes

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
)

// startInProcess starts a node in the test's process.
func (c *Cluster) startInProcess(state *nodeState) *instance {
	if c.options.Profile != nil {
		c.t.Fatal("Options.Profile requires Options.Binary")
	}
	cfg, _, err := config.Parse(state.settings, nil, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	clients, peers := c.listen(), c.listen()
	n, err := node.Start(node.Options{
		Config: cfg, Logger: slog.New(slog.NewTextHandler(state.log, nil)), Version: "test", FS: state.disk, URL: state.publicURL,
		Listeners:   []net.Listener{clients},
		ListenNodes: func(string) (net.Listener, string, error) { return peers, state.publicTCP, nil },
	})
	if err != nil {
		c.t.Fatal(err)
	}
	return &instance{http: clients.Addr().String(), tcp: peers.Addr().String(), kill: func() {
		if err := n.Kill(); err != nil {
			c.t.Errorf("kill a node: %v", err)
		}
	}}
}

// startProcess starts the binary. It tries three times, because another process may take the chosen
// ports before the node binds them.
func (c *Cluster) startProcess(state *nodeState) *instance {
	for range 3 {
		if started := c.tryStartProcess(state); started != nil {
			return started
		}
	}
	c.t.Fatalf("a node failed to start: see %s", state.log.Name())
	return nil
}

// newInstance chooses the addresses of a process, and the function that starts it. On loopback, it
// takes two ports that were free a moment ago.
func (c *Cluster) newInstance(state *nodeState) (*instance, func(*exec.Cmd) error) {
	if state.host != nil {
		return &instance{http: strings.TrimPrefix(state.publicURL, "http://"), tcp: state.publicTCP}, state.host.Start
	}
	clients, peers := c.listen(), c.listen()
	inst := &instance{http: clients.Addr().String(), tcp: peers.Addr().String()}
	clients.Close()
	peers.Close()
	return inst, (*exec.Cmd).Start
}

// tryStartProcess starts the binary. It returns nil if the process exits or times out before it
// reports its address.
func (c *Cluster) tryStartProcess(state *nodeState) *instance {
	inst, start := c.newInstance(state)
	cmd := exec.Command(c.options.Binary,
		append([]string{"serve", "--ServerUrl=http://" + inst.http, "--ServerUrl.Tcp=tcp://" + inst.tcp}, state.settings...)...)
	if profile := c.options.Profile; profile != nil {
		cmd = profile.Command(cmd.Path, cmd.Args[1:]...)
	}
	cmd.Stderr = state.log
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = start(cmd)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	ready, exited := make(chan struct{}), make(chan struct{})
	var shouldRun atomic.Bool // an exit is a failure while this is set
	go func() {
		defer close(exited)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			fmt.Fprintln(state.log, lines.Text())
			if strings.HasPrefix(lines.Text(), "Server available on: ") {
				shouldRun.Store(true)
				close(ready)
			}
		}
		if err := cmd.Wait(); shouldRun.Load() {
			c.t.Errorf("a node exited unexpectedly (%v): see %s", err, state.log.Name())
		}
	}()
	inst.process, inst.kill = cmd.Process, func() {
		shouldRun.Store(false)
		_ = cmd.Process.Kill() // fails if the process has already exited
		<-exited
	}
	inst.stop = func() <-chan struct{} {
		shouldRun.Store(false)
		_ = cmd.Process.Signal(syscall.SIGTERM) // fails if the process has already exited
		return exited
	}
	select {
	case <-ready:
		return inst
	case <-exited:
	case <-time.After(waitTimeout):
		inst.kill()
	}
	return nil
}
