package workload

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Database is a database of orders under measurement, on a server that is accessed over the
// network. Orders are identified by number; order 7 has the ID "orders/7".
type Database interface {
	// Connect returns a connection for a new client.
	Connect() (Conn, error)
	// Close deletes the database, and stops the server if the benchmark started it.
	Close() error
}

// Conn is the connection of one client, which sends one request at a time. Writes are durable when
// their method returns.
type Conn interface {
	Get(order uint64) error
	// GetIfChanged is a conditional read, which must get the response "not modified". The first
	// call for an order on a connection is a plain read, which caches the order's version.
	GetIfChanged(order uint64) error
	// Put stores a new order.
	Put(order uint64) error
	// Batch stores count orders, numbered from first, in one transaction. It overwrites existing
	// orders.
	Batch(first, count uint64) error
	// Patch changes one field of each order on the server, in one transaction.
	Patch(orders []uint64) error
	// Load stores count new orders, numbered from first, with the system's fastest bulk method.
	Load(first, count uint64) error
	// Find queries the first 25 orders of the given order's company.
	Find(order uint64) error
	// Group queries the number of orders per company.
	Group() error
	Close()
}

// IndexedDatabase is a Database that can query orders by field.
type IndexedDatabase interface {
	Database
	// CreateIndex creates an index on a field of the orders, and waits until all orders are
	// indexed. It uses the method that is easiest for a user: in Rookery, a query that creates an
	// auto-index.
	CreateIndex(field string) error
	// DefineIndex creates a user-defined index on a field. The new index is separate from any
	// existing index.
	DefineIndex(field string) error
	// PatchAll changes one field of every order on the server with a single statement, and waits
	// until it has finished.
	PatchAll() error
	// WaitForIndexes waits until every index includes all stored orders.
	WaitForIndexes() error
}

// RebuildingDatabase is a Database that can build the same index repeatedly.
type RebuildingDatabase interface {
	Database
	// BuildIndex creates an index on a field, and waits until all orders are indexed. It returns a
	// function that deletes the index.
	BuildIndex(field string) (deleteIndex func() error, err error)
}

// ScriptedDatabase is an IndexedDatabase whose indexes can be defined as programs.
type ScriptedDatabase interface {
	IndexedDatabase
	// DefineScriptedIndex creates an index on a field from a program in the given language, and
	// waits until all orders are indexed.
	DefineScriptedIndex(language Language, field string) error
}

// VersionedDatabase is a Database that can keep every revision of an order.
type VersionedDatabase interface {
	Database
	EnableRevisions() error
}

// ReplicatedDatabase is a Database with followers: other nodes that replicate the database, but get
// no requests from the measured clients.
type ReplicatedDatabase interface {
	Database
	// Settle waits until the followers have all orders, so that a workload does not slow down the
	// next one. The times of bulk loads and patches by query include this wait.
	Settle() error
}

// Language is the language of an index definition.
type Language string

// The languages of index definitions: C#, as .NET clients send it, and JavaScript.
const (
	LINQ       Language = "linq"
	JavaScript Language = "js"
)

// LocalDatabase is a Database whose server the benchmark started on an empty directory.
type LocalDatabase interface {
	Database
	// StartupTime returns how long the server took to become ready.
	StartupTime() time.Duration
	// Memory returns the memory of the server's processes. It excludes file-backed pages, which are
	// cache. ok is false if the system does not report memory usage.
	Memory() (bytes int64, ok bool)
	// DiskUsage returns the disk space that all of the server's files occupy.
	DiskUsage() (bytes int64, err error)
	// Restart crashes the server and starts it again. It returns the time from that start until an
	// order has been read.
	Restart() (time.Duration, error)
}

// An OrderGenerator appends the JSON of an order, 1 KB in size, to dst.
type OrderGenerator func(dst []byte, order uint64) []byte

