// Package connurl parses connection URLs, whose syntax is documented at client.ParseURL.
package connurl

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/url"
	"os"
	"strings"
)

// URL is a parsed connection URL, with the content of the files that it names.
type URL struct {
	Nodes       []string // the base URL of each node
	Database    string
	Key         string
	TLS         *tls.Config // nil unless the URL names a certificate
	ReadBalance string      // the value of the parameter read-balance, if any
}

// Error reports an invalid connection URL. It does not quote the URL, which may contain a key.
type Error struct{ Subject, Reason string }

func (e *Error) Error() string { return e.Subject + ": " + e.Reason }

// Parse parses a connection URL and reads the files that it names. The error is an *Error.
func Parse(connectionURL string) (URL, error) {
	address, rawQuery, _ := strings.Cut(connectionURL, "?")
	c, err := parseAddress(address)
	if err != nil {
		return URL{}, &Error{"the connection URL", err.Error()}
	}
	parameters, err := url.ParseQuery(rawQuery)
	if err != nil {
		return URL{}, &Error{"the connection URL", "its parameters must be percent-encoded and separated by &"}
	}
	for name, values := range parameters {
		if len(values) != 1 || values[0] == "" {
			return URL{}, &Error{"the connection URL", "each parameter must have exactly one value"}
		}
		if err := c.setParameter(name, values[0]); err != nil {
			return URL{}, &Error{"parameter " + name + " of the connection URL", err.Error()}
		}
	}
	if c.TLS != nil && !strings.HasPrefix(c.Nodes[0], "https://") {
		return URL{}, &Error{"the connection URL", "ca and cert require https://"}
	}
	return c, nil
}

// parseAddress parses a connection URL without its parameters.
func parseAddress(address string) (c URL, err error) {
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
		c.Nodes = append(c.Nodes, u.String())
	}
	c.Database, err = url.PathUnescape(strings.TrimSuffix(path, "/"))
	if err != nil || strings.ContainsAny(c.Database, "/#&") {
		return c, errFormat
	}
	return c, nil
}

// setParameter applies one parameter of a connection URL.
func (c *URL) setParameter(name, value string) error {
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
		if value != "first-node" && value != "round-robin" && value != "fastest-node" {
			return errors.New("it must be first-node, round-robin or fastest-node")
		}
		c.ReadBalance = value
		return nil
	}
	return errors.New("the supported parameters are ca, cert, key, key-file and read-balance")
}

func (c *URL) setKey(key string) error {
	if key == "" {
		return errors.New("the key is empty")
	}
	if c.Key != "" {
		return errors.New("key and key-file cannot be combined")
	}
	c.Key = key
	return nil
}

func (c *URL) loadRootCAs(file string) error {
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

func (c *URL) ensureTLS() *tls.Config {
	if c.TLS == nil {
		c.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	return c.TLS
}
