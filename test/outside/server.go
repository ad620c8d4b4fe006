package outside

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/outgoing"
)

// Patience is how long a test waits for what must happen, on a machine that may be very busy.
const Patience = 2 * time.Minute

// OnlyHere is the policy of all clients in these tests. It resolves no name and allows one address.
func OnlyHere() outgoing.Policy {
	here, _ := outgoing.ParseRule("127.0.0.1")
	return outgoing.Policy{AllowLoopback: true, Allowed: []outgoing.Rule{here}, Resolve: func(_ context.Context, host string) ([]netip.Addr, error) {
		return nil, fmt.Errorf("the test must not look up %s", host)
	}}
}

// Server is a program that the tests of a package share. The first that needs it starts it, and TestMain calls StopAll.
type Server struct {
	Name string
	// Prepare, if there is one, fills the folder before the start.
	Prepare func(t *testing.T, dir string)
	// Command may be called again, with another port.
	Command func(t *testing.T, dir, port string) *exec.Cmd
	// Signal ends the program with its children; nil kills it.
	Signal os.Signal

	once    sync.Once
	address string
}

var running struct {
	sync.Mutex
	stops []func()
}

// Address returns "127.0.0.1:port" once the server listens there, which may be before it is ready.
func (s *Server) Address(t *testing.T) string {
	t.Helper()
	s.once.Do(func() {
		dir, err := os.MkdirTemp("", "rookery-outside-") //nolint:usetesting // it outlives the test that starts the server
		must(t, err)
		atEnd(func() { os.RemoveAll(dir) })
		if s.Prepare != nil {
			s.Prepare(t, dir)
		}
		address, stop := start(t, s.Signal, func(port string) *exec.Cmd { return s.Command(t, dir, port) })
		atEnd(func() { stop() })
		s.address = address
	})
	if s.address == "" {
		t.Fatalf("the %s server did not start", s.Name)
	}
	return s.address
}

func atEnd(stop func()) {
	running.Lock()
	defer running.Unlock()
	running.stops = append(running.stops, stop)
}

// StopAll ends the servers, the newest first, and removes their folders.
func StopAll() {
	running.Lock()
	defer running.Unlock()
	for i := len(running.stops) - 1; i >= 0; i-- {
		running.stops[i]()
	}
	running.stops = nil
}

// Start runs a program until it listens. The port that was free may be taken before the program binds it, so it gets three tries.
func Start(t *testing.T, command func(port string) *exec.Cmd) (address string, stop func() (output string)) {
	t.Helper()
	return start(t, nil, command)
}

func start(t *testing.T, signal os.Signal, command func(port string) *exec.Cmd) (address string, stop func() (output string)) {
	t.Helper()
	var output strings.Builder
	for range 3 {
		l := Listen(t)
		l.Close()
		address = l.Addr().String()
		_, port, _ := net.SplitHostPort(address)
		cmd, ended := command(port), make(chan struct{})
		cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, time.Second
		must(t, cmd.Start())
		go func() {
			defer close(ended)
			_ = cmd.Wait() // it is killed
		}()
		stop = func() string {
			if signal != nil && cmd.Process.Signal(signal) == nil {
				select {
				case <-ended:
				case <-time.After(Patience):
				}
			}
			_ = cmd.Process.Kill() // fails if it has ended already
			<-ended
			return output.String()
		}
		if listens(t, address, ended) {
			return address, stop
		}
		stop()
	}
	t.Fatalf("a server does not start:\n%s", &output)
	return "", nil
}

func listens(t *testing.T, address string, ended <-chan struct{}) bool {
	t.Helper()
	for limit := time.After(Patience); ; {
		select {
		case <-ended:
			return false
		case <-limit:
			return false
		case <-time.After(50 * time.Millisecond):
			if conn, err := OnlyHere().Dial(t.Context(), "tcp", address); err == nil {
				return conn.Close() == nil
			}
		}
	}
}

// Listen opens a free port until the test ends.
func Listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

// Await asks until try returns nil, and ends the test if it never does.
func Await(t *testing.T, what string, try func() error) {
	t.Helper()
	for limit := time.After(Patience); ; {
		err := try()
		if err == nil {
			return
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-limit:
			t.Fatalf("waited in vain until %s: %v", what, err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
