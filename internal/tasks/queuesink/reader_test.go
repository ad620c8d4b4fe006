package queuesink_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

func TestRun_KeepsItsBatchWhileWritesFail(t *testing.T) {
	source := countingScript + `; if (this.Other) put('user', { '@metadata': { '@collection': 'Other' } })`
	withFixture(t, source, func(f *fixture) {
		f.db.MustPut("user", `{"@metadata":{"@collection":"Users"}}`)
		confirms := 0
		// The second message's write is rejected, which rolls back the first transaction. The
		// second transaction commits the messages up to that one. Confirm then fails before the
		// third.
		f.onConfirm = func() error {
			if confirms++; confirms > 2 {
				return errors.New("no leader")
			}
			return nil
		}
		f.send(`{"By":1}`, `{"By":10,"Other":true}`, `{"By":100}`)
		f.start()
		f.sleep(time.Hour)
		f.wantDocument("count", `{"N":1}`)
		if reason := f.status().Reason; f.opens != 1 || reason != `script "s": no leader` {
			f.t.Fatalf("got %d connections and the reason %q, want 1 connection and the Confirm error", f.opens, reason)
		}
		f.update(func() { f.onConfirm = nil })
		f.sleep(time.Minute)
		f.wantDocument("count", `{"N":101}`)
		f.wantAcked(3)
		if reason := f.status().Reason; reason != "" {
			f.t.Errorf("Status.Reason after recovery = %q, want none", reason)
		}
	})
}

// The sink reads from the end of the topic, and has stored no offset yet. If it reconnected after
// the failed write, it would start at the new end and skip the message.
func TestRun_KeepsItsStartOffsetWhileWritesFail(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.logID, f.position = "log", queuesink.RestartAt(consume.Latest, time.Now())
		f.onConfirm = func() error { return errors.New("no leader") }
		f.start()
		f.send(`{"By":1}`)
		f.sleep(time.Minute)
		f.update(func() { f.onConfirm = nil })
		f.sleep(time.Minute)
		f.wantDocument("count", `{"N":1}`)
	})
}

func TestRun_TakesNoMessagesThatItCannotStore(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.onConfirm = func() error { return errors.New("no leader") }
		f.send(`{"By":1}`)
		f.start()
		if f.sleep(time.Hour); f.opens != 0 {
			f.t.Errorf("got %d connections, want none", f.opens)
		}
	})
}

// Every acknowledgment fails, so each connection delivers the same message again. The sink pauses
// after deliveriesMax (8) connections, before a broker would drop the message, and each resume
// allows one more. In the end it applies the message only once, and a new message clears the count
// of deliveries.
func TestRun_PausesBeforeTheDeliveryLimit(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.ackFailure = errors.New("connection reset")
		f.send(`a={"By":1}`)
		f.start()
		f.sleep(time.Hour)
		if f.opens != 8 || !strings.Contains(fmt.Sprint(f.pauseReason), "8 connections in a row") {
			f.t.Fatalf("got %d connections and pause reason %v, want a pause after 8 connections", f.opens, f.pauseReason)
		}
		f.start()
		if f.sleep(time.Hour); f.opens != 9 {
			f.t.Fatalf("got %d connections after one resume, want 9", f.opens)
		}
		f.update(func() { f.ackFailure = nil })
		f.start()
		if f.wantAcked(1); f.batchMax != 1 {
			f.t.Errorf("batch size after resuming = %d, want 1", f.batchMax)
		}
		f.sleep(time.Second)
		f.send(`{"By":10}`)
		f.wantDocument("count", `{"N":11}`)
		if got := f.status().Deliveries; len(got) != 0 {
			f.t.Errorf("Status.Deliveries after a new message = %v, want none", got)
		}
	})
}

// The broker does not answer acknowledgments, so sending one is no proof of progress. The first
// connection is not counted, because it receives no redelivered message.
func TestRun_PausesIfAcknowledgmentsAreLost(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.losesAcks = true
		f.send(`a={"By":1}`)
		for range 20 {
			if f.start(); f.pauseReason != nil {
				break
			}
		}
		if f.opens != 9 || f.pauseReason == nil {
			f.t.Errorf("got %d connections and pause reason %v, want a pause after 9 connections", f.opens, f.pauseReason)
		}
	})
}

