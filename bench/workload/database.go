package workload

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Database is a database of orders under measurement, behind a server that is asked over the network. Orders are known by their
// number; their id is "orders/" and that.
type Database interface {
	// Connect returns a connection for one more client.
	Connect() (Conn, error)
	// Close deletes the database, and ends the server if the benchmark started it.
	Close() error
}

// Conn is what one client asks, one thing after the other. What is written is durable when the answer is there.
type Conn interface {
	Get(order uint64) error
	// GetAgain asks for an order of which the client has the newest state, and wants no other answer than that.
	GetAgain(order uint64) error
	// Put stores a new order.
	Put(order uint64) error
	// Batch stores count new orders from first on in one transaction.
	Batch(first, count uint64) error
	// Patch changes a field of each order, where it is, in one transaction.
	Patch(orders []uint64) error
	// Load stores count new orders from first on, in the quickest way that there is for many.
	Load(first, count uint64) error
	// Find asks for the first 25 orders of the company that this order is of.
	Find(order uint64) error
	// Group asks how many orders each company has.
	Group() error
	Close()
}

// Indexed is a Database that can find orders by their fields.
type Indexed interface {
	Database
	// Index has the server make an index over a field of orders, in the way that costs its user least, and returns when all orders are in it.
	Index(field string) error
	// Define makes one that its user has defined. It is an index of its own, whatever others there are.
	Define(field string) error
	// PatchAll changes a field of every order, where it is, by one statement, and returns when all are changed.
	PatchAll() error
	// Fresh returns when all orders that are stored are in every index.
	Fresh() error
}

// Scripted is an Indexed whose users define indexes as programs.
type Scripted interface {
	Indexed
	// DefineAs makes an index over a field by a program in this language, and returns when all orders are in it.
	DefineAs(language Language, field string) error
}

// Revising is a Database that can keep every version of an order.
type Revising interface {
	Database
	KeepRevisions() error
}

// Followed is a Database that has copies.
type Followed interface {
	Database
	// Settle returns when they have all orders, so that no workload pays for the one before. Loads and patches by query are timed until then.
	Settle() error
}

// Language is what an index is defined in.
type Language string

// The languages of definitions: C# as clients for .NET write it, and JavaScript.
const (
	LINQ       Language = "linq"
	JavaScript Language = "js"
)

// Local is a Database whose server the benchmark has started, on an empty folder.
type Local interface {
	Database
	// Started is how long the server took from its start until it was ready.
	Started() time.Duration
	// Memory returns what the processes of the server hold in memory, without files: those are cache. False where the system does
	// not say.
	Memory() (bytes int64, ok bool)
	// Disk returns the room that all files of the server take.
	Disk() (bytes int64, err error)
	// Restart ends the server as a crash would, starts it again, and returns how long that took until it gave an order.
	Restart() (time.Duration, error)
}

// Orders appends the text of an order, 1 KB of JSON.
type Orders func(dst []byte, order uint64) []byte

