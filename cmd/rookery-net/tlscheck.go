package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

// checker sends broken TLS to one HTTPS server.
type checker struct {
	address     string
	certificate *tls.Certificate // empty if the client has none
	timeout     time.Duration
}

// checkCase is a fault at one record of a connection. Without a fault, it is a valid connection.
type checkCase struct {
	name     string
	version  uint16
	position int
	fault    fault
}

func runTLSCheck(ctx context.Context, c *command) error {
	certPath := c.flags.String("cert", "", "`FILE` with a client certificate and its key")
	only := c.flags.String("only", "", "run only the cases whose names contain `TEXT`")
	timeout := c.flags.Duration("timeout", time.Minute, "time for the server to close a broken connection")
	if err := c.parseAddresses(1); err != nil {
		return err
	}
	if *timeout <= 0 {
		return usageError("--timeout must be positive")
	}
	k := &checker{address: c.flags.Arg(0), certificate: new(tls.Certificate), timeout: *timeout}
	if *certPath != "" {
		pair, err := loadPair(*certPath)
		if err != nil {
			return err
		}
		k.certificate = pair.TLS()
	}
	points, err := k.findPoints(ctx, c.out)
	if err != nil {
		return err
	}
	var total, failed int
	for _, f := range allFaults() {
		var cases []checkCase
		for _, point := range points {
			point.name += "/" + f.name
			point.fault = f
			if strings.Contains(point.name, *only) {
				cases = append(cases, point)
			}
		}
		total += len(cases)
		failed += k.runCases(ctx, cases, c.out)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	switch {
	case total == 0:
		return usageError(fmt.Sprintf("no case contains %q", *only))
	case failed > 0:
		return fmt.Errorf("%d of %d cases failed", failed, total)
	}
	fmt.Fprintf(c.out, "%d of %d cases passed\n", total, total)
	return nil
}

// findPoints makes a valid request with each version of TLS, and returns a case without a fault for
// each record that it has sent.
func (k *checker) findPoints(ctx context.Context, out io.Writer) ([]checkCase, error) {
	var points []checkCase
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		prefix := strings.Replace(tls.VersionName(version), "TLS ", "tls", 1)
		records, err := k.request(ctx, checkCase{version: version})
		if err != nil {
			fmt.Fprintf(out, "skip %s: %v\n", prefix, err)
			continue
		}
		records[len(records)-1] = "request"
		for i, record := range records {
			name := fmt.Sprintf("%s/%d-%s", prefix, i+1, record)
			points = append(points, checkCase{name: name, version: version, position: i + 1})
		}
	}
	if len(points) == 0 {
		return nil, fmt.Errorf("%s does not respond to a valid HTTPS request", k.address)
	}
	return points, nil
}

// runCases runs cases concurrently, because some wait for a timeout of the server. It prints the
// results in order, and returns the number of failures.
func (k *checker) runCases(ctx context.Context, cases []checkCase, out io.Writer) (failed int) {
	errs := make([]error, len(cases))
	var wg sync.WaitGroup
	for i, c := range cases {
		wg.Go(func() { errs[i] = k.runCase(ctx, c) })
	}
	wg.Wait()
	for i, c := range cases {
		if errs[i] == nil {
			fmt.Fprintf(out, "ok   %s\n", c.name)
		} else if ctx.Err() == nil {
			fmt.Fprintf(out, "FAIL %s: %v\n", c.name, errs[i])
			failed++
		}
	}
	return failed
}

func (k *checker) runCase(ctx context.Context, c checkCase) error {
	switch records, err := k.request(ctx, c); {
	case len(records) < c.position:
		return errors.Join(errors.New("the connection ended before the fault"), err)
	case err == nil && !c.fault.tolerable:
		return errors.New("the server responded despite the fault")
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("the server kept the connection open for %v", k.timeout)
	}
	if _, err := k.request(ctx, checkCase{version: c.version}); err != nil {
		return fmt.Errorf("the next valid request failed: %w", err)
	}
	return nil
}

// request sends an HTTP request on a new connection, and returns the names of the records that it
// has written. The error is nil if the server has responded, and os.ErrDeadlineExceeded if the
// server has neither responded nor closed the connection.
func (k *checker) request(ctx context.Context, c checkCase) (records []string, err error) {
	socket, err := dial(ctx, k.address)
	if err != nil {
		return nil, err
	}
	defer closeWith(ctx, socket)()
	setTimeout(socket, k.timeout)
	host, _, _ := net.SplitHostPort(k.address) // checkAddress has accepted the address
	faulty := &faultConn{Conn: socket, fault: c.fault, position: c.position}
	conn := tls.Client(faulty, &tls.Config{
		ServerName:           host,
		MinVersion:           c.version,
		MaxVersion:           c.version,
		NextProtos:           []string{"http/1.1"},
		GetClientCertificate: presentAlways(k.certificate),
		InsecureSkipVerify:   true, // the request has no secrets, and the response is discarded
	})
	_, err = fmt.Fprintf(conn, "HEAD / HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n", k.address)
	status := make([]byte, len("HTTP/1.1 400"))
	if err == nil {
		_, err = io.ReadFull(conn, status)
	}
	if err == nil && c.position > 0 && (string(status) == "HTTP/1.1 400" || string(status) == "HTTP/1.1 408") {
		err = errors.New("the server rejected the incomplete request")
	}
	if err != nil {
		// An alert is not enough: the server must also release the connection.
		_, drainErr := io.Copy(io.Discard, socket)
		err = errors.Join(err, drainErr)
	}
	return faulty.records, err
}
