package workload

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Growth is the range of database sizes, in orders, at which requests are measured. The size starts
// at From and grows tenfold from one measurement to the next, up to To.
type Growth struct{ From, To uint64 }

// sizes returns the number of orders at each measurement, in ascending order.
func (g Growth) sizes() (sizes []uint64) {
	for n := g.From; n < g.To; n *= 10 {
		sizes = append(sizes, n)
	}
	return append(sizes, g.To)
}

// growthBatchOrders is the maximum number of orders in one bulk insert of RunGrowth.
const growthBatchOrders = 1_000_000

// growthWorkloads lists the workloads that are measured at each size. The grow method lists their
// steps in the same order.
var growthWorkloads = []string{HTTPPut32, HTTPGet32, HTTPFind32}

// RunGrowth measures puts, reads and queries by 32 clients as a database grows. It also reports how
// much of each rate remains: "get/32 kept" is the rate at the largest size divided by the rate at
// the smallest. Each round uses a new database.
func RunGrowth(c *Config, subject string, growth Growth, open func(dir string, orders OrderGenerator) (Database, error)) ([]Result, error) {
	if growth.From == 0 || growth.To <= growth.From {
		return nil, fmt.Errorf("a database cannot grow from %d to %d orders", growth.From, growth.To)
	}
	dir, err := c.prepare(growthWorkloads)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	collected := results{subject: subject}
	orders := newDocumentGenerator(orderBytes).appendTo
	for n := range c.Rounds {
		data := filepath.Join(dir, fmt.Sprintf("round-%d", n+1))
		r := &databaseRound{config: c, results: &collected}
		err := r.withDatabase(func() (Database, error) { return open(data, orders) }, func(r *databaseRound) error { return r.grow(growth.sizes()) })
		if err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
		if err := os.RemoveAll(data); err != nil {
			return nil, err
		}
	}
	return collected.list, nil
}

// grow measures the workloads at each size. The queries use an index that is created at the first
// size, and updated from then on.
func (r *databaseRound) grow(sizes []uint64) error {
	db, ok := r.db.(IndexedDatabase)
	if !ok {
		return fmt.Errorf("the database must support queries by field")
	}
	initialRates := map[string]float64{}
	for _, size := range sizes {
		if err := r.loadToSize(size); err != nil {
			return fmt.Errorf("load up to %d orders: %w", size, err)
		}
		if err := db.CreateIndex("Company"); err != nil {
			return fmt.Errorf("index: %w", err)
		}
		for i, newStep := range []func(Conn, int) func() error{r.newPutStep, r.newGetStep, r.newFindStep} {
			name := growthWorkloads[i]
			if !r.config.wants(name) {
				continue
			}
			rate, err := r.measureRate(32, 1, newStep)
			if err != nil {
				return fmt.Errorf("%s among %d orders: %w", name, size, err)
			}
			r.results.add(name+" of "+abbreviate(size), "1/s", rate)
			if size == sizes[0] {
				initialRates[name] = rate
			} else if size == sizes[len(sizes)-1] {
				r.results.add(name+" kept", "x", rate/initialRates[name])
			}
		}
		// the index exists, so this only waits for it to catch up with the puts
		if err := db.CreateIndex("Company"); err != nil {
			return fmt.Errorf("index: %w", err)
		}
	}
	return nil
}

// loadToSize stores orders until the database reaches the given size.
func (r *databaseRound) loadToSize(size uint64) error {
	for r.nextOrder.Load() < size {
		began := time.Now()
		rate, err := r.load(1, min(size-r.nextOrder.Load(), growthBatchOrders))
		if err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "%d orders, the last ones at %s a second, in %s\n", r.loadedCount, FormatNumber(rate),
			time.Since(began).Round(time.Second))
	}
	r.loadedCount = r.nextOrder.Load()
	return nil
}

// abbreviate formats 10000000 as "10m", and 5000 as "5k".
func abbreviate(n uint64) string {
	text := fmt.Sprint(n)
	text = strings.TrimSuffix(text, "000000")
	if len(text) < len(fmt.Sprint(n)) {
		return text + "m"
	}
	if k := strings.TrimSuffix(text, "000"); len(k) < len(text) {
		return k + "k"
	}
	return text
}
