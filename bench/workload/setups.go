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

// This file sets up a secured server and a server with followers. Running the same workloads on
// them shows the cost of each setup. A follower here is a node that replicates the database but
// serves no measured client; the term does not refer to Raft.

// securedArgs holds the arguments for a server that accepts only TLS, and requests a certificate
// from each client.
var securedArgs = []string{"--ServerUrl=https://127.0.0.1:0"}

// loadAdminCredentials returns the TLS configuration of the first administrator of the secured
// server whose data directory is dir.
func loadAdminCredentials(dir string) (*tls.Config, error) {
	text, err := os.ReadFile(filepath.Join(dir, "certificates", "admin.pem"))
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(text, text)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}, ServerName: "127.0.0.1"}
	config.RootCAs.AppendCertsFromPEM(text)
	return config, err
}

// replicatedDatabase is a database that is replicated to three nodes. Clients use only the first
// node, and do not wait for the others.
type replicatedDatabase struct {
	*httpDatabase
	cluster *httpCluster
}

func startWithFollowers(s Server, dir string, orders OrderGenerator) (Database, error) {
	cluster := &httpCluster{server: s, dir: dir, orders: orders, name: replicatedDatabaseName}
	if err := cluster.start(); err != nil {
		return nil, errors.Join(err, cluster.Close())
	}
	return &replicatedDatabase{httpDatabase: cluster.database(0, replicatedDatabaseName), cluster: cluster}, nil
}

// settlePause keeps the polling of Settle below 20 requests per second. At that rate or above, a
// mentor mistakes the polls for client traffic, and throttles the catch-up of a follower that is
// far behind. Any of the polled nodes may be the mentor.
const settlePause = 90 * time.Millisecond

func (d *replicatedDatabase) Settle() error {
	etagA, err := fetchLastEtag(d.httpDatabase)
	if err != nil {
		return err
	}
	return WaitUntil("the followers have all writes", func() bool {
		etagB, _ := fetchLastEtag(d.cluster.database(1, replicatedDatabaseName))
		etagC, _ := fetchLastEtag(d.cluster.database(2, replicatedDatabaseName))
		if etagB == etagA && etagC == etagA {
			return true
		}
		<-time.After(settlePause)
		return false
	})
}

// fetchLastEtag returns the etag in the first entry of a node's database change vector, such as "7"
// for "A:7-<database ID>". Only node A accepts writes, so this is the etag on A of the last write
// that the node has. All nodes reach the same value, because no order is written twice between two
// calls of Settle.
func fetchLastEtag(d *httpDatabase) (string, error) {
	var stats struct{ DatabaseChangeVector string }
	err := d.doJSON("GET", "/stats", "", &stats)
	_, entry, _ := strings.Cut(stats.DatabaseChangeVector, ":")
	etag, _, _ := strings.Cut(entry, "-")
	return etag, err
}

func (d *replicatedDatabase) Close() error { return d.cluster.Close() }
