package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/url"
	"os"
	"strings"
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
	address, rawQuery, _ := strings.Cut(connectionURL, "?")
	c, err := parseAddress(address)
	if err != nil {
		return Config{}, &UsageError{"the connection URL", err.Error()}
	}
	parameters, err := url.ParseQuery(rawQuery)
	if err != nil {
		return Config{}, &UsageError{"the connection URL", "its parameters must be percent-encoded and separated by &"}
	}
	for name, values := range parameters {
		if len(values) != 1 || values[0] == "" {
			return Config{}, &UsageError{"the connection URL", "each parameter must have exactly one value"}
		}
		if err := c.setParameter(name, values[0]); err != nil {
			return Config{}, &UsageError{"parameter " + name + " of the connection URL", err.Error()}
		}
	}
	if c.TLS != nil && !c.requiresTLS() {
		return Config{}, &UsageError{"the connection URL", "ca and cert require https://"}
	}
	return c, nil
}

// parseAddress parses a connection URL without its parameters.
func parseAddress(address string) (c Config, err error) {
	errFormat := errors.New("it must have the form http[s]://HOST:PORT[,HOST:PORT...]/DATABASE")
	scheme, rest, _ := strings.Cut(address, "://")
	if strings.Contains(rest, "@") {
		return c, errors.New("users and passwords are not supported: use the parameter key or cert")
	}
	hosts, path, _ := strings.Cut(rest, "/")
	for host := range strings.SplitSeq(hosts, ",") {
		u, err := url.Parse(scheme + "://" + host)
		if err != nil || u.Hostname() == "" || u.Fragment != "" || u.Scheme != "http" && u.Scheme != "https" {
			return c, errFormat
		}
		c.URLs = append(c.URLs, u.String())
	}
	c.Database, err = url.PathUnescape(strings.TrimSuffix(path, "/"))
	if err != nil || strings.ContainsAny(c.Database, "/#&") {
		return c, errFormat
	}
	return c, nil
}

// setParameter applies one parameter of a connection URL.
func (c *Config) setParameter(name, value string) error {
	switch name {
	case "key":
		return c.setKey(value)
	case "key-file":
		key, err := os.ReadFile(value)
		if err != nil {
			return cmp.Or(errors.Unwrap(err), err) // omit the path, which may be a misplaced key
		}
		return c.setKey(strings.TrimSpace(string(key)))
	case "ca":
		return c.loadRootCAs(value)
	case "cert":
		certificate, err := tls.LoadX509KeyPair(value, value)
		c.ensureTLS().Certificates = []tls.Certificate{certificate}
		return err
	case "read-balance":
		policy, ok := map[string]ReadBalance{"first-node": FirstNode, "round-robin": RoundRobin, "fastest-node": FastestNode}[value]
		if !ok {
			return errors.New("it must be first-node, round-robin or fastest-node")
		}
		c.ReadBalance = policy
		return nil
	}
	return errors.New("the supported parameters are ca, cert, key, key-file and read-balance")
}

func (c *Config) setKey(key string) error {
	if key == "" {
		return errors.New("the key is empty")
	}
	if c.Key != "" {
		return errors.New("key and key-file cannot be combined")
	}
	c.Key = key
	return nil
}

func (c *Config) loadRootCAs(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return errors.New(file + " contains no PEM certificate")
	}
	c.ensureTLS().RootCAs = roots
	return nil
}

func (c *Config) ensureTLS() *tls.Config {
	if c.TLS == nil {
		c.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	return c.TLS
}
