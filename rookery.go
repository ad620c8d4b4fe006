package rookery

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/release"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/tasks/etl/drivers"
	"github.com/rookerydb/rookery/internal/tasks/objstore/remote"
)

// Options configures a [Node]. The zero value runs a node that keeps all data in memory.
type Options struct {
	// Dir is the data directory. It is created if it does not exist, and only one process at a time
	// can have it open. If Dir is empty, the data is kept in memory and is lost when the node is
	// closed.
	Dir string
	// Settings holds server settings by their dotted names, such as
	// "Storage.MaxTransactionSizeInMb"; docs/reference/settings.md lists them. An embedded node
	// reads neither environment variables nor settings files, and it ignores settings for network
	// addresses.
	//
	// Settings may include "Master.Key". The rookery binary accepts that key only from an
	// environment variable, because other users could read it on the command line or in a settings
	// file.
	Settings map[string]string
	// Logger receives the node's log messages. If Logger is nil, they are discarded.
	Logger *slog.Logger
}

// inMemoryURL is the address of the node for requests sent through HTTPClient. Names under .invalid
// never resolve on a real network (RFC 6761, section 6.4).
const inMemoryURL = "http://rookery.invalid"

// A Node is a running embedded server. It is safe for concurrent use by multiple goroutines.
type Node struct {
	node      *node.Node
	http      *http.Client
	closeOnce func() error // calls shutDown once

	mu     sync.Mutex // guards stores
	stores []*client.Store
}

// Open opens the data directory and starts a node. The caller must call [Node.Close] when finished.
//
// Open returns an error if a setting is invalid, if another process has the directory open, or if
// the data is damaged.
func Open(o Options) (*Node, error) {
	settings, err := o.config()
	if err != nil {
		return nil, err
	}
	log := o.Logger
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	pipe := node.NewPipe()
	running, err := node.Start(node.Options{
		Config: settings, Logger: log, Version: release.Version(), URL: inMemoryURL, Listeners: []net.Listener{pipe},
		OpenTarget: remote.Connect, Drivers: drivers.All(), Consumers: drivers.Consumers(),
	})
	if err != nil {
		return nil, fmt.Errorf("open node: %w", err)
	}
	n := &Node{node: running, http: pipe.HTTPClient()}
	n.closeOnce = sync.OnceValue(n.shutDown)
	return n, nil
}

// config parses the settings. It derives one setting from Dir: DataDir if Dir is set, and
// RunInMemory if it is empty. An entry of the same name in Settings is ignored.
func (o Options) config() (config.Config, error) {
	locationKey, value := "DataDir", o.Dir
	if o.Dir == "" {
		locationKey, value = "RunInMemory", "true"
	}
	settings := map[string]string{locationKey: value}
	for key, value := range o.Settings {
		if !strings.EqualFold(key, locationKey) {
			settings[key] = value
		}
	}
	return config.ParseSettings(settings)
}

// Store returns a [client.Store] for the named database, creating the database if it does not
// exist. The store is closed when the node is closed; the caller may close it earlier.
func (n *Node) Store(ctx context.Context, database string) (*client.Store, error) {
	return n.StoreWith(ctx, client.Config{Database: database})
}

// StoreWith is like [Node.Store] but takes a full client configuration. If c.URLs is empty, the
// store connects to the node in memory. Otherwise it uses those URLs.
func (n *Node) StoreWith(ctx context.Context, c client.Config) (*client.Store, error) {
	if len(c.URLs) == 0 {
		c.URLs, c.HTTPClient = []string{inMemoryURL}, n.http
	}
	store, err := client.Open(ctx, c)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	n.stores = append(n.stores, store)
	n.mu.Unlock()
	return store, ensureDatabase(ctx, store, c.Database)
}

// ensureDatabase creates the database if it does not exist. It is not an error if another caller
// creates it concurrently.
func ensureDatabase(ctx context.Context, store *client.Store, database string) error {
	if database == "" {
		return nil
	}
	names, err := store.Databases(ctx)
	if err != nil || slices.Contains(names, database) {
		return err
	}
	err = store.CreateDatabase(ctx, database, client.DatabaseOptions{})
	if _, exists := errors.AsType[*client.ConcurrencyError](err); exists {
		return nil
	}
	return err
}

// HTTPClient returns an HTTP client that sends every request to the node in memory, regardless of
// the host in the request's URL.
func (n *Node) HTTPClient() *http.Client { return n.http }

// Handler returns the node's HTTP API, so that the program can serve it on a network address.
//
// The handler does not authenticate requests: any client that can reach the address has full
// access.
func (n *Node) Handler() http.Handler { return n.node.Handler() }

// Close closes the stores that the node has returned, waits for running requests to finish, and
// closes the data files. Later calls return the same result as the first.
func (n *Node) Close() error { return n.closeOnce() }

func (n *Node) shutDown() error {
	n.mu.Lock()
	stores := n.stores
	n.stores = nil
	n.mu.Unlock()
	var err error
	for _, s := range stores {
		err = errors.Join(err, s.Close(context.Background())) // Store.Close has its own timeout
	}
	n.http.CloseIdleConnections()
	return errors.Join(err, n.node.Stop())
}
