package queuesink_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

func TestRun_DeduplicatesWithinWindow(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.losesAcks = true
		w.send(`a={"By":1}`, `A={"By":10}`, `a={"By":1}`, `{"By":100}`)
		w.start()
		w.want("count", `{"N":111}`)
		w.set(func() { w.losesAcks = false })
		w.start()
		w.want("count", `{"N":211}`) // only the message without an ID is applied again
		if got := w.status().Duplicates; got != 4 {
			w.t.Errorf("%d duplicates, want 4", got)
		}

		w.sleep(queuesink.WindowDefault - time.Minute)
		w.send(`a={"By":1}`, `b={"By":1000}`)
		w.want("count", `{"N":1211}`)
		w.sleep(3 * time.Minute)
		if got := w.count(queuesink.Collection); got != 1 {
			w.t.Errorf("%d IDs are remembered, want only b", got)
		}
		w.send(`a={"By":1}`, `b={"By":1000}`)
		w.want("count", `{"N":1212}`)
	})
}

func TestRun_ResumesFromStoredOffsets(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.log, w.losesAcks = "first", true
		w.send(`{"By":1}`, `{"By":10}`)
		w.start()
		w.start()
		w.want("count", `{"N":11}`)

		w.set(func() { w.next = 0 }) // as if a previous owner's batch had been replicated late
		w.send(`{"By":100}`)
		w.want("count", `{"N":111}`)
		w.sleep(2 * queuesink.WindowDefault) // offsets do not expire
		w.start()
		w.want("count", `{"N":111}`)

		w.stop()
		w.position = queuesink.RestartAt(consume.Beginning, time.Now())
		w.start()
		w.start()
		w.want("count", `{"N":222}`)

		w.stop()
		w.log = "created again"
		w.start()
		w.want("count", `{"N":333}`)
	})
}

func TestRun_RestartsASinkThatHasNeverRun(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.log, w.position = "log", queuesink.RestartAt(consume.Latest, time.Now())
		w.send(`{"By":1}`)
		w.start()
		w.send(`{"By":10}`)
		w.want("count", `{"N":10}`)
	})
}

func TestRun_AcknowledgesOnlyAfterReplication(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.replicated = 0
		w.start()
		w.send(`{"By":1}`)
		w.sleep(time.Hour)
		w.want("count", `{"N":1}`)
		w.wantAcked(0)
		w.set(func() { w.replicated = 1 })
		w.wantAcked(1)
		w.send(`{"By":1}`)
		w.wantAcked(1)
		w.set(func() { w.replicated = -1 }) // the other replica is no longer live
		w.wantAcked(2)

		w.set(func() { w.replicated = 0 })
		w.send(`{"By":1}`)
		go w.stop()
		synctest.Wait()
		w.set(func() { w.replicated = 3 })
		w.wantAcked(3)
	})
}

func TestRun_WaitsForPreviousOwnersWrites(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.position = `{"Written":"B:5-1123456789012345678901"}`
		w.send(`{"By":1}`)
		w.start()
		w.want("count", "")
		w.sleep(time.Minute)
		w.want("count", `{"N":1}`)
	})
}

func TestRun_IgnoresReceiptsReplicatedAfterFirstWrite(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.connecting = true
		w.send(`a={"By":1}`, `b={"By":10}`)
		w.start()
		w.db.MustDo(replicatedReceipt{"a", 1})
		w.set(func() { w.connecting = false })
		w.want("count", `{"N":10}`)

		// the write of "count" that came with this receipt lost a conflict with the write above
		w.db.MustDo(replicatedReceipt{"c", 2})
		w.send(`c={"By":100}`, `a={"By":1}`, `b={"By":10}`, `c={"By":100}`)
		w.want("count", `{"N":110}`)
	})
}

func TestRun_WritesNothingOnceDeposed(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.onConfirm = func() error { return errors.New("deposed") }
		w.send(`{"By":1}`)
		w.start()
		w.want("count", "")
		w.wantAcked(0)
	})
}

