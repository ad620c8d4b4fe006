package released

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"
)

const (
	// waitTimeout is far longer than a start, a stop or a rollup takes, even while other tests run.
	waitTimeout  = time.Minute
	pollInterval = 100 * time.Millisecond // between two checks for a background event
)

// encryptionArgs allows encrypted databases without TLS, and on machines where memory cannot be
// locked.
var encryptionArgs = []string{
	"--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true",
}

// server is a running process of the binary under test. It listens on 127.0.0.1.
type server struct {
	url    string
	cmd    *exec.Cmd
	output bytes.Buffer  // the server's log; read it only after the process has exited
	exited chan struct{} // closed when the process has exited
}

// start starts a server on the data directory dir, on a free port. The server exits when the
// calling process ends, even if the caller never stops it.
func start(binary, dir string) (*server, error) {
	args := []string{"serve", "--ServerUrl=http://127.0.0.1:0", "--DataDir=" + dir, fmt.Sprintf("--Testing.ParentProcessId=%d", os.Getpid())}
	return serve(exec.Command(binary, append(args, encryptionArgs...)...))
}

// serve runs a command that starts a server, and waits until the server prints its address.
func serve(cmd *exec.Cmd) (*server, error) {
	s := &server{cmd: cmd, exited: make(chan struct{})}
	cmd.Stderr = &s.output
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	address := make(chan string, 1)
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if url, ok := strings.CutPrefix(lines.Text(), "Server available on: "); ok {
				address <- url
			}
		}
		_ = cmd.Wait() // the result is in ProcessState
		close(s.exited)
	}()
	select {
	case s.url = <-address:
		return s, nil
	case <-s.exited:
		return nil, fmt.Errorf("the server exited before it printed its address (%v):\n%s", s.cmd.ProcessState, s.output.String())
	case <-time.After(waitTimeout):
		s.kill()
		return nil, fmt.Errorf("the server did not print its address in time:\n%s", s.output.String())
	}
}

// stop shuts the server down gracefully.
func (s *server) stop() error {
	if err := s.cmd.Process.Signal(os.Interrupt); err != nil {
		return err
	}
	select {
	case <-s.exited:
		if !s.cmd.ProcessState.Success() {
			return fmt.Errorf("after an interrupt, the server exited with %v:\n%s", s.cmd.ProcessState, s.output.String())
		}
		return nil
	case <-time.After(waitTimeout):
		s.kill()
		return fmt.Errorf("the server did not stop in time:\n%s", s.output.String())
	}
}

// kill kills the server, as in a crash.
func (s *server) kill() {
	_ = s.cmd.Process.Kill()
	<-s.exited
}

// request sends a request and reads the whole response. It does not treat an error status as an
// error.
func (s *server) request(method, path, body string) (status int, respBody []byte, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, s.url+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	respBody, err = io.ReadAll(response.Body)
	return response.StatusCode, respBody, err
}

// requestOK is like request, but returns an error unless the status is 2xx.
func (s *server) requestOK(method, path, body string) ([]byte, error) {
	status, respBody, err := s.request(method, path, body)
	if err == nil && status/100 != 2 {
		err = fmt.Errorf("status %d: %.600s", status, respBody)
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	return respBody, nil
}

// getJSON sends a GET and decodes the response.
func (s *server) getJSON(path string, out any) error {
	respBody, err := s.requestOK("GET", path, "")
	if err != nil {
		return err
	}
	return json.Unmarshal(respBody, out)
}

// awaitResponse polls path until the response contains all of texts.
func (s *server) awaitResponse(path string, texts ...string) error {
	var respBody []byte
	err := pollUntil(func() bool {
		_, respBody, _ = s.request("GET", path, "")
		for _, text := range texts {
			if !bytes.Contains(respBody, []byte(text)) {
				return false
			}
		}
		return true
	})
	if err != nil {
		return fmt.Errorf("GET %s: want %q, last response %.600s: %w", path, texts, respBody, err)
	}
	return nil
}

// pollUntil calls done until it returns true. It returns an error after waitTimeout.
func pollUntil(done func() bool) error {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for timeout := time.After(waitTimeout); !done(); {
		select {
		case <-ticker.C:
		case <-timeout:
			return fmt.Errorf("timed out after %v", waitTimeout)
		}
	}
	return nil
}
