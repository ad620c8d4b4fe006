package workload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

// Names of the subscription workloads. See also ReadRaw, ReadDecoded and subscriptions_many.go.
const (
	// CommitMedian is the median time in milliseconds from the response to a put until the worker's
	// handler gets the order. An order that reaches the handler before the response counts as 0.
	CommitMedian = "commit/p50"
	CommitP99    = "commit/p99"
	WriteMedian  = "write/p50" // the same, measured from before the put is sent
	WriteP99     = "write/p99"

	Workers1 = "workers/1" // orders per second of one worker whose handler takes 5 ms per order
	Workers4 = "workers/4" // the same with four concurrent workers

	// orders per second of one worker that catches up with a million orders; backlog/01 to
	// backlog/10 are the rates of its tenths
	Backlog       = "backlog"
	BacklogSteady = "backlog/steady" // rate of the slowest tenth, divided by the median rate
)

const (
	handlerDelay = 5 * time.Millisecond
	// latencyPutRate is the number of puts per second in measureLatency. It is far below one
	// client's capacity, so that the worker is idle when most puts arrive.
	latencyPutRate = 200
)

// subscriptionGroup is a group of workloads that run on their own server.
type subscriptionGroup struct {
	names []string
	run   func(*subscriptionFixture) error
}

var subscriptionGroups = []subscriptionGroup{
	{[]string{CommitMedian, CommitP99, WriteMedian, WriteP99}, (*subscriptionFixture).measureLatency},
	{[]string{ReadRaw, ReadDecoded}, func(s *subscriptionFixture) error { return measureFeedReads(s.config, s, s.results) }},
	{[]string{Workers1, Workers4}, (*subscriptionFixture).measureConcurrentWorkers},
	{[]string{PutBaseline, MemoryBaseline, MemoryBaselineBusy}, (*subscriptionFixture).measureBaseline},
	{[]string{PutMany, MemoryMany}, (*subscriptionFixture).measureManyWithoutWorkers},
	{[]string{PutManyWorkers, MemoryManyWorkers, MemoryManyBusy, LagMany}, (*subscriptionFixture).measureManyWithWorkers},
	{[]string{PutManyRanges}, (*subscriptionFixture).measureManyWithRanges},
	{[]string{FanOut}, (*subscriptionFixture).measureFanOut},
	{[]string{Backlog, BacklogSteady}, (*subscriptionFixture).measureBacklog},
}

func subscriptionWorkloads() (names []string) {
	for _, group := range subscriptionGroups {
		names = append(names, group.names...)
	}
	return names
}

// RunSubscriptions measures subscriptions on a single node of s.Bin, using workers of the Go
// client.
func RunSubscriptions(c *Config, subject string, s Server) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	dir, err := c.prepare(subscriptionWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	collected := results{subject: subject}
	for range c.Rounds {
		for _, group := range subscriptionGroups {
			if !c.wants(group.names...) {
				continue
			}
			fixture, err := startSubscriptionFixture(c, s, dir+"/data", &collected)
			if err == nil {
				err = errors.Join(group.run(fixture), fixture.Close())
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w", group.names[0], err)
			}
		}
	}
	return collected.list, nil
}

