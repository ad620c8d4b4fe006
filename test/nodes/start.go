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
func (c *Cluster) startInProcess(m *nodeState) *instance {
	cfg, _, err := config.Parse(m.settings, nil, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	clients, peers := c.listen(), c.listen()
	n, err := node.Start(node.Options{
		Config: cfg, Logger: slog.New(slog.NewTextHandler(m.log, nil)), Version: "test", FS: m.disk, URL: m.publicURL,
		Listeners:   []net.Listener{clients},
		ListenNodes: func(string) (net.Listener, string, error) { return peers, m.publicTCP, nil },
	})
	if err != nil {
		c.t.Fatal(err)
	}
	return &instance{http: clients.Addr().String(), tcp: peers.Addr().String(), kill: func() {
		if err := n.Kill(); err != nil {
			c.t.Error(err)
		}
	}}
}

// startProcess starts the binary. It tries three times, because another process may take the chosen
// ports before the node binds them.
func (c *Cluster) startProcess(m *nodeState) *instance {
	for range 3 {
		if started := c.tryProcess(m); started != nil {
			return started
		}
	}
	c.t.Fatalf("a node failed to start: see %s", m.log.Name())
	return nil
}

func (c *Cluster) tryProcess(m *nodeState) *instance {
	clients, peers := c.listen(), c.listen()
	in := &instance{http: clients.Addr().String(), tcp: peers.Addr().String()}
	clients.Close()
	peers.Close()
	cmd := exec.Command(c.options.Binary,
		append([]string{"serve", "--ServerUrl=http://" + in.http, "--ServerUrl.Tcp=tcp://" + in.tcp}, m.settings...)...)
	cmd.Stderr = m.log
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		c.t.Fatal(err)
	}
	ready, ended := make(chan struct{}), make(chan struct{})
	var shouldRun atomic.Bool // an exit is a failure while this is set
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			fmt.Fprintln(m.log, lines.Text())
			if strings.HasPrefix(lines.Text(), "Server available on: ") {
				shouldRun.Store(true)
				close(ready)
			}
		}
		if err := cmd.Wait(); shouldRun.Load() {
			c.t.Errorf("a node exited unexpectedly (%v): see %s", err, m.log.Name())
		}
	}()
	in.process, in.kill = cmd.Process, func() {
		shouldRun.Store(false)
		_ = cmd.Process.Kill() // fails if the process has already exited
		<-ended
	}
	in.stop = func() <-chan struct{} {
		shouldRun.Store(false)
		_ = cmd.Process.Signal(syscall.SIGTERM) // fails if the process has already exited
		return ended
	}
	select {
	case <-ready:
		return in
	case <-ended:
	case <-time.After(waitTimeout):
		in.kill()
	}
	return nil
}
