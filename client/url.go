package client

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/client/internal/connurl"
)

// Connect is like [Open], but takes a connection URL; see [ParseURL].
func Connect(ctx context.Context, connectionURL string) (*Store, error) {
	c, err := ParseURL(connectionURL)
	if err != nil {
		return nil, err
	}
	return Open(ctx, c)
}

// ParseURL returns the configuration that a connection URL describes. The URL lists one or more
// nodes, followed by the database:
//
//	http://127.0.0.1:8080/shop
//	https://a.example:8080,b.example:8080/shop?ca=ca.pem&key-file=shop.key
//
// It may have these parameters:
//
//	ca            a PEM file with the certificate authorities to trust, in place of the system's
//	cert          a PEM file with a client certificate and its private key
//	key           an API key
//	key-file      a file that contains an API key
//	read-balance  first-node, round-robin or fastest-node; see ReadBalance
//
// ParseURL reads the files. It returns a [*UsageError] for an invalid URL, an unknown parameter or
// an unusable file. The error does not quote the URL, which may contain a key.
func ParseURL(connectionURL string) (Config, error) {
	u, err := connurl.Parse(connectionURL)
	if e, ok := errors.AsType[*connurl.Error](err); ok {
		return Config{}, &UsageError{e.Subject, e.Reason}
	}
	balance := map[string]ReadBalance{"first-node": FirstNode, "round-robin": RoundRobin, "fastest-node": FastestNode}
	return Config{URLs: u.Nodes, Database: u.Database, Key: u.Key, TLS: u.TLS, ReadBalance: balance[u.ReadBalance]}, err
}