// Names of the server workloads, in the order in which a round runs them. The prefix HTTP refers to
// their kind, "http"; they also run on servers that use other protocols.
const (
	ServerStart      = "start"         // milliseconds until a server that starts on an empty directory is ready
	MemoryIdle       = "memory/idle"   // memory in megabytes at that point, with an empty database
	HTTPBulk1        = "bulk/1"        // orders per second in a bulk load by one client
	HTTPBulk4        = "bulk/4"        // the same with four clients
	HTTPRebuild      = "index/rebuild" // orders per second while an index over the loaded orders is built repeatedly
	HTTPGet1         = "get/1"         // reads by ID per second, by one client
	HTTPGet32        = "get/32"        // the same with 32 clients
	HTTPGet304       = "get/304"       // get/32 with conditional reads of unchanged orders
	HTTPPut1         = "put/1"         // durable puts of new orders per second, by one client
	HTTPPut32        = "put/32"        // the same with 32 clients
	HTTPPut128       = "put/128"       // the same with 128 clients
	HTTPBatch100     = "batch/100"     // orders per second that one client stores in transactions of 100
	HTTPPatch100     = "patch/100"     // orders per second that one client patches in transactions of 100
	HTTPP99          = "p99/half"      // p99 latency of puts in milliseconds, at half of the peak rate
	HTTPStall        = "stall/half"    // maximum latency of the same puts
	MemoryPeak       = "memory"        // highest memory in megabytes at the end of any workload
	MemoryAfter      = "memory/after"  // memory in megabytes 20 seconds after the workloads above
	HTTPPatchAll     = "patch/all"     // orders per second while one statement patches all orders stored so far
	HTTPIndex        = "index"         // orders per second while a new index is built over all orders stored so far
	HTTPFind1        = "find/1"        // queries per second for the first 25 orders of a company, by one client
	HTTPFind32       = "find/32"       // the same with 32 clients
	HTTPGroup        = "group"         // milliseconds to query the number of orders per company
	HTTPPutIndexed   = "put/indexed"   // put/32 with three indexes, one of them map-reduce
	HTTPFresh        = "fresh"         // milliseconds from the last of these puts until all indexes are up to date
	HTTPPutRevisions = "put/revisions" // put/32 into a new database with revisions enabled
	HTTPLoad1        = "load/1"        // bulk/1 into a new database, repeated for the duration of a timed workload
	HTTPLoad4        = "load/4"        // the same with four clients
	HTTPBulk1M       = "bulk/1m"       // orders per second while one client loads a million orders
	ServerDisk       = "disk"          // disk usage in megabytes after that load
	HTTPGet1M        = "get/1m"        // get/32 with a million orders
	// milliseconds from a start after a crash until an order is read, with a million orders
	Restart       = "restart"
	HTTPIndex1M   = "index/1m"   // orders per second while a new index is built over a million orders
	HTTPIndexLINQ = "index/linq" // the same for an index whose map is written in C#
	HTTPIndexJS   = "index/js"   // the same in JavaScript
	HTTPGroup1M   = "group/1m"   // like HTTPGroup, with a million orders
)

// millionWorkloads lists the workloads that run on a million orders.
var millionWorkloads = []string{HTTPBulk1M, ServerDisk, HTTPGet1M, Restart, HTTPIndex1M, HTTPIndexLINQ, HTTPIndexJS, HTTPGroup1M}

func databaseWorkloads() []string {
	return []string{
		ServerStart, MemoryIdle, HTTPBulk1, HTTPBulk4, HTTPGet1, HTTPGet32, HTTPGet304, HTTPPut1, HTTPPut32, HTTPPut128,
		HTTPBatch100, HTTPPatch100, HTTPP99, HTTPStall, MemoryPeak, MemoryAfter, HTTPPatchAll, HTTPIndex, HTTPFind1,
		HTTPFind32, HTTPGroup, HTTPPutIndexed, HTTPFresh,
		HTTPRebuild, HTTPLoad1, HTTPLoad4,
		HTTPPutRevisions, HTTPBulk1M, ServerDisk, HTTPGet1M, Restart, HTTPIndex1M, HTTPIndexLINQ, HTTPIndexJS, HTTPGroup1M,
	}
}

// IsWorkload reports whether name is a workload of the given kind: "engine", "http" (a server),
// "application", "cluster", "subscriptions", "backups", "etl" or "text".
func IsWorkload(kind, name string) bool {
	switch kind {
	case "engine":
		return slices.Contains(engineWorkloads(), name)
	case "http":
		return slices.Contains(databaseWorkloads(), name)
	case "application":
		return slices.Contains(applicationWorkloads(), name)
	case "cluster":
		return slices.Contains(clusterWorkloads(), name)
	case "subscriptions":
		return slices.Contains(subscriptionWorkloads(), name)
	case "backups":
		return slices.Contains(backupWorkloads(), name)
	case "etl":
		return slices.Contains(etlWorkloads(), name)
	case "text":
		return slices.Contains(textWorkloads(), name)
	}
	return false
}

// RunDatabase measures a database, and returns a Result for each workload. It calls open to create
// each database in a new directory.
//
// Each round uses up to five new databases: one is loaded, read and written, one keeps revisions,
// load/1 and load/4 have one each, and one receives a million orders.
func RunDatabase(c *Config, subject string, open func(dir string, orders OrderGenerator) (Database, error)) ([]Result, error) {
	dir, err := c.prepare(databaseWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	collected := results{subject: subject}
	orders := newDocumentGenerator(orderBytes).appendTo
	separate := slices.Concat(millionWorkloads, []string{HTTPPutRevisions, HTTPLoad1, HTTPLoad4})
	for n := range c.Rounds {
		for _, part := range []struct {
			name   string
			wanted bool
			run    func(*databaseRound) error
		}{
			{"round-%d", c.wantsOtherThan(separate...), (*databaseRound).run},
			{"round-%d-revisions", c.wants(HTTPPutRevisions), (*databaseRound).measurePutsWithRevisions},
			{"round-%d-load-1", c.wants(HTTPLoad1), func(r *databaseRound) error { return r.measureLoads(HTTPLoad1, 1) }},
			{"round-%d-load-4", c.wants(HTTPLoad4), func(r *databaseRound) error { return r.measureLoads(HTTPLoad4, 4) }},
			{"round-%d-million", c.wants(millionWorkloads...), (*databaseRound).measureMillion},
		} {
			if !part.wanted {
				continue
			}
			data := filepath.Join(dir, fmt.Sprintf(part.name, n+1))
			r := &databaseRound{config: c, results: &collected}
			if err := r.withDatabase(func() (Database, error) { return open(data, orders) }, part.run); err != nil {
				return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
			}
			if err := os.RemoveAll(data); err != nil {
				return nil, err
			}
		}
	}
	return collected.list, nil
}
