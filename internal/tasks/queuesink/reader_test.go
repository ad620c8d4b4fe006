package queuesink_test

import (
	"errors"
	"fmt"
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
// after deliveriesMax (8) connections, before a broker would drop the message. After it is resumed,
// it applies the message only once, and a new message clears the count of deliveries.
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
		f.update(func() { f.ackFailure = nil })
		f.start()
		f.wantAcked(1)
		f.send(`{"By":10}`)
		f.wantDocument("count", `{"N":11}`)
		if got := f.status().Deliveries; len(got) != 0 {
			f.t.Errorf("Status.Deliveries after a new message = %v, want none", got)
		}
	})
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