func TestRun_SeesConcurrentWrites(t *testing.T) {
	run(t, counting+`; put('orders/', this); incrementCounter('count', 'all'); put('seen', { N: counter('count', 'all') })`, func(w *fixture) {
		w.onConfirm = func() error {
			w.db.MustPut("count", `{"N":1000}`)
			return nil
		}
		w.send(`{"By":1}`, `{"By":1}`, `{"By":1}`)
		w.start()
		w.want("count", `{"N":1003}`)
		w.want("seen", `{"N":3}`)
		if got := w.count("orders/"); got != 3 {
			w.t.Errorf("%d orders, want 3", got)
		}
	})
}

func TestRun_StoresAndRetriesDeadLetters(t *testing.T) {
	run(t, counting+";\nif (this.Throw) throw new Error('no');\nif (this.Other) put('user', { '@metadata': { '@collection': 'Other' } })", func(w *fixture) {
		w.db.MustPut("user", `{"@metadata":{"@collection":"Users"}}`)
		const thrown, refused, broken = `{"By":10,"Throw":true}`, `{"By":100,"Other":true}`, "{\"By\":\xff"
		w.send(`{"By":1}`, "t="+thrown, refused, broken, `5`, `{"By":1}`)
		w.start()
		w.want("count", `{"N":2}`)
		w.wantAcked(6)
		letters := w.letters()
		for input, want := range map[string]string{thrown: "Script 2", refused: "Write 0", "{\"By\":\uFFFD": "Parse 0", "5": "Parse 0"} {
			if e := letters[input]; fmt.Sprint(e.Step, " ", e.Line) != want || !e.Dead {
				w.t.Errorf("%s: got %+v, want %s", input, e, want)
			}
		}
		var kept consume.Message
		if err := json.Unmarshal([]byte(letters["{\"By\":\uFFFD"].Origin), &kept); err != nil || string(kept.Body) != broken {
			w.t.Errorf("stored body of the dead letter = %q, error %v; want the original bytes", kept.Body, err)
		}

		w.stop()
		w.options.Definition.Scripts[0].Script, w.down = counting, errors.New("absent")
		w.start()
		if n, err := w.list().Retry(w.t.Context(), deadletter.Selection{All: true}, time.Now()); n != 4 || err != nil {
			w.t.Fatal(n, err)
		}
		synctest.Wait()
		w.want("count", `{"N":112}`)
		if letters = w.letters(); len(letters) != 2 || !letters["5"].Dead {
			w.t.Errorf("dead letters after the retry = %+v, want only the two unparsable messages", letters)
		}
		w.set(func() { w.down = nil })
		w.send("t=" + thrown)
		w.sleep(time.Minute)
		w.wantAcked(7)
		w.want("count", `{"N":112}`)
	})
}

func TestRun_PausesWhenMostFail(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.send(repeat(450, "broken %d")...)
		w.start()
		if w.paused != nil {
			w.t.Fatal(w.paused)
		}
		w.send("one more")
		if w.paused == nil || !strings.Contains(w.paused.Error(), "451 of the last 451 messages") {
			w.t.Fatalf("pause reason = %v, want a pause at the limit", w.paused)
		}
		w.wantAcked(451)
	})
}

func TestRun_BacksOffFromUnreachableBroker(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.down = errors.New("no answer for hunter2")
		w.start()
		w.sleep(10 * time.Minute)
		if s := w.status(); w.opens != 15 || s.Reason != `script "s": no answer for ***` || !s.NextTry.After(time.Now()) || w.failure == nil {
			w.t.Errorf("got %d attempts and status %+v; want 15, a redacted reason and a future NextTry", w.opens, s)
		}
		w.set(func() { w.down = nil })
		w.send(`{"By":1}`)
		w.sleep(time.Minute)
		w.want("count", `{"N":1}`)
		if s := w.status(); s.Reason != "" || w.failure != nil {
			w.t.Errorf("status after the broker recovered = %+v, want no failure", s)
		}
	})
}