// Names of the workloads on servers, in the order in which a round runs them.
const (
	ServerStart    = "start"         // milliseconds from the start of the program on an empty folder until it is ready
	MemoryIdle     = "memory/idle"   // megabytes that it holds then, with an empty database
	HTTPBulk1      = "bulk/1"        // orders a second that one client loads in the quickest way
	HTTPBulk4      = "bulk/4"        // the same by four
	HTTPGet1       = "get/1"         // reads of stored orders by id, by one client
	HTTPGet32      = "get/32"        // by 32
	HTTPGet304     = "get/304"       // the same of orders whose newest state the client has
	HTTPPut1       = "put/1"         // durable puts of new orders, by one client
	HTTPPut32      = "put/32"        // by 32
	HTTPPut128     = "put/128"       // by 128
	HTTPBatch100   = "batch/100"     // orders a second that one client stores in transactions of 100
	HTTPPatch100   = "patch/100"     // orders a second that one client changes in transactions of 100
	HTTPP99        = "p99/half"      // milliseconds under which 99 of 100 puts are done, when they come at half of the highest rate
	HTTPStall      = "stall/half"    // the longest of those
	MemoryMost     = "memory"        // the most megabytes that the server held at the end of a workload
	MemoryAfter    = "memory/after"  // megabytes that it holds 20 seconds after all of these
	HTTPPatchAll   = "patch/all"     // orders a second that one statement changes, with 200,000
	HTTPIndex      = "index"         // orders a second that go into a new index over a field, with all that are stored by then
	HTTPFind1      = "find/1"        // queries a second for the first 25 orders of a company, by one client
	HTTPFind32     = "find/32"       // by 32
	HTTPGroup      = "group"         // milliseconds until it is known how many orders each company has
	HTTPPutAll     = "put/indexed"   // put/32 while three indexes follow, one of them with groups
	HTTPFresh      = "fresh"         // milliseconds from the last of these puts until all indexes have it
	HTTPPutRevised = "put/revisions" // put/32 into a new database that keeps revisions
	HTTPBulk1M     = "bulk/1m"       // orders a second that one client loads until there are a million
	ServerDisk     = "disk"          // megabytes that its files take on the disk then
	HTTPGet1M      = "get/1m"        // get/32 with a million orders
	Restart        = "restart"       // milliseconds from the start after a crash until an order can be read, with a million
	HTTPIndex1M    = "index/1m"      // orders a second that go into a new index over a field, with a million
	HTTPIndexLINQ  = "index/linq"    // the same for an index whose map is a program in C#
	HTTPIndexJS    = "index/js"      // in JavaScript
	HTTPGroup1M    = "group/1m"      // group with a million orders
)

// ofMillion are the workloads on a million orders.
var ofMillion = []string{HTTPBulk1M, ServerDisk, HTTPGet1M, Restart, HTTPIndex1M, HTTPIndexLINQ, HTTPIndexJS, HTTPGroup1M}

func databaseWorkloads() []string {
	return []string{
		ServerStart, MemoryIdle, HTTPBulk1, HTTPBulk4, HTTPGet1, HTTPGet32, HTTPGet304, HTTPPut1, HTTPPut32, HTTPPut128,
		HTTPBatch100, HTTPPatch100, HTTPP99, HTTPStall, MemoryMost, MemoryAfter, HTTPPatchAll, HTTPIndex, HTTPFind1, HTTPFind32, HTTPGroup, HTTPPutAll, HTTPFresh,
		HTTPPutRevised, HTTPBulk1M, ServerDisk, HTTPGet1M, Restart, HTTPIndex1M, HTTPIndexLINQ, HTTPIndexJS, HTTPGroup1M,
	}
}

// IsWorkload tells whether name is a workload on engines, servers ("http"), clusters, subscriptions, backups, ETL or texts.
func IsWorkload(kind, name string) bool {
	switch kind {
	case "engine":
		return slices.Contains(engineWorkloads(), name)
	case "http":
		return slices.Contains(databaseWorkloads(), name)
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

// RunDatabase measures the database that open makes, with its files in a new folder, and returns a Result for each workload.
//
// Each round has three databases of its own: one is loaded, read, and written to, one keeps revisions, and one gets a million orders.
func RunDatabase(c *Config, subject string, open func(dir string, orders Orders) (Database, error)) ([]Result, error) {
	dir, err := c.begin(databaseWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	all := results{subject: subject}
	orders := newDocuments(orderBytes).appendTo
	for n := range c.Rounds {
		for _, part := range []struct {
			name   string
			wanted bool
			run    func(*databaseRound) error
		}{
			{"round-%d", c.wantsOtherThan(slices.Concat(ofMillion, []string{HTTPPutRevised})...), (*databaseRound).run},
			{"round-%d-revisions", c.wants(HTTPPutRevised), (*databaseRound).revised},
			{"round-%d-million", c.wants(ofMillion...), (*databaseRound).million},
		} {
			if !part.wanted {
				continue
			}
			data := filepath.Join(dir, fmt.Sprintf(part.name, n+1))
			r := &databaseRound{config: c, results: &all}
			if err := r.on(func() (Database, error) { return open(data, orders) }, part.run); err != nil {
				return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
			}
			if err := os.RemoveAll(data); err != nil {
				return nil, err
			}
		}
	}
	return all.list, nil
}
