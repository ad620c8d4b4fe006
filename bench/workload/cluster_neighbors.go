package workload

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Names of the workloads that show how much a busy database delays other work. Each is the p99
// latency in milliseconds of one client, while 64 clients and a bulk insert write to the busy database.
// The baselines with a busy database in the default mode show the share of processors and disk.
const (
	CommandBesideStrict    = "command/strict" // a change of the cluster's state, which takes the path of membership changes
	CommandBesideAvailable = "command/available"
	PutBesideStrict        = "neighbor/strict" // a put into another strict database
	PutBesideAvailable     = "neighbor/available"
)

func neighborWorkloads() []string {
	return []string{CommandBesideStrict, CommandBesideAvailable, PutBesideStrict, PutBesideAvailable}
}

// measureNeighbors runs neighborWorkloads with each of the two databases as the busy one.
func (r *clusterRound) measureNeighbors(strict, available *httpCluster) (err error) {
	neighbor, err := available.withStrictDatabase("neighbor")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, neighbor.closeClients()) }()
	c, err := neighbor.connect(0, neighbor.name)
	if err != nil {
		return err
	}
	if err := r.measureBeside(strict, c, CommandBesideStrict, PutBesideStrict); err != nil {
		return err
	}
	return r.measureBeside(available, c, CommandBesideAvailable, PutBesideAvailable)
}

// measureBeside alternates between cluster commands and puts on c, while busy is under load.
func (r *clusterRound) measureBeside(busy *httpCluster, c *httpConn, commandName, putName string) error {
	stop, err := r.startLoad(busy)
	if err != nil {
		return err
	}
	var commands, puts []time.Duration
	for began := time.Now(); err == nil && time.Since(began) < 5*r.config.duration(); {
		start := time.Now()
		err = c.doExpectSuccess("PUT", c.db.base+"/admin/configuration/client", []byte(`{}`))
		commands = append(commands, time.Since(start))
		start = time.Now()
		err = errors.Join(err, c.Put(r.lastNumber.Add(1)))
		puts = append(puts, time.Since(start))
	}
	record := func(name string, times []time.Duration) {
		slices.Sort(times)
		r.results.add(name, "ms", times[len(times)*99/100].Seconds()*1000)
	}
	record(commandName, commands)
	record(putName, puts)
	return errors.Join(err, stop(), busy.Settle())
}

// startLoad writes to a database with 64 clients and a series of bulk inserts, until stop is called.
func (r *clusterRound) startLoad(db *httpCluster) (stop func() error, err error) {
	const clients, bulkOrders = 64, 20_000
	conns := make([]*httpConn, 1+clients)
	for i := range conns {
		if conns[i], err = db.connect(0, db.name); err != nil {
			return nil, err
		}
	}
	var isStopped atomic.Bool
	var wg sync.WaitGroup
	errs := make([]error, len(conns))
	for i, c := range conns {
		wg.Go(func() {
			for errs[i] == nil && !isStopped.Load() {
				if i == 0 {
					errs[i] = c.Load(r.lastNumber.Add(bulkOrders)-bulkOrders+1, bulkOrders)
				} else {
					errs[i] = c.Put(r.lastNumber.Add(1))
				}
			}
		})
	}
	return func() error {
		isStopped.Store(true)
		wg.Wait()
		return errors.Join(errs...)
	}, nil
}
