package workload

import (
	"fmt"
	"sync/atomic"
	"time"
)

// Names of the workloads with many subscriptions on one collection. Each configuration, including
// the baseline, runs on its own server.
const (
	PutBaseline = "put/0"   // new orders per second by 32 clients, without subscriptions
	PutMany     = "put/200" // the same with 200 subscriptions that have no workers
	// PutManyWorkers is the same with one worker per subscription. Each order is checked against
	// all 200 filters, and matches two of them.
	PutManyWorkers = "put/200-workers"
	// milliseconds from the last of these puts until the workers have received all their orders
	LagMany = "behind/200"
	// PutManyRanges is like PutManyWorkers, but each filter is a range of numbers.
	PutManyRanges = "put/200-ranges"

	MemoryBaseline = "memory/0" // server memory in megabytes before the puts of put/0
	// MemoryMany and MemoryManyWorkers are the same before the puts of put/200 and put/200-workers.
	MemoryMany         = "memory/200"
	MemoryManyWorkers  = "memory/200-workers"
	MemoryBaselineBusy = "memory/0-busy" // server memory in megabytes at the end of put/0
	// MemoryManyBusy is the same at the end of put/200-workers.
	MemoryManyBusy = "memory/200-busy"

	FanOut = "fan-out/200" // total orders per second of 200 workers that each receive every order
)

const (
	manySubscriptions = 200
	putClientCount    = 32
	employeeCount     = 100 // number of distinct employees that newTemplate generates
	freightMax        = 500 // newTemplate generates freights below this
	freightRangeCount = 100
)

func (s *subscriptionFixture) measureBaseline() error {
	s.addMemory(MemoryBaseline)
	_, err := s.measurePuts(PutBaseline)
	s.addMemory(MemoryBaselineBusy)
	return err
}

func (s *subscriptionFixture) measureManyWithoutWorkers() error {
	if _, err := s.subscribeMany(employeeFilter); err != nil {
		return err
	}
	s.addMemory(MemoryMany)
	_, err := s.measurePuts(PutMany)
	return err
}

func (s *subscriptionFixture) measureManyWithWorkers() error {
	names, err := s.subscribeMany(employeeFilter)
	if err != nil {
		return err
	}
	var received atomic.Uint64
	workers, err := s.startWorkers(names, func(orders []rawOrder) { received.Add(uint64(len(orders))) })
	if err != nil {
		return err
	}
	s.addMemory(MemoryManyWorkers)
	count, err := s.measurePuts(PutManyWorkers)
	ended := time.Now()
	s.addMemory(MemoryManyBusy)
	want := count * manySubscriptions / employeeCount
	if err == nil {
		err = workers.await(&received, want)
	}
	s.results.add(LagMany, "ms", milliseconds(time.Since(ended)))
	return workers.finish(err, &received, want)
}

func (s *subscriptionFixture) measureManyWithRanges() error {
	names, err := s.subscribeMany(freightFilter)
	if err != nil {
		return err
	}
	var received atomic.Uint64
	workers, err := s.startWorkers(names, func(orders []rawOrder) { received.Add(uint64(len(orders))) })
	if err != nil {
		return err
	}
	count, err := s.measurePuts(PutManyRanges)
	return workers.finish(err, &received, count*manySubscriptions/freightRangeCount)
}

func (s *subscriptionFixture) measureFanOut() error {
	count := s.config.bulkCount() / 500
	if err := s.Load(count); err != nil {
		return err
	}
	names, err := s.subscribeMany(func(int) string { return "" })
	if err != nil {
		return err
	}
	rate, err := s.measureDeliveryRate(names, count*manySubscriptions, func([]rawOrder) {})
	s.results.add(FanOut, "1/s", rate)
	return err
}

// employeeFilter returns the where clause of subscription i. Each employee is selected by
// manySubscriptions/employeeCount subscriptions, so each order is delivered that many times.
func employeeFilter(i int) string {
	return fmt.Sprintf(" where Employee = 'employees/%d-A'", i%employeeCount)
}

// freightFilter is like employeeFilter, with ranges that divide the freights evenly.
func freightFilter(i int) string {
	const width = freightMax / freightRangeCount
	low := i % freightRangeCount * width
	return fmt.Sprintf(" where Freight >= %d and Freight < %d", low, low+width)
}

func (s *subscriptionFixture) subscribeMany(where func(i int) string) (names []string, err error) {
	names = make([]string, manySubscriptions)
	for i := range names {
		if names[i], err = s.subscribe(where(i)); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// measurePuts records the rate of puts under name, and returns the number of orders stored.
func (s *subscriptionFixture) measurePuts(name string) (uint64, error) {
	conns := make([]Conn, putClientCount)
	for i := range conns {
		var err error
		if conns[i], err = s.db.Connect(); err != nil {
			return 0, err
		}
		defer conns[i].Close()
	}
	var last atomic.Uint64
	rate, err := measure(s.config, len(conns), func(g int) (func() error, int) {
		return func() error { return conns[g].Put(last.Add(1)) }, 1
	}, nil)
	s.results.add(name, "1/s", rate)
	return last.Load(), err
}

func (s *subscriptionFixture) addMemory(name string) {
	if bytes, ok := s.db.Memory(); ok {
		s.results.add(name, "MB", float64(bytes)/1e6)
	}
}