// Each pass crashes before it could store a full batch. The sink must still make progress, and must not
// use up the deliveries of the messages that it does not reach. Once it has stored the redelivered
// messages, it takes full batches again.
func TestRun_ThrottlesAfterRepeatedInterruptions(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.onConfirm = func() error { // Each held message takes 100 ms.
			var held int
			f.withLock(func() { held = f.next - f.acked })
			<-time.After(time.Duration(held) * 100 * time.Millisecond)
			return nil
		}
		f.send(slices.Repeat([]string{`{"By":1}`}, 100)...)
		for range 20 {
			f.stop()
			f.position = f.saved
			f.start()
			f.sleep(350 * time.Millisecond)
		}
		f.sleep(time.Minute)
		f.wantDocument("count", `{"N":100}`)
		f.update(func() { f.onConfirm = nil })
		if most := slices.Max(f.deliveries); most > 4 || f.pauseReason != nil {
			f.t.Fatalf("got %d deliveries of a message and pause reason %v, want at most 4 and no pause", most, f.pauseReason)
		}
		f.send(`{"By":1}`)
		if f.wantAcked(101); f.batchMax != consume.BatchMax {
			f.t.Errorf("batch size after recovery = %d, want %d", f.batchMax, consume.BatchMax)
		}
	})
}

// A throttled connection holds one message of each of its three queues. It stores and acknowledges
// the first one before it runs the script for the others.
func TestRun_StoresThrottledMessagesOneByOne(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.queueCount, f.position = 3, `{"Deliveries":{"s":2}}`
		f.onConfirm = func() error {
			if f.countDocuments("count") > 0 {
				return errors.New("no leader")
			}
			return nil
		}
		f.send(`{"By":1}`, `{"By":10}`, `{"By":100}`)
		f.start()
		f.wantDocument("count", `{"N":1}`)
		f.wantAcked(1)
	})
}

// Because another queue fails, each throttled connection ends after one message. The sink must keep
// retrying with that queue's error.
func TestRun_DoesNotPauseForAFailingQueueWhileThrottled(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.queueErr, f.position = errors.New("queue failed"), `{"Deliveries":{"s":2}}`
		f.send(slices.Repeat([]string{`{"By":1}`}, 20)...)
		f.start()
		f.sleep(time.Hour)
		f.wantDocument("count", `{"N":20}`)
		if reason := f.status().Reason; f.pauseReason != nil || reason != `script "s": queue failed` {
			f.t.Errorf("got the reason %q and pause reason %v, want the queue's error and no pause", reason, f.pauseReason)
		}
	})
}

// With several queues, a new message may arrive before the last redelivered one.
func TestRun_StaysThrottledDuringTheQuietPeriod(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.ackFailure = errors.New("connection reset")
		f.send(`a={"By":1}`)
		f.start()
		f.sleep(10 * time.Second)
		f.update(func() { f.ackFailure = nil })
		f.start()
		f.send(`{"By":10}`)
		if f.wantAcked(2); f.batchMax != 1 {
			f.t.Errorf("batch size = %d, want 1", f.batchMax)
		}
	})
}

// The rejected write of the second message splits the batch, and the pass ends before the third
// message is stored.
func TestRun_AcknowledgesTheStoredPartOfABatchWhenItEnds(t *testing.T) {
	source := countingScript + `; if (this.Other) put('user', { '@metadata': { '@collection': 'Other' } })`
	for name, test := range map[string]struct {
		replicatedEtag int64
		wantAcked      int
	}{"replicated": {1 << 60, 2}, "not replicated": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, source, func(f *fixture) {
				f.useRedeliveringBroker()
				f.db.MustPut("user", `{"@metadata":{"@collection":"Users"}}`)
				f.replicatedEtag = test.replicatedEtag
				f.onConfirm = func() error {
					if f.countDocuments("count") > 0 {
						return errors.New("no leader")
					}
					return nil
				}
				f.send(`{"By":1}`, `{"By":10,"Other":true}`, `{"By":100}`)
				f.start()
				f.stop()
				f.wantDocument("count", `{"N":1}`)
				f.wantAcked(test.wantAcked)
			})
		})
	}
}

// Each iteration simulates a crash by going back to the last saved position. The first eight passes
// connect, and the ninth pauses the task because deliveriesMax is 8.
func TestRun_CountsDeliveriesAcrossCrashes(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.replicatedEtag = 0 // No batch is ever acknowledged.
		f.send(`a={"By":1}`)
		for range 9 {
			f.stop()
			f.position = f.saved
			f.start()
		}
		if f.opens != 8 || f.pauseReason == nil {
			f.t.Errorf("got %d connections and pause reason %v, want a pause after 8 connections", f.opens, f.pauseReason)
		}
	})
}

func TestRun_DoesNotPauseForUnreachableBroker(t *testing.T) {
	withFixture(t, countingScript, func(f *fixture) {
		f.useRedeliveringBroker()
		f.brokerErr = errors.New("connection refused")
		f.send(`{"By":1}`)
		f.start()
		if f.sleep(time.Hour); f.pauseReason != nil {
			f.t.Error(f.pauseReason)
		}
	})
}
