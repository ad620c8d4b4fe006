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

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// cancelGrace is how long a canceled call lets its step finish. The only way to end a step is to close the connection, which other calls share.
const cancelGrace = time.Second

var errLost = errors.New("the connection was lost")

// session is one connection. Its timer runs while a step waits, and starts again with each answer.
type session struct {
	conn   net.Conn
	ssh    *ssh.Client
	client *sftp.Client
	stall  time.Duration
	timer  *time.Timer

	mu      sync.Mutex
	waiting int
	why     error // nil until it has ended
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
		return target.Invalidf("the SSH server at %s does not offer SFTP: enable its sftp subsystem", address)
	}
	answers := target.ReadCloser(func(p []byte) (int, error) { return s.receive(channel, p) }, channel.Close)
	s.client, err = sftp.NewClientPipe(answers, channel, sftp.UseConcurrentWrites(true))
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
		s.timer.Reset(s.stall)
	}
	return n, err
}

// step makes a few requests. An error that is no answer of the server ends the session.
func (s *session) step(ctx context.Context, requests func(*sftp.Client) error) error {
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
	s.wait(1)
	err := requests(s.client)
	s.wait(-1)
	if _, answer := errors.AsType[*sftp.StatusError](err); err != nil && !answer && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		s.end(err)
	}
	if why := s.ended(); why != nil { // also without an error: the library takes some for the end of a listing
		return why
	}
	return err
}

func (s *session) wait(more int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting == 0 {
		s.timer.Reset(s.stall)
	}
	if s.waiting += more; s.waiting == 0 {
		s.timer.Stop()
	}
}

func (s *session) end(why error) {
	if errors.Is(why, io.EOF) || errors.Is(why, io.ErrUnexpectedEOF) { // it must not pass for the end of a file
		why = errLost
	}
	s.mu.Lock()
	if s.why == nil {
		s.why = why
	}
	s.mu.Unlock()
	_ = s.conn.Close() // perhaps not for the first time
}

func (s *session) ended() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.why
}

// close ends the session and waits for the goroutines of the libraries. Their errors say that the connection is closed.
func (s *session) close() {
	s.end(errLost)
	if s.client != nil {
		_ = s.client.Close()
	}
	if s.ssh != nil {
		_ = s.ssh.Wait()
	}
}

// release closes a file whose fate does not matter, also for a call that was canceled.
func (s *session) release(ctx context.Context, file *sftp.File) {
	_ = s.run(ctx, func(*sftp.Client) error { return file.Close() })
}
