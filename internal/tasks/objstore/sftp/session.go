package sftp

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"sync"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// cancelGrace is how long a canceled call lets its requests finish. The only way to abort them is
// to close the connection, which other calls share.
const cancelGrace = time.Second

var errLost = errors.New("the connection was lost")

// connection is one SFTP connection. Its stall timer runs while any call waits, and restarts with
// each response.
type session struct {
	conn         net.Conn
	ssh          *ssh.Client
	client       *sftp.Client
	stallTimeout time.Duration
	timer        *time.Timer

	mu      sync.Mutex
	waiting int
	err     error // why the connection ended; nil while it is open
}

func (s *session) start(address string, config *ssh.ClientConfig) error {
	conn, channels, requests, err := ssh.NewClientConn(s.conn, address, config)
	if err != nil {
		return err
	}
	s.ssh = ssh.NewClient(conn, channels, requests)
	channel, requests, err := s.ssh.OpenChannel("session", nil)
	if err != nil {
		return err
	}
	go ssh.DiscardRequests(requests) // ends with the connection
	if ok, err := channel.SendRequest("subsystem", true, ssh.Marshal(struct{ Name string }{"sftp"})); err != nil {
		return err
	} else if !ok {
		return objstore.Invalidf("the SSH server at %s does not offer SFTP: enable its sftp subsystem", address)
	}
	responses := objstore.ReadCloser(func(p []byte) (int, error) { return s.receive(channel, p) }, channel.Close)
	s.client, err = sftp.NewClientPipe(responses, channel, sftp.UseConcurrentWrites(true))
	return err
}

func (s *session) receive(from io.Reader, p []byte) (int, error) {
	n, err := from.Read(p)
	if err != nil {
		s.end(errLost)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting > 0 {
		s.timer.Reset(s.stallTimeout)
	}
	return n, err
}

// withClient runs a few requests. Any error other than a status from the server ends the
// connection.
func (s *session) withClient(ctx context.Context, requests func(*sftp.Client) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.run(ctx, requests)
}

func (s *session) run(ctx context.Context, requests func(*sftp.Client) error) error {
	done := make(chan struct{})
	defer close(done)
	defer context.AfterFunc(ctx, func() {
		select {
		case <-done:
		case <-time.After(cancelGrace):
			s.end(errLost)
		}
	})()
	s.addWaiting(1)
	err := requests(s.client)
	s.addWaiting(-1)
	if _, isStatus := errors.AsType[*sftp.StatusError](err); err != nil && !isStatus && !errors.Is(err, fs.ErrNotExist) &&
		!errors.Is(err, fs.ErrPermission) {
		s.end(err)
	}
	// Check the connection even if err is nil, because the library mistakes some errors for the end
	// of a listing.
	if cause := s.ended(); cause != nil {
		return cause
	}
	return err
}

func (s *session) addWaiting(delta int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting == 0 {
		s.timer.Reset(s.stallTimeout)
	}
	if s.waiting += delta; s.waiting == 0 {
		s.timer.Stop()
	}
}

func (s *session) end(cause error) {
	// must not be mistaken for the end of a file
	if errors.Is(cause, io.EOF) || errors.Is(cause, io.ErrUnexpectedEOF) {
		cause = errLost
	}
	s.mu.Lock()
	if s.err == nil {
		s.err = cause
	}
	s.mu.Unlock()
	_ = s.conn.Close() // may already be closed
}

func (s *session) ended() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// close ends the connection and waits for the libraries' goroutines. It ignores their errors, which
// only say that the connection is closed.
func (s *session) close() {
	s.end(errLost)
	if s.client != nil {
		_ = s.client.Close()
	}
	if s.ssh != nil {
		_ = s.ssh.Wait()
	}
}

// closeFile closes a file and ignores errors. It runs even if ctx is canceled.
func (s *session) closeFile(ctx context.Context, file *sftp.File) {
	_ = s.run(ctx, func(*sftp.Client) error { return file.Close() })
}
