package acme

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"

	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/rookerydb/rookery/internal/server/listen"
)

// challengePath matches the path that the CA requests for an HTTP-01 challenge. Its last segment,
// which the pattern captures, is the token that the CA chose for the challenge.
var challengePath = regexp.MustCompile(`^/\.well-known/acme-challenge/([\w-]{1,256})$`)

// Listen serves HTTP-01 challenges at Options.HTTPAddress until stop is called. It does nothing if
// the address is empty.
//
// The response consists of the token and the hash of the account's public key (RFC 8555, section
// 8.3), and is useless to any other account. The server therefore responds to any token, which lets
// every node answer the challenges of an order that another node placed.
func (c *Client) Listen(_ context.Context, store Store) (stop func(), err error) {
	if c.opts.HTTPAddress == "" {
		return func() {}, nil
	}
	l, err := listen.TCP(c.opts.HTTPAddress)
	if err != nil {
		return nil, fmt.Errorf("cannot answer HTTP-01 challenges: choose a free port that this user may open, and forward port 80 to it: %w",
			err)
	}
	server := &http.Server{
		ReadTimeout: requestTimeout, WriteTimeout: requestTimeout, MaxHeaderBytes: 8 << 10,
		ErrorLog: slog.NewLogLogger(c.opts.Logger.Handler(), slog.LevelDebug),
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if match := challengePath.FindStringSubmatch(r.URL.Path); match != nil {
				if thumbprint, err := c.thumbprint(store); err == nil {
					w.Header().Set("Content-Type", "application/octet-stream")
					fmt.Fprint(w, match[1]+"."+thumbprint)
					return
				}
			}
			http.NotFound(w, r)
		}),
	}
	server.SetKeepAlivesEnabled(false)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(l) // returns when stop closes the server
	}()
	return func() {
		_ = server.Close() // failing to close a listener loses no data
		<-done
	}, nil
}

// thumbprint returns the hash of the public key of the account in store.
func (c *Client) thumbprint(store Store) (string, error) {
	var saved account
	if err := loadJSON(store, c.accountStoreName(), &saved); err != nil {
		return "", err
	}
	key, err := parseKey(saved.Key)
	if err != nil {
		return "", err
	}
	return (&protocol.Account{PrivateKey: key}).Thumbprint()
}
