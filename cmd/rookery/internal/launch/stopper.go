package launch

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/config"
)

// parentPollInterval is the interval at which a node checks that its parent process is still
// running. A program that starts a node for its tests can name itself as the parent in the
// settings, so that the node does not outlive it.
const parentPollInterval = 500 * time.Millisecond

// Stopper waits for any of the events that stop a server: a signal, "shutdown" on standard input, a
// client's request, or the exit of the parent process.
type Stopper struct {
	signals       chan os.Signal // capacity 1: one pending signal is enough
	stdinShutdown <-chan struct{}
	stopRequests  chan struct{} // receives from RequestStop; also capacity 1
	parentPID     int           // the node stops when this process exits; 0 for none
}

// NewStopper starts to watch for signals and to read stdin. The caller must call Close.
func NewStopper(cfg config.Config, stdin io.Reader) *Stopper {
	s := &Stopper{
		signals: make(chan os.Signal, 1), stdinShutdown: watchStdin(stdin), stopRequests: make(chan struct{}, 1),
		parentPID: cfg.ParentProcessID,
	}
	signal.Notify(s.signals, os.Interrupt, syscall.SIGTERM)
	return s
}

// RequestStop makes Wait return, and does not block. The node calls it, as Options.RequestStop,
// when a client requests an exit with a script sent to /admin/console.
func (s *Stopper) RequestStop() {
	select {
	case s.stopRequests <- struct{}{}:
	default:
	}
}

// Close restores the default handling of signals.
func (s *Stopper) Close() { signal.Stop(s.signals) }

// Wait blocks until the node should stop, and returns the reason. An error means that the node
// itself failed.
func (s *Stopper) Wait(n *Node) (reason string, err error) {
	return s.wait(waitEvents{url: n.URL, serveErr: n.ServeErrors(), joinErr: n.JoinFailed()})
}

// waitEvents holds the events of a node or of the setup page that end a wait. Channels may be nil.
type waitEvents struct {
	url               string // where the node or page is served
	serveErr, joinErr <-chan error
	done              <-chan struct{} // ends the wait without a reason or an error
}

func (s *Stopper) wait(events waitEvents) (reason string, err error) {
	var poll <-chan time.Time
	if s.parentPID > 0 {
		ticker := time.NewTicker(parentPollInterval)
		defer ticker.Stop()
		poll = ticker.C
	}
	for {
		select {
		case sig := <-s.signals:
			return sig.String(), nil
		case <-s.stdinShutdown:
			return "standard input", nil
		case <-s.stopRequests:
			return "console script", nil
		case <-events.done:
			return "", nil
		case err := <-events.serveErr:
			return "", fmt.Errorf("serve %s: %w", events.url, err)
		case err := <-events.joinErr:
			return "", err
		case <-poll:
			if !cli.ProcessExists(s.parentPID) {
				return "parent process is gone", nil
			}
		}
	}
}

// watchStdin returns a channel that is closed when the word "shutdown" is read from r. The test
// drivers of RavenDB's clients send the word without a newline, so the input is checked after each
// read. The end of the input is not a request to stop, because standard input is closed when a node
// runs in the background.
func watchStdin(r io.Reader) <-chan struct{} {
	shutdown := make(chan struct{})
	go func() {
		const word = "shutdown"
		var seen string
		buf := make([]byte, 256)
		for {
			n, err := r.Read(buf)
			seen += string(buf[:n])
			if strings.Contains(strings.ToLower(seen), word) {
				close(shutdown)
				return
			}
			seen = seen[max(0, len(seen)-len(word)):]
			if err != nil {
				return
			}
		}
	}()
	return shutdown
}
