package nodes

import (
	"log/slog"
	"net"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"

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
	var err error
	for range 3 {
		var started *instance
		if started, err = c.tryStartProcess(state); err == nil {
			return started
		}
	}
	c.t.Fatalf("a node failed to start: %v; see %s", err, state.log.Name())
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

// tryStartProcess starts the binary. The test fails if the process later exits without being killed
// or stopped.
func (c *Cluster) tryStartProcess(state *nodeState) (*instance, error) {
	inst, start := c.newInstance(state)
	cmd := exec.Command(c.options.Binary,
		append([]string{"serve", "--ServerUrl=http://" + inst.http, "--ServerUrl.Tcp=tcp://" + inst.tcp}, state.settings...)...)
	if profile := c.options.Profile; profile != nil {
		cmd = profile.Command(cmd.Path, cmd.Args[1:]...)
	}
	p := &Process{cmd: cmd}
	if err := p.launch(start, state.log); err != nil {
		return nil, err
	}
	var mayExit atomic.Bool
	exitChecked := make(chan struct{})
	go func() {
		defer close(exitChecked)
		<-p.exited
		if !mayExit.Load() {
			c.t.Errorf("a node exited unexpectedly (%v): see %s", cmd.ProcessState, state.log.Name())
		}
	}()
	inst.process = cmd.Process
	inst.kill = func() {
		mayExit.Store(true)
		p.Kill()
		<-exitChecked
	}
	inst.stop = func() <-chan struct{} {
		mayExit.Store(true)
		_ = cmd.Process.Signal(syscall.SIGTERM) // fails if the process has already exited
		return exitChecked
	}
	return inst, nil
}
