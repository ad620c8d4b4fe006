package workload

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	burstsPerPair     = 60 // for each build and workload
	interleavedOrders = 20_000
)

// burstWorkload is a workload of RunInterleaved.
type burstWorkload struct {
	name     string
	clients  int
	requests int // of each client in one burst, which should take about 20 ms
	newStep  func(r *databaseRound, c Conn, client int) func() error
}

// burstWorkloads has the reads first, so that they do not run while writes are being flushed.
var burstWorkloads = []burstWorkload{
	{HTTPGet32, 32, 30, (*databaseRound).newGetStep},
	{HTTPFind32, 32, 8, (*databaseRound).newFindStep},
	{HTTPPut1, 1, 100, (*databaseRound).newPutStep},
	{HTTPPut32, 32, 15, (*databaseRound).newPutStep},
}

// RunInterleaved is like RunRegress, but detects much smaller changes in the cost of a request. It
// runs both servers at once, and sends short bursts of requests to each in turn. It underestimates
// changes to background work, which also slows down the bursts of the other server.
//
// Each pair uses new processes, and a database with one index.
func RunInterleaved(c *Config, candidate, base Server, budget time.Duration) ([]Change, error) {
	var names []string
	for _, w := range burstWorkloads {
		names = append(names, w.name)
	}
	dir, err := c.prepare(names)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	var ratios results
	for pair, began := 0, time.Now(); pair < pairsMin || time.Since(began) < budget; pair++ {
		data := filepath.Join(dir, "pair")
		err := runInterleavedPair(c, [2]Server{candidate, base}, data, pair%2, &ratios)
		if err := errors.Join(err, os.RemoveAll(data)); err != nil {
			return nil, err
		}
	}
	return estimateChanges(ratios), nil
}

// runInterleavedPair starts both servers, beginning with servers[first], and adds one ratio for each
// workload.
func runInterleavedPair(c *Config, servers [2]Server, dir string, first int, ratios *results) error {
	orders := newDocumentGenerator(orderBytes).appendTo
	var rounds [2]*databaseRound
	for _, side := range []int{first, 1 - first} {
		db, err := startHTTPDatabase(servers[side], filepath.Join(dir, fmt.Sprint(side)), orders)
		if err != nil {
			return err
		}
		defer db.Close()
		rounds[side] = &databaseRound{config: c, db: db}
		if _, err := rounds[side].load(1, interleavedOrders); err != nil {
			return err
		}
		if err := db.CreateIndex("Company"); err != nil {
			return err
		}
	}
	for _, w := range burstWorkloads {
		if !c.wants(w.name) {
			continue
		}
		ratio, err := w.compare(rounds)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		ratios.add(w.name, "x", ratio)
	}
	return nil
}

// compare returns the rate of rounds[0] divided by the rate of rounds[1].
func (w burstWorkload) compare(rounds [2]*databaseRound) (float64, error) {
	var steps [2][]func() error
	for side, r := range rounds {
		for client := range w.clients {
			conn, err := r.db.Connect()
			if err != nil {
				return 0, err
			}
			defer conn.Close()
			steps[side] = append(steps[side], w.newStep(r, conn, client))
		}
	}
	return compareBursts(time.Now, func(side int) error {
		var wg sync.WaitGroup
		errs := make([]error, w.clients)
		for client, step := range steps[side] {
			wg.Go(func() {
				for i := 0; i < w.requests && errs[client] == nil; i++ {
					errs[client] = step()
				}
			})
		}
		wg.Wait()
		return firstError(errs)
	})
}

// compareBursts runs the bursts of two sides in the order 0, 1, 1, 0, which cancels a steady drift.
// It returns the geometric mean of the rate of side 0 divided by the rate of side 1.
func compareBursts(now func() time.Time, burst func(side int) error) (float64, error) {
	const warmUpBursts = 4
	var sumOfLogs [2]float64
	for i := range warmUpBursts + burstsPerPair {
		for _, side := range []int{i % 2, 1 - i%2} {
			began := now()
			if err := burst(side); err != nil {
				return 0, err
			}
			if i >= warmUpBursts {
				sumOfLogs[side] += math.Log(now().Sub(began).Seconds())
			}
		}
	}
	return math.Exp((sumOfLogs[1] - sumOfLogs[0]) / burstsPerPair), nil
}