// measureLatency measures the delivery latency while one client puts orders at a fixed rate and one
// worker waits for them. For each order, it records when the put was sent, when it was
// acknowledged, and when the worker handled the order. These slices are indexed by order number,
// which starts at 1. The orders of the warm-up do not count.
func (s *subscriptionFixture) measureLatency() error {
	warmUpCount := uint64(s.config.warmUp().Seconds() * latencyPutRate)
	count := warmUpCount + uint64(max(1, 2*s.config.duration().Seconds()*latencyPutRate))
	sent, acked, handled := make([]time.Time, count+1), make([]time.Time, count+1), make([]time.Time, count+1)
	name, err := s.subscribe("")
	if err != nil {
		return err
	}
	var received atomic.Uint64
	workers, err := s.startWorkers([]string{name}, func(orders []rawOrder) {
		now := time.Now()
		for _, o := range orders {
			handled[min(parseOrderNumber(rawOrderNo(o)), count)] = now
		}
		received.Add(uint64(len(orders)))
	})
	if err != nil {
		return err
	}
	err = s.withConn(func(c Conn) (err error) {
		tick := time.NewTicker(time.Second / latencyPutRate)
		defer tick.Stop()
		for i := uint64(1); i <= count && err == nil; i++ {
			<-tick.C
			sent[i] = time.Now()
			err = c.Put(i)
			acked[i] = time.Now()
		}
		return err
	})
	if err := workers.finish(err, &received, count); err != nil {
		return err
	}
	s.addDelays(CommitMedian, CommitP99, acked[warmUpCount+1:], handled[warmUpCount+1:])
	s.addDelays(WriteMedian, WriteP99, sent[warmUpCount+1:], handled[warmUpCount+1:])
	return nil
}

// addDelays records the median and the 99th percentile of the delays until[i] - from[i]. A negative
// delay counts as 0.
func (s *subscriptionFixture) addDelays(medianName, p99Name string, from, until []time.Time) {
	delays := latencies{byGoroutine: make([][]time.Duration, 1)}
	for i := range from {
		delays.add(0, max(0, until[i].Sub(from[i])))
	}
	s.results.add(medianName, "ms", milliseconds(delays.percentile(50)))
	s.results.add(p99Name, "ms", milliseconds(delays.percentile(99)))
}

// measureConcurrentWorkers delivers the same orders first to one slow worker, and then to four.
func (s *subscriptionFixture) measureConcurrentWorkers() error {
	count := max(10, uint64(s.config.duration()/handlerDelay)*3/2)
	if err := s.Load(count); err != nil {
		return err
	}
	for _, w := range []struct {
		name    string
		workers int
	}{{Workers1, 1}, {Workers4, 4}} {
		name, err := s.subscribe("")
		if err != nil {
			return err
		}
		rate, err := s.measureDeliveryRate(slices.Repeat([]string{name}, w.workers), count, func(orders []rawOrder) {
			for range orders {
				<-time.After(handlerDelay)
			}
		})
		if err != nil {
			return err
		}
		s.results.add(w.name, "1/s", rate)
	}
	return nil
}

// measureDeliveryRate starts one worker for each name, waits until they have handled count orders
// in total, and returns the rate in orders per second.
func (s *subscriptionFixture) measureDeliveryRate(names []string, count uint64, handle func([]rawOrder)) (float64, error) {
	var received atomic.Uint64
	var took atomic.Int64
	began := time.Now()
	workers, err := s.startWorkers(names, func(orders []rawOrder) {
		if handle(orders); received.Add(uint64(len(orders))) == count {
			took.Store(int64(time.Since(began)))
		}
	})
	if err == nil {
		err = workers.finish(nil, &received, count)
	}
	return float64(count) / time.Duration(took.Load()).Seconds(), err
}

// measureBacklog measures whether delivery slows down in the course of a large backlog.
func (s *subscriptionFixture) measureBacklog() error {
	count := s.config.bulkCount()
	if err := s.Load(count); err != nil {
		return err
	}
	marks, err := readTenths(s, count, false)
	if err != nil {
		return err
	}
	s.results.add(Backlog, "1/s", float64(count)/marks[10].Sub(marks[0]).Seconds())
	rates := make([]float64, 10)
	for i := range rates {
		rates[i] = float64(count/10) / marks[i+1].Sub(marks[i]).Seconds()
		s.results.add(fmt.Sprintf("%s/%02d", Backlog, i+1), "1/s", rates[i])
	}
	s.results.add(BacklogSteady, "times", slices.Min(rates)/Median(rates))
	return nil
}

// newTimeoutContext returns a context that expires after requestTimeout.
func newTimeoutContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), requestTimeout)
}
