package queuesink_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

func TestRun_KeepsItsBatchWhileWritesFail(t *testing.T) {
	source := counting + `; if (this.Other) put('user', { '@metadata': { '@collection': 'Other' } })`
	run(t, source, func(w *fixture) {
		w.db.MustPut("user", `{"@metadata":{"@collection":"Users"}}`)
		confirms := 0
		w.onConfirm = func() error { // The rejected write splits the batch, and its first part commits.
			if confirms++; confirms > 2 {
				return errors.New("no leader")
			}
			return nil
		}
		w.send(`{"By":1}`, `{"By":10,"Other":true}`, `{"By":100}`)
		w.start()
		w.sleep(time.Hour)
		w.want("count", `{"N":1}`)
		if reason := w.status().Reason; w.opens != 1 || reason != `script "s": no leader` {
			w.t.Fatalf("got %d connections and the reason %q, want 1 connection and the Confirm error", w.opens, reason)
		}
		w.set(func() { w.onConfirm = nil })
		w.sleep(time.Minute)
		w.want("count", `{"N":101}`)
		w.wantAcked(3)
		if reason := w.status().Reason; reason != "" {
			w.t.Errorf("Status.Reason after recovery = %q, want none", reason)
		}
	})
}

func TestRun_KeepsItsStartOffsetWhileWritesFail(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.log, w.position = "log", queuesink.RestartAt(consume.Latest, time.Now())
		w.onConfirm = func() error { return errors.New("no leader") }
		w.start()
		w.send(`{"By":1}`)
		w.sleep(time.Minute)
		w.set(func() { w.onConfirm = nil })
		w.sleep(time.Minute)
		w.want("count", `{"N":1}`)
	})
}

func TestRun_TakesNoMessagesThatItCannotStore(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.countDeliveries()
		w.onConfirm = func() error { return errors.New("no leader") }
		w.send(`{"By":1}`)
		w.start()
		if w.sleep(time.Hour); w.opens != 0 {
			w.t.Errorf("got %d connections, want none", w.opens)
		}
	})
}

func TestRun_PausesBeforeTheDeliveryLimit(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.countDeliveries()
		w.ackFailure = errors.New("connection reset")
		w.send(`a={"By":1}`)
		w.start()
		w.sleep(time.Hour)
		if w.opens != 8 || !strings.Contains(fmt.Sprint(w.paused), "8 connections in a row") {
			w.t.Fatalf("got %d connections and pause reason %v, want a pause after 8 connections", w.opens, w.paused)
		}
		w.set(func() { w.ackFailure = nil })
		w.start()
		w.wantAcked(1)
		w.send(`{"By":10}`)
		w.want("count", `{"N":11}`)
		if got := w.status().Deliveries; len(got) != 0 {
			w.t.Errorf("Status.Deliveries after a new message = %v, want none", got)
		}
	})
}

func TestRun_CountsDeliveriesAcrossCrashes(t *testing.T) {
	tiertest.SkipUnderRace(t)
	run(t, counting, func(w *fixture) {
		w.countDeliveries()
		w.replicated = 0 // No batch is ever acknowledged.
		w.send(`a={"By":1}`)
		for range 9 {
			w.stop()
			w.position = w.saved
			w.start()
		}
		if w.opens != 8 || w.paused == nil {
			w.t.Errorf("got %d connections and pause reason %v, want a pause after 8 connections", w.opens, w.paused)
		}
	})
}

func TestRun_DoesNotPauseForUnreachableBroker(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.countDeliveries()
		w.down = errors.New("connection refused")
		w.send(`{"By":1}`)
		w.start()
		if w.sleep(time.Hour); w.paused != nil {
			w.t.Error(w.paused)
		}
	})
}