func TestTry_ShowsWhatAScriptDoes(t *testing.T) {
	run(t, "", func(w *fixture) {
		f := func(s queuesink.Script, m consume.Message, want string) {
			w.t.Helper()
			trial, err := queuesink.Try(w.t.Context(), w.options, &s, &m)
			if got, _ := json.Marshal(trial); err != nil || !strings.Contains(string(got), want) {
				w.t.Errorf("%s: got %s, %v; want %s", s.Script, got, err, want)
			}
		}
		body := func(text string) consume.Message { return consume.Message{Body: []byte(text)} }
		f(queuesink.Script{Script: `this['@metadata']['@collection'] = 'Users'; put(this.Id, this); del('old'); console.log('hi')`},
			body(`{"Id":"u/1","N":1.10}`),
			`[{"Type":"PUT","Id":"u/1","Document":{"Id":"u/1","N":1.10,"@metadata":{"@collection":"Users"}}},{"Type":"DELETE","Id":"old"}],"Output":["hi"],"Error":null`)
		f(queuesink.Script{Script: `for (const o of this) put('o/' + o, {})`}, body(`[1,2]`), `"Id":"o/2"`)
		f(queuesink.Script{Script: `put($message.Id, { K: $message.Key, H: $message.Headers.h })`},
			consume.Message{ID: "i", Key: "k", Headers: map[string]string{"h": "v"}, Body: []byte("{}")}, `"Id":"i","Document":{"K":"k","H":"v"}`)
		f(queuesink.Script{Script: `if ($message.Tombstone) del($message.Key)`, Tombstones: true},
			consume.Message{Key: "k", Tombstone: true}, `"DELETE","Id":"k"`)
		f(queuesink.Script{Script: `put('a/', this)`}, consume.Message{Tombstone: true}, `the record is a tombstone`)
		f(queuesink.Script{Script: "\nnothing()"}, body(`{}`), `"Line":2`)
		f(queuesink.Script{Script: "for (;;);"}, body(`{}`), `over the limit`)
		w.want("u/1", "")
	})
}

func TestDefinition_Check(t *testing.T) {
	run(t, "", func(w *fixture) {
		engine, _ := w.db.Scripts()
		f := func(text, want string) {
			w.t.Helper()
			d, err := queuesink.Parse([]byte(text))
			if err == nil {
				err = d.Check(engine)
			}
			if !strings.Contains(fmt.Sprint(err), want) {
				w.t.Errorf("%s: got %v, want %s", text, err, want)
			}
		}
		const one = `{"Queues":["q"],"Script":"del('a')"}`
		f(`{"Scripts":[`+one+`,{"Queues":["q"],"Script":"1","Disabled":true}]}`, "<nil>")
		f(`{}`, "Scripts: add at least one")
		f(`{"Scripts":[`+one+`,`+one+`]}`, `Scripts[1].Queues: "q" is read twice`)
		f(`{"Scripts":[{"Script":"1"}]}`, "Scripts[0].Queues: name 1 to")
		f(`{"Scripts":[{"Queues":["q"]}]}`, "Scripts[0].Script: it is empty")
		f(`{"Scripts":[{"Queues":["q"],"Script":"put(,"}]}`, "line 1, column")
		f(`{"DeduplicationWindow":"31.00:00:00","Scripts":[`+one+`]}`, "the limit is 30.00:00:00")
		f(`{"DeduplicationWindow":"1h","Scripts":[`+one+`]}`, "hh:mm:ss")
	})
}

func TestCheckpoints_AreRenumberedAndSweptWithTask(t *testing.T) {
	run(t, counting, func(w *fixture) {
		w.log = "log"
		w.send(`a={"By":1}`, `{"By":10}`)
		w.start()
		w.stop()
		// A restore renumbers tasks in the same way.
		if err := deadletter.Renumber(w.t.Context(), w.db.DB, map[uint64]uint64{taskKey: 9}); err != nil {
			w.t.Fatal(err)
		}
		w.options.Key = 9
		w.start()
		w.send(`a={"By":1}`, `{"By":100}`)
		w.want("count", `{"N":111}`)
		w.stop()
		if n, err := deadletter.Sweep(w.t.Context(), w.db.DB, func(task uint64) bool { return task == 9 }); n != 2 || err != nil || w.count(queuesink.Collection) != 0 {
			w.t.Errorf("Sweep() = %d, %v; want 2, and no checkpoints left", n, err)
		}
	})
}

func TestRun_PausesAboveMessageSizeLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("writes some 20 MiB")
	}
	run(t, counting, func(w *fixture) {
		w.start()
		w.send(strings.Repeat("x", queuesink.MessageBytesMax))
		w.wantAcked(1)
		w.send(strings.Repeat("x", queuesink.MessageBytesMax+1))
		if w.wantAcked(1); w.paused == nil || len(w.letters()) != 1 {
			w.t.Errorf("pause reason = %v, want a pause at the limit", w.paused)
		}
	})
}
