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

var errConnectionLost = errors.New("the connection was lost")

// connection is one SFTP connection. stallTimer runs while any call waits for the server, and
// restarts whenever data arrives. If it fires, it ends the connection.
type connection struct {
	netConn      net.Conn
	ssh          *ssh.Client
	client       *sftp.Client
	stallTimeout time.Duration
	stallTimer   *time.Timer

	mu           sync.Mutex
	waitingCalls int
	err          error // why the connection ended; nil while it is open
}

// start performs the SSH handshake and starts the SFTP subsystem. It opens the channel itself,
// rather than with sftp.NewClient, so that all responses pass through receive.
func (c *connection) start(address string, config *ssh.ClientConfig) error {
	sshConn, channels, requests, err := ssh.NewClientConn(c.netConn, address, config)
	if err != nil {
		return err
	}
	c.ssh = ssh.NewClient(sshConn, channels, requests)
	channel, requests, err := c.ssh.OpenChannel("session", nil)
	if err != nil {
		return err
	}
	go ssh.DiscardRequests(requests) // ends with the connection
	if ok, err := channel.SendRequest("subsystem", true, ssh.Marshal(struct{ Name string }{"sftp"})); err != nil {
		return err
	} else if !ok {
		return objstore.Invalidf("the SSH server at %s does not offer SFTP: enable its sftp subsystem", address)
	}
	responses := objstore.ReadCloser(func(p []byte) (int, error) { return c.receive(channel, p) }, channel.Close)
	c.client, err = sftp.NewClientPipe(responses, channel, sftp.UseConcurrentWrites(true))
	return err
}

// receive reads response data from r, and restarts the stall timer if a call is waiting. A read
// error ends the connection.
func (c *connection) receive(r io.Reader, p []byte) (int, error) {
	n, err := r.Read(p)
	if err != nil {
		c.fail(errConnectionLost)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitingCalls > 0 {
		c.stallTimer.Reset(c.stallTimeout)
	}
	return n, err
}

// withClient calls fn with the SFTP client. fn should finish quickly: if ctx is canceled and fn
// does not return within cancelGrace, the connection is closed. An error from fn also ends the
// connection, unless it is a status response of the SFTP server, such as "no such file".
func (c *connection) withClient(ctx context.Context, fn func(*sftp.Client) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return c.withClientEvenIfCanceled(ctx, fn)
}

// withClientEvenIfCanceled is like withClient, but calls fn even if ctx is already canceled.
func (c *connection) withClientEvenIfCanceled(ctx context.Context, fn func(*sftp.Client) error) error {
	done := make(chan struct{})
	defer close(done)
	defer context.AfterFunc(ctx, func() {
		select {
		case <-done:
		case <-time.After(cancelGrace):
			c.fail(errConnectionLost)
		}
	})()
	c.addWaiting(1)
	err := fn(c.client)
	c.addWaiting(-1)
	if _, isStatus := errors.AsType[*sftp.StatusError](err); err != nil && !isStatus && !errors.Is(err, fs.ErrNotExist) &&
		!errors.Is(err, fs.ErrPermission) {
		c.fail(err)
	}
	// Check the connection even if err is nil, because the library mistakes some errors for the end
	// of a listing.
	if cause := c.failure(); cause != nil {
		return cause
	}
	return err
}

// addWaiting adds delta to the number of calls that are waiting for the server. It starts the stall
// timer for the first such call, and stops it after the last.
func (c *connection) addWaiting(delta int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitingCalls == 0 {
		c.stallTimer.Reset(c.stallTimeout)
	}
	if c.waitingCalls += delta; c.waitingCalls == 0 {
		c.stallTimer.Stop()
	}
}

// fail closes the network connection, and records cause unless the connection has already ended.
func (c *connection) fail(cause error) {
	// Replace EOF, which a caller would mistake for the end of a file.
	if errors.Is(cause, io.EOF) || errors.Is(cause, io.ErrUnexpectedEOF) {
		cause = errConnectionLost
	}
	c.mu.Lock()
	if c.err == nil {
		c.err = cause
	}
	c.mu.Unlock()
	_ = c.netConn.Close() // may already be closed
}

func (c *connection) failure() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// close ends the connection and waits for the libraries' goroutines. It ignores their errors, which
// only say that the connection is closed.
func (c *connection) close() {
	c.fail(errConnectionLost)
	if c.client != nil {
		_ = c.client.Close()
	}
	if c.ssh != nil {
		_ = c.ssh.Wait()
	}
}

// closeFile closes a file and ignores errors. It runs even if ctx is canceled.
func (c *connection) closeFile(ctx context.Context, file *sftp.File) {
	_ = c.withClientEvenIfCanceled(ctx, func(*sftp.Client) error { return file.Close() })
}
