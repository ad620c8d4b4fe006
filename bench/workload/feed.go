package workload

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
)

// Names of the workloads in which one consumer reads previously stored orders.
const (
	ReadRaw     = "read/raw"     // orders per second, without decoding
	ReadDecoded = "read/decoded" // orders per second, each decoded into an Order
)

// FeedBatch is the maximum batch size that a consumer requests. It is the default of RavenDB's
// official clients.
const FeedBatch = 4096

// Feed is a server from which a consumer reads all orders, in the order in which they were stored.
type Feed interface {
	// Load stores the orders 1 to count.
	Load(count uint64) error
	// Read reads count orders from the beginning, and passes the field No (the order number) of
	// every order to the callback. If decode is set, it first decodes the order into an Order.
	Read(count uint64, decode bool, each func(no string)) error
	Close() error
}

// Order is the type into which a consumer decodes orders.
type Order struct {
	No        string  `bson:"No"`
	Company   string  `bson:"Company"`
	Employee  string  `bson:"Employee"`
	OrderedAt string  `bson:"OrderedAt"`
	Freight   float64 `bson:"Freight"`
	Lines     []struct {
		Product      string  `bson:"Product"`
		PricePerUnit float64 `bson:"PricePerUnit"`
		Quantity     int     `bson:"Quantity"`
	} `bson:"Lines"`
	Note string `bson:"Note"`
}

// RunFeed measures read/raw and read/decoded. For each round, it calls open to start a server in a
// new directory.
func RunFeed(c *Config, subject string, open func(dir string, orders OrderGenerator) (Feed, error)) ([]Result, error) {
	dir, err := c.prepare([]string{ReadRaw, ReadDecoded})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	collected := results{subject: subject}
	for n := range c.Rounds {
		feed, err := open(fmt.Sprint(dir, "/", n), newDocumentGenerator(orderBytes).appendTo)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(measureFeedReads(c, feed, &collected), feed.Close()); err != nil {
			return nil, err
		}
	}
	return collected.list, nil
}

func measureFeedReads(c *Config, feed Feed, collected *results) error {
	count := c.bulkCount() / 5
	if err := feed.Load(count); err != nil {
		return fmt.Errorf("load orders: %w", err)
	}
	// This first read warms the caches, and lets the server finish the background work of the load.
	if _, err := readTenths(feed, count, false); err != nil {
		return err
	}
	for _, name := range []string{ReadRaw, ReadDecoded} {
		if !c.wants(name) {
			continue
		}
		marks, err := readTenths(feed, count, name == ReadDecoded)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		collected.add(name, "1/s", float64(count)/marks[10].Sub(marks[0]).Seconds())
	}
	return nil
}

// readTenths reads count orders; count must be a multiple of ten. It returns the start time,
// followed by the time at which each tenth of the orders had arrived. It returns an error unless
// every order arrives exactly once and in sequence.
func readTenths(feed Feed, count uint64, decode bool) (marks [11]time.Time, err error) {
	var received uint64
	var sequenceErr error
	marks[0] = time.Now()
	err = feed.Read(count, decode, func(no string) {
		if received++; (parseOrderNumber(no) != received || received > count) && sequenceErr == nil {
			sequenceErr = fmt.Errorf("order %q arrived at position %d of %d", no, received, count)
		}
		if received <= count && received%(count/10) == 0 {
			marks[received/(count/10)] = time.Now()
		}
	})
	if err == nil && received < count {
		err = fmt.Errorf("received only %d of %d orders", received, count)
	}
	return marks, errors.Join(err, sequenceErr)
}

// parseOrderNumber parses the field No of an order. It returns 0 if the field is not a number.
func parseOrderNumber(no string) uint64 {
	n, _ := strconv.ParseUint(no, 16, 64)
	return n
}
