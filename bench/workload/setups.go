package workload

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The same workloads run on a secured server and on one with followers, so that the price of each can be seen.

// securedArgs start a server that speaks only TLS, and asks each client for its certificate.
var securedArgs = []string{"--ServerUrl=https://127.0.0.1:0"}

// credentialsIn returns those of the first administrator of the secured server with its data in dir.
func credentialsIn(dir string) (*tls.Config, error) {
	text, err := os.ReadFile(filepath.Join(dir, "certificates", "admin.pem"))
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(text, text)
	settings := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}, ServerName: "127.0.0.1"}
	settings.RootCAs.AppendCertsFromPEM(text)
	return settings, err
}

// followed is a database on the first of three nodes. Clients use that one only, and do not wait for the others.
type followed struct {
	*httpDatabase
	nodes *nodes
}

func startFollowed(s Server, dir string, orders Orders) (Database, error) {
	n := &nodes{server: s, dir: dir, orders: orders}
	if err := n.start(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return &followed{httpDatabase: n.on(0, replicatedName), nodes: n}, nil
}

// settlePause keeps Settle below the 20 requests a second from which a node feeds a follower that has fallen far behind only slowly. Any of them may be the mentor.
const settlePause = 90 * time.Millisecond

func (f *followed) Settle() error {
	first, err := lastEtagOf(f.httpDatabase)
	if err != nil {
		return err
	}
	return Until("the followers have all writes", func() bool {
		b, _ := lastEtagOf(f.nodes.on(1, replicatedName))
		c, _ := lastEtagOf(f.nodes.on(2, replicatedName))
		if b == first && c == first {
			return true
		}
		<-time.After(settlePause)
		return false
	})
}

// lastEtagOf returns the number of a node's last write. All nodes come to the same, as no order is written twice between two calls of Settle.
func lastEtagOf(d *httpDatabase) (string, error) {
	var stats struct{ DatabaseChangeVector string }
	err := d.json("GET", "/stats", "", &stats)
	_, entry, _ := strings.Cut(stats.DatabaseChangeVector, ":")
	etag, _, _ := strings.Cut(entry, "-")
	return etag, err
}

func (f *followed) Close() error { return f.nodes.Close() }
