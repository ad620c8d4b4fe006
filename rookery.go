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
	"github.com/rookerydb/rookery/internal/tasks/backup/target/remote"
	"github.com/rookerydb/rookery/internal/tasks/etl/drivers"
)

// Options says how a node shall run. The zero value is one that keeps everything in memory.
type Options struct {
	// Dir is where the data is, created when missing. One process at a time has it open. Empty: in memory, gone with Close.
	Dir string
	// Settings are those of docs/settings.md by their dotted names, such as "Storage.MaxTransactionSizeInMb". Environment and files are not read,
	// and addresses mean nothing here. "Master.Key" may be among them.
	Settings map[string]string
	// Logger gets what an operator would want to know. Nil: nobody does.
	Logger *slog.Logger
}

// url names the node to those who speak HTTP with it through HTTPClient. Nobody else can resolve it (RFC 6761, section 6.4).
const url = "http://rookery.invalid"

// Node is a running node. Its methods may be called by any number of goroutines.
type Node struct {
	node  *node.Node
	http  *http.Client
	close func() error // once

	mu     sync.Mutex // guards stores
	stores []*client.Store
}

// Open opens the data and starts the node. The caller must call Close.
//
// Errors are those of the settings, and of the data: that another process has it open, or that it is damaged.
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
	running, err := node.Start(node.Options{Config: settings, Logger: log, Version: release.Version(), URL: url, Listeners: []net.Listener{pipe}, OpenTarget: remote.Connect, Drivers: drivers.All(), Consumers: drivers.Consumers()})
	if err != nil {
		return nil, fmt.Errorf("open node: %w", err)
	}
	n := &Node{node: running, http: pipe.HTTPClient()}
	n.close = sync.OnceValue(n.shutDown)
	return n, nil
}

// config reads the settings. Where the data is, Dir alone says.
func (o Options) config() (config.Config, error) {
	where, value := "DataDir", o.Dir
	if o.Dir == "" {
		where, value = "RunInMemory", "true"
	}
	settings := map[string]string{where: value}
	for key, value := range o.Settings {
		if !strings.EqualFold(key, where) {
			settings[key] = value
		}
	}
	return config.ParseSettings(settings)
}

// Store opens a store of a database, which is created when it is not there. It ends with the node; closing it before is allowed.
func (n *Node) Store(ctx context.Context, database string) (*client.Store, error) {
	return n.StoreWith(ctx, client.Config{Database: database})
}

// StoreWith is Store with more to say about sessions. c needs addresses only where the store is to use them instead of memory.
func (n *Node) StoreWith(ctx context.Context, c client.Config) (*client.Store, error) {
	if len(c.URLs) == 0 {
		c.URLs, c.HTTPClient = []string{url}, n.http
	}
	store, err := client.Open(ctx, c)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	n.stores = append(n.stores, store)
	n.mu.Unlock()
	return store, ensure(ctx, store, c.Database)
}

// ensure creates the database unless it is there, or somebody else creates it just now.
func ensure(ctx context.Context, store *client.Store, database string) error {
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

// HTTPClient returns a client that speaks HTTP with the node in memory, whatever host a URL names.
func (n *Node) HTTPClient() *http.Client { return n.http }

// Handler returns the HTTP surface of the node, for those who want it on an address as well. Whoever reaches that address may do everything:
// there is no authentication yet.
func (n *Node) Handler() http.Handler { return n.node.Handler() }

// Close ends the stores, lets running requests finish, and closes the data. Calling it again returns the same.
func (n *Node) Close() error { return n.close() }

func (n *Node) shutDown() error {
	n.mu.Lock()
	stores := n.stores
	n.stores = nil
	n.mu.Unlock()
	var err error
	for _, s := range stores {
		err = errors.Join(err, s.Close(context.Background())) // bounded by itself
	}
	n.http.CloseIdleConnections()
	return errors.Join(err, n.node.Stop())
}
