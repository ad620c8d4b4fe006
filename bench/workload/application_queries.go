package workload

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Names of the query workloads. The name of a dataset.Shape follows each prefix. A stream has one
// client, and its result is in milliseconds.
const (
	QueryBuild = "build" // milliseconds to build the indexes for the queries
	IdlePrefix = "idle/" // queries per second by 8 clients, without writes
	// BusyPrefix is the same beside 500 writes per second. A second result, whose name ends in
	// "/writes", is the rate of writes that the server achieved.
	BusyPrefix = "busy/"
	// PutThenQuery is the rate at which 8 clients store an order, and then query the newest orders
	// of its company without staleness.
	PutThenQuery = "put-then-query"
)

const (
	queryClients      = 8
	backgroundWriters = 16
	backgroundRate    = 500 // writes per second
	checksPerShape    = 2   // each check visits all orders
)

func queryWorkloads() []string {
	names := []string{QueryBuild, PutThenQuery, BusyPrefix + PutThenQuery}
	for _, shape := range dataset.Shapes() {
		names = append(names, IdlePrefix+shape.Name, BusyPrefix+shape.Name)
	}
	return names
}

// measureQueries runs all idle workloads first, so that they see the same orders on each subject.
func (r *applicationRound) measureQueries() error {
	if err := r.load(0, dataset.Company.Cardinality(), dataset.CompanyDocument); err != nil {
		return err
	}
	if err := r.load(0, r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	shapes := r.selectedShapes()
	if err := r.measureBuild(QueryBuild, func(c ApplicationConn) error { return c.IndexShapes(shapes) }); err != nil {
		return err
	}
	syncDisks()
	for _, w := range []struct {
		prefix  string
		measure func(string, *dataset.Shape) error
	}{{IdlePrefix, r.measureShape}, {BusyPrefix, r.measureShapeBesideWrites}} {
		for _, shape := range shapes {
			name := w.prefix + shape.Name
			if !r.wants(name) {
				continue
			}
			if err := r.profile(name, func() error { return w.measure(name, &shape) }); err != nil {
				return err
			}
			if err := r.checkAnswers(name, &shape); err != nil {
				return err
			}
		}
	}
	if err := r.measurePutThenQuery(PutThenQuery); err != nil {
		return err
	}
	return r.measurePutThenQuery(BusyPrefix + PutThenQuery)
}

// selectedShapes returns the shapes that the selected workloads need.
func (r *applicationRound) selectedShapes() []dataset.Shape {
	var shapes []dataset.Shape
	for _, shape := range dataset.Shapes() {
		followsPut := shape.Name == dataset.NewestOfCompany().Name && r.wants(PutThenQuery, BusyPrefix+PutThenQuery)
		if followsPut || r.wants(QueryBuild, IdlePrefix+shape.Name, BusyPrefix+shape.Name) {
			shape.Skip = min(shape.Skip, r.orders/10) // a small database must still fill the page
			shapes = append(shapes, shape)
		}
	}
	return shapes
}

// checkAnswers compares the answers to random queries with the model. No write may be in progress.
func (r *applicationRound) checkAnswers(name string, shape *dataset.Shape) error {
	rng := rand.New(rand.NewPCG(seed, 0))
	return r.withConn(0, func(c ApplicationConn) error {
		for range checksPerShape {
			q := shape.NewQuery(rng)
			q.NonStale = true
			answer, err := c.Answer(q)
			if err == nil {
				err = r.model.Check(q, answer)
			}
			if err != nil {
				return fmt.Errorf("%s: check the answer for %v: %w", name, q.Args, err)
			}
		}
		return nil
	})
}

// measureShape records the rate of a query. If the queries make the server build an index, it adds
// "/first" to the name of that result, and measures again.
func (r *applicationRound) measureShape(name string, shape *dataset.Shape) error {
	if shape.Output == dataset.Stream {
		return r.measureStream(name, shape)
	}
	for isFirst := true; ; isFirst = false {
		before, err := r.awaitTuning()
		if err != nil {
			return err
		}
		stats, err := r.runSteps(name, queryClients, func(c applicationClient) error { return c.Query(shape.NewQuery(c.rng)) })
		after, tuningErr := r.awaitTuning()
		switch {
		case err != nil || tuningErr != nil:
			return errors.Join(err, tuningErr)
		case after <= before:
			r.results.add(name, "1/s", stats.rate)
			return nil
		case isFirst:
			r.results.add(name+"/first", "1/s", stats.rate)
		}
	}
}

// awaitTuning waits until the server has built the indexes that it chose by itself, and returns
// their number.
func (r *applicationRound) awaitTuning() (count int, err error) {
	err = r.withConn(0, func(c ApplicationConn) (err error) {
		if rookery, ok := c.(*httpApplicationConn); ok {
			count, err = rookery.awaitCompounds()
		}
		return err
	})
	return count, err
}

// measureStream records the median time of a stream. It includes the warm-up, because a single
// stream may outlast the measurement.
func (r *applicationRound) measureStream(name string, shape *dataset.Shape) error {
	var times []float64
	_, err := r.runSteps(name, 1, func(c applicationClient) error {
		began := time.Now()
		err := c.Query(shape.NewQuery(c.rng))
		times = append(times, milliseconds(time.Since(began)))
		return err
	})
	if err == nil {
		r.results.add(name, "ms", Median(times))
	}
	return err
}

func (r *applicationRound) measureShapeBesideWrites(name string, shape *dataset.Shape) error {
	return r.measureBesideWrites(name, func() error { return r.measureShape(name, shape) })
}

// measureBesideWrites calls measure while other clients write. As in runOpenLoop, each write is due
// at a fixed time, but the writes end with the queries even if some are overdue.
func (r *applicationRound) measureBesideWrites(name string, measure func() error) error {
	writers, err := r.connect(name+"/writes", backgroundWriters)
	if err != nil {
		return err
	}
	defer closeClients(writers)
	var wg sync.WaitGroup
	var scheduled, completed atomic.Int64
	errs := make([]error, len(writers))
	stop := make(chan struct{})
	began := time.Now()
	for g, c := range writers {
		wg.Go(func() {
			for errs[g] == nil {
				n := scheduled.Add(1)
				select {
				case <-stop:
					return
				case <-time.After(time.Duration(n)*time.Second/backgroundRate - time.Since(began)):
				}
				if n%2 == 0 {
					errs[g] = c.putOrder(r.model.Insert())
				} else {
					// Each order has one writer, so the server and the model agree on its last revision.
					number := c.rng.IntN(r.orders/len(writers))*len(writers) + g
					errs[g] = c.putOrder(r.model.Update(number))
				}
				completed.Add(1)
			}
		})
	}
	err = measure()
	rate := float64(completed.Load()) / time.Since(began).Seconds()
	close(stop)
	wg.Wait()
	if err := errors.Join(err, firstError(errs)); err != nil {
		return err
	}
	r.results.add(name+"/writes", "1/s", rate)
	return nil
}

func (r *applicationRound) measurePutThenQuery(name string) (err error) {
	if !r.wants(name) {
		return nil
	}
	shape := dataset.NewestOfCompany()
	step := func(c applicationClient) error {
		order := r.model.Insert()
		if err := c.putOrder(order); err != nil {
			return err
		}
		return c.Query(dataset.Query{Shape: &shape, Args: [][]int{{order.Values[dataset.Company]}}, NonStale: true})
	}
	if name == PutThenQuery {
		err = r.measureRate(name, queryClients, step)
	} else {
		err = r.measureBesideWrites(name, func() error { return r.measureRate(name, queryClients, step) })
	}
	if err != nil {
		return err
	}
	return r.checkAnswers(name, &shape)
}
