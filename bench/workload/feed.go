package workload

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
)

// Names of the workloads of one consumer that reads what was stored before.
const (
	ReadRaw     = "read/raw"     // orders per second, each left as it came
	ReadDecoded = "read/decoded" // each decoded into an Order
)

// FeedBatch is the most orders that a consumer asks for at once: the default of the official clients.
const FeedBatch = 4096

// Feed is a server from which a consumer reads all orders, in the order in which they were stored.
type Feed interface {
	// Load stores the orders from 1 to count.
	Load(count uint64) error
	// Read reads from the beginning, and calls each with the field No of count orders. With decode it takes that from an Order.
	Read(count uint64, decode bool, each func(no string)) error
	Close() error
}

// Order is what a consumer decodes.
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

// RunFeed measures read/raw and read/decoded on the server that open starts in a new folder for each round.
func RunFeed(c *Config, subject string, open func(dir string, orders Orders) (Feed, error)) ([]Result, error) {
	dir, err := c.begin([]string{ReadRaw, ReadDecoded})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	all := results{subject: subject}
	for n := range c.Rounds {
		feed, err := open(fmt.Sprint(dir, "/", n), newDocuments(orderBytes).appendTo)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(measureReads(c, feed, &all), feed.Close()); err != nil {
			return nil, err
		}
	}
	return all.list, nil
}

func measureReads(c *Config, feed Feed, all *results) error {
	count := c.bulkCount() / 5
	if err := feed.Load(count); err != nil {
		return fmt.Errorf("load orders: %w", err)
	}
	if _, err := readTenths(feed, count, false); err != nil { // warms the caches, and lets the server finish what the load left to do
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
		all.add(name, "1/s", float64(count)/marks[10].Sub(marks[0]).Seconds())
	}
	return nil
}

// readTenths reads count orders, a multiple of ten, and returns when it began and when each tenth had come. Each order must come once, in its place.
func readTenths(feed Feed, count uint64, decode bool) (marks [11]time.Time, err error) {
	var got uint64
	var wrong error
	marks[0] = time.Now()
	err = feed.Read(count, decode, func(no string) {
		if got++; (numberOf(no) != got || got > count) && wrong == nil {
			wrong = fmt.Errorf("order %q came in place %d of %d", no, got, count)
		}
		if got <= count && got%(count/10) == 0 {
			marks[got/(count/10)] = time.Now()
		}
	})
	if err == nil && got < count {
		err = fmt.Errorf("%d of %d orders came", got, count)
	}
	return marks, errors.Join(err, wrong)
}

// numberOf returns the number that the field No of an order tells; 0 if it tells none.
func numberOf(no string) uint64 {
	n, _ := strconv.ParseUint(no, 16, 64)
	return n
}
