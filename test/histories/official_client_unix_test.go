//go:build unix

package histories_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"

	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

// sessionDriver is a Node.js process that runs sessions of the official client.
type sessionDriver struct {
	url  string
	http *http.Client
}

// startSessionDriver starts test/e2e/session_driver.mjs, and stops it when the test ends.
func (r *testRun) startSessionDriver() *sessionDriver {
	cmd := exec.Command("node", append([]string{"../e2e/session_driver.mjs", nodes.Database}, r.PublicURLs()...)...)
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		r.t.Fatal(err)
	}
	d := &sessionDriver{http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}}
	r.t.Cleanup(func() {
		d.http.CloseIdleConnections()
		stdin.Close()
		if err := cmd.Wait(); err != nil {
			r.t.Errorf("the session driver failed: %v", err)
		}
	})
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		r.t.Fatalf("the session driver did not start: %v", err)
	}
	d.url = strings.TrimSpace(line)
	return d
}

// officialSession is a session of the official Node.js client, with optimistic concurrency.
type officialSession struct {
	c      *workloadClient
	isOpen bool
	// requests lists the URLs to which the last command was sent. It has several after a failover.
	requests []string
}

func openOfficialSession(_ context.Context, c *workloadClient) (session, error) {
	return &officialSession{c: c}, nil
}

// driverCommand is a request to the session driver.
type driverCommand struct {
	Client     string
	IsFirst    bool // the command starts a new session
	RoutingKey string
	IDs        []string // the documents to load
	Changes    []change // the changes to save
}

// driverError is an exception that the official client has thrown.
type driverError struct{ Name, Message string }

func (e *driverError) Error() string { return e.Name + ": " + e.Message }

// isExpected reports whether a conflict or the injected faults can cause e. The client describes a
// broken connection as the status 503.
func (e *driverError) isExpected() bool {
	switch e.Name {
	case "ConcurrencyException", "AllTopologyNodesDownException", "RavenTimeoutException":
		return true
	}
	return strings.Contains(e.Message, "status code: 503")
}

// send runs a command in the driver. It has no timeout, because the client has its own, and must
// finish one command before it gets the next.
func (s *officialSession) send(ctx context.Context, path string, command driverCommand) ([]document, error) {
	command.Client = s.c.run.name + ", " + s.c.name
	command.RoutingKey = s.c.routingKey()
	command.IsFirst = !s.isOpen
	s.isOpen = true
	var result struct {
		Documents []document
		Requests  []string
		Error     *driverError
	}
	if err := s.c.driver.post(context.WithoutCancel(ctx), path, command, &result); err != nil {
		s.c.t.Errorf("the session driver failed: %v", err)
		return nil, err
	}
	s.requests = result.Requests
	if result.Error == nil {
		return result.Documents, nil
	}
	if !result.Error.isExpected() {
		s.c.reportUnexpected(result.Error)
	}
	return nil, result.Error
}

func (d *sessionDriver) post(ctx context.Context, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, d.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := d.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		return fmt.Errorf("decode the response to %s: %w", path, err)
	}
	return nil
}

func (s *officialSession) load(ctx context.Context, ids []string) ([]document, error) {
	return s.send(ctx, "/load", driverCommand{IDs: ids})
}

// save reports a conflict only if the client has sent the save once. The official clients resend a
// save without an ID, so the second attempt may conflict with the first, or repeat its patches.
func (s *officialSession) save(ctx context.Context, changes []change) (histories.Outcome, error) {
	_, err := s.send(ctx, "/save", driverCommand{Changes: changes})
	isResent := len(s.requests) > 1
	if isResent {
		s.c.retried.Add(1)
		for _, change := range changes {
			if change.Script != "" {
				s.c.resentPatches.Store(change.Args.Number, true)
			}
		}
	}
	if err == nil {
		return histories.OK, nil
	}
	if e, ok := errors.AsType[*driverError](err); ok && e.Name == "ConcurrencyException" && !isResent {
		return histories.Conflict, nil
	}
	return histories.Unknown, err
}

func (s *officialSession) lastNode() string {
	if len(s.requests) == 0 {
		return "no node"
	}
	return s.c.tagOf(s.requests[len(s.requests)-1])
}

func (s *officialSession) end() {}
