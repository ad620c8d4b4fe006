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

// Message IDs are case-sensitive, so "A" is not a duplicate of "a". The first pass drops one
// duplicate. Its acknowledgment is lost, so the second pass receives all four messages again, and
// drops the three that have IDs. Once the window has passed, "a" is applied again, but the later
// message "b" is not.
func TestRun_DeduplicatesWithinWindow(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.losesAcks = true
		fx.send(`a={"By":1}`, `A={"By":10}`, `a={"By":1}`, `{"By":100}`)
		fx.start()
		fx.wantDocument("count", `{"N":111}`)
		fx.update(func() { fx.losesAcks = false })
		fx.start()
		fx.wantDocument("count", `{"N":211}`) // only the message without an ID is applied again
		if got := fx.status().Duplicates; got != 4 {
			fx.t.Errorf("%d duplicates, want 4", got)
		}

		fx.sleep(queuesink.WindowDefault - time.Minute)
		fx.send(`a={"By":1}`, `b={"By":1000}`)
		fx.wantDocument("count", `{"N":1211}`)
		fx.sleep(3 * time.Minute)
		if got := fx.countDocuments(queuesink.Collection); got != 1 {
			fx.t.Errorf("%d receipts are left, want only the receipt of message b", got)
		}
		fx.send(`a={"By":1}`, `b={"By":1000}`)
		fx.wantDocument("count", `{"N":1212}`)
	})
}

// The last two steps check that the whole topic is applied once more after a restart at its
// beginning, and after it was recreated under the same name.
func TestRun_ResumesFromStoredOffsets(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.logID, fx.losesAcks = "first", true
		fx.send(`{"By":1}`, `{"By":10}`)
		fx.start()
		fx.start()
		fx.wantDocument("count", `{"N":11}`)

		// The broker delivers the stored messages again, as if the offsets of a previous owner had
		// been replicated here only after this pass connected.
		fx.update(func() { fx.next = 0 })
		fx.send(`{"By":100}`)
		fx.wantDocument("count", `{"N":111}`)
		fx.sleep(2 * queuesink.WindowDefault) // offsets do not expire
		fx.start()
		fx.wantDocument("count", `{"N":111}`)

		fx.stop()
		fx.position = queuesink.RestartAt(consume.Beginning, time.Now())
		fx.start()
		fx.start()
		fx.wantDocument("count", `{"N":222}`)

		fx.stop()
		fx.logID = "created again"
		fx.start()
		fx.wantDocument("count", `{"N":333}`)
	})
}

func TestRun_UsesRestartStartingPointWithoutStoredOffsets(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.logID, fx.position = "log", queuesink.RestartAt(consume.Latest, time.Now())
		fx.send(`{"By":1}`)
		fx.start()
		fx.send(`{"By":10}`)
		fx.wantDocument("count", `{"N":10}`)
	})
}

// The last step stops the pass while it waits for the other replica. It must still acknowledge the
// batch, because the replica confirms within the grace period.
func TestRun_AcknowledgesOnlyAfterReplication(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.replicatedEtag = 0
		fx.start()
		fx.send(`{"By":1}`)
		fx.sleep(time.Hour)
		fx.wantDocument("count", `{"N":1}`)
		fx.wantAcked(0)
		fx.update(func() { fx.replicatedEtag = 1 })
		fx.wantAcked(1)
		fx.send(`{"By":1}`)
		fx.wantAcked(1)
		fx.update(func() { fx.replicatedEtag = -1 }) // the other replica is no longer live
		fx.wantAcked(2)

		fx.update(func() { fx.replicatedEtag = 0 })
		fx.send(`{"By":1}`)
		go fx.stop()
		synctest.Wait()
		fx.update(func() { fx.replicatedEtag = 3 })
		fx.wantAcked(3)
	})
}

// The saved status names a write of replica B that never arrives here. The sink stores nothing at
// first, and continues without that write after catchUpWaitMax.
func TestRun_WaitsLimitedTimeForPreviousOwnersWrites(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.position = `{"Written":"B:5-1123456789012345678901"}`
		fx.send(`{"By":1}`)
		fx.start()
		fx.wantDocument("count", "")
		fx.sleep(time.Minute)
		fx.wantDocument("count", `{"N":1}`)
	})
}

func TestRun_IgnoresReceiptsReplicatedAfterFirstWrite(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.replicaConnecting = true
		fx.send(`a={"By":1}`, `b={"By":10}`)
		fx.start()
		fx.db.MustDo(replicatedReceipt{"a", 1})
		fx.update(func() { fx.replicaConnecting = false })
		fx.wantDocument("count", `{"N":10}`)

		// The receipt of c arrives after the sink's first write, so the write of "count" that came
		// with it may have lost a conflict. The sink must apply c, once, and still skip a and b.
		fx.db.MustDo(replicatedReceipt{"c", 2})
		fx.send(`c={"By":100}`, `a={"By":1}`, `b={"By":10}`, `c={"By":100}`)
		fx.wantDocument("count", `{"N":110}`)
	})
}

func TestRun_WritesNothingAfterLosingOwnership(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.onConfirm = func() error { return errors.New("deposed") }
		fx.send(`{"By":1}`)
		fx.start()
		fx.wantDocument("count", "")
		fx.wantAcked(0)
	})
}

// The fixture overwrites "count" in Confirm, which the sink calls between planning the batch and
// committing it.
func TestRun_RerunsScriptsAfterConcurrentWrite(t *testing.T) {
	withFixture(t, countingScript+`; put('orders/', this); incrementCounter('count', 'all'); put('seen', { N: counter('count', 'all') })`, func(fx *fixture) {
		fx.onConfirm = func() error {
			fx.db.MustPut("count", `{"N":1000}`)
			return nil
		}
		fx.send(`{"By":1}`, `{"By":1}`, `{"By":1}`)
		fx.start()
		fx.wantDocument("count", `{"N":1003}`)
		fx.wantDocument("seen", `{"N":3}`)
		if got := fx.countDocuments("orders/"); got != 3 {
			fx.t.Errorf("%d orders, want 3", got)
		}
	})
}

// Messages fail in each of the three steps. An expectation such as "Script 2" gives the step and
// the line of the script. The test then corrects the script, and retries the dead letters while the
// broker is down. Finally, the message with the ID "t" is a duplicate, because its retry succeeded.
func TestRun_StoresAndRetriesDeadLetters(t *testing.T) {
	withFixture(t, countingScript+";\nif (this.Throw) throw new Error('no');\nif (this.Other) put('user', { '@metadata': { '@collection': 'Other' } })", func(fx *fixture) {
		fx.db.MustPut("user", `{"@metadata":{"@collection":"Users"}}`)
		const thrown, refused, broken = `{"By":10,"Throw":true}`, `{"By":100,"Other":true}`, "{\"By\":\xff"
		fx.send(`{"By":1}`, "t="+thrown, refused, broken, `5`, `{"By":1}`)
		fx.start()
		fx.wantDocument("count", `{"N":2}`)
		fx.wantAcked(6)
		letters := fx.deadLetters()
		for input, want := range map[string]string{thrown: "Script 2", refused: "Write 0", "{\"By\":\uFFFD": "Parse 0", "5": "Parse 0"} {
			if e := letters[input]; fmt.Sprint(e.Step, " ", e.Line) != want || !e.Dead {
				fx.t.Errorf("%s: got %+v, want %s", input, e, want)
			}
		}
		var stored consume.Message
		if err := json.Unmarshal([]byte(letters["{\"By\":\uFFFD"].Origin), &stored); err != nil || string(stored.Body) != broken {
			fx.t.Errorf("stored body of the dead letter = %q, error %v; want the original bytes", stored.Body, err)
		}

		fx.stop()
		fx.options.Definition.Scripts[0].Script, fx.brokerErr = countingScript, errors.New("absent")
		fx.start()
		if n, err := fx.deadLetterList().Retry(fx.t.Context(), deadletter.Selection{All: true}, time.Now()); n != 4 || err != nil {
			fx.t.Fatal(n, err)
		}
		synctest.Wait()
		fx.wantDocument("count", `{"N":112}`)
		if letters = fx.deadLetters(); len(letters) != 2 || !letters["5"].Dead {
			fx.t.Errorf("dead letters after the retry = %+v, want only the two unparsable messages", letters)
		}
		fx.update(func() { fx.brokerErr = nil })
		fx.send("t=" + thrown)
		fx.sleep(time.Minute)
		fx.wantAcked(7)
		fx.wantDocument("count", `{"N":112}`)
	})
}

// None of the messages is valid JSON. The sink tolerates 450 failures (failuresMax), and pauses at
// the next one.
func TestRun_PausesWhenMostMessagesFail(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.send(numberedMessages(450, "broken %d")...)
		fx.start()
		if fx.pauseReason != nil {
			fx.t.Fatal(fx.pauseReason)
		}
		fx.send("one more")
		if fx.pauseReason == nil || !strings.Contains(fx.pauseReason.Error(), "451 of the last 451 messages") {
			fx.t.Fatalf("pause reason = %v, want the task paused by the last message, which exceeds the limit", fx.pauseReason)
		}
		fx.wantAcked(451)
	})
}

// The delays are 1, 2, 4, 8, 16 and 32 seconds and then one minute each, which allows 15 attempts
// in ten minutes. "hunter2" is a secret, which the fixture's Redact removes.
func TestRun_BacksOffFromUnreachableBroker(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.brokerErr = errors.New("no answer for hunter2")
		fx.start()
		fx.sleep(10 * time.Minute)
		if s := fx.status(); fx.opens != 15 || s.Reason != `script "s": no answer for ***` || !s.NextTry.After(time.Now()) || fx.reportedErr == nil {
			fx.t.Errorf("got %d attempts and status %+v; want 15, a redacted reason and a future NextTry", fx.opens, s)
		}
		fx.update(func() { fx.brokerErr = nil })
		fx.send(`{"By":1}`)
		fx.sleep(time.Minute)
		fx.wantDocument("count", `{"N":1}`)
		if s := fx.status(); s.Reason != "" || fx.reportedErr != nil {
			fx.t.Errorf("status after the broker recovered = %+v, want no failure", s)
		}
	})
}

func TestTry_ShowsWhatAScriptDoes(t *testing.T) {
	withFixture(t, "", func(fx *fixture) {
		check := func(s queuesink.Script, m consume.Message, want string) {
			fx.t.Helper()
			dryRun, err := queuesink.Try(fx.t.Context(), fx.options, &s, &m)
			if got, _ := json.Marshal(dryRun); err != nil || !strings.Contains(string(got), want) {
				fx.t.Errorf("%s: got %s, %v; want %s", s.Script, got, err, want)
			}
		}
		body := func(text string) consume.Message { return consume.Message{Body: []byte(text)} }
		check(queuesink.Script{Script: `this['@metadata']['@collection'] = 'Users'; put(this.Id, this); del('old'); console.log('hi')`},
			body(`{"Id":"u/1","N":1.10}`),
			`[{"Type":"PUT","Id":"u/1","Document":{"Id":"u/1","N":1.10,"@metadata":{"@collection":"Users"}}},{"Type":"DELETE","Id":"old"}],"Output":["hi"],"Error":null`)
		check(queuesink.Script{Script: `for (const o of this) put('o/' + o, {})`}, body(`[1,2]`), `"Id":"o/2"`)
		check(queuesink.Script{Script: `put($message.Id, { K: $message.Key, H: $message.Headers.h })`},
			consume.Message{ID: "i", Key: "k", Headers: map[string]string{"h": "v"}, Body: []byte("{}")}, `"Id":"i","Document":{"K":"k","H":"v"}`)
		check(queuesink.Script{Script: `if ($message.Tombstone) del($message.Key)`, Tombstones: true},
			consume.Message{Key: "k", Tombstone: true}, `"DELETE","Id":"k"`)
		check(queuesink.Script{Script: `put('a/', this)`}, consume.Message{Tombstone: true}, `the record is a tombstone`)
		check(queuesink.Script{Script: "\nnothing()"}, body(`{}`), `"Line":2`)
		check(queuesink.Script{Script: "for (;;);"}, body(`{}`), `over the limit`)
		fx.wantDocument("u/1", "")
	})
}

func TestDefinition_CheckExplainsInvalidFields(t *testing.T) {
	withFixture(t, "", func(fx *fixture) {
		engine, _ := fx.db.Scripts()
		check := func(text, want string) {
			fx.t.Helper()
			d, err := queuesink.Parse([]byte(text))
			if err == nil {
				err = d.Check(engine)
			}
			if !strings.Contains(fmt.Sprint(err), want) {
				fx.t.Errorf("%s: got %v, want %s", text, err, want)
			}
		}
		const validScript = `{"Queues":["q"],"Script":"del('a')"}`
		check(`{"Scripts":[`+validScript+`,{"Queues":["q"],"Script":"1","Disabled":true}]}`, "<nil>")
		check(`{}`, "Scripts: add at least one")
		check(`{"Scripts":[`+validScript+`,`+validScript+`]}`, `Scripts[1].Queues: "q" is read twice`)
		check(`{"Scripts":[{"Script":"1"}]}`, "Scripts[0].Queues: name 1 to")
		check(`{"Scripts":[{"Queues":["q"]}]}`, "Scripts[0].Script: it is empty")
		check(`{"Scripts":[{"Queues":["q"],"Script":"put(,"}]}`, "line 1, column")
		check(`{"DeduplicationWindow":"31.00:00:00","Scripts":[`+validScript+`]}`, "the limit is 30.00:00:00")
		check(`{"DeduplicationWindow":"1h","Scripts":[`+validScript+`]}`, "hh:mm:ss")
	})
}

// To renumber a task is to give it a new ID, here 9. Its checkpoints must follow, so that no
// message is applied again. When the task is deleted, deadletter.Sweep removes both checkpoints:
// the offsets of the topic, and the receipt of message a.
func TestCheckpoints_AreRenumberedAndSweptWithTask(t *testing.T) {
	withFixture(t, countingScript, func(fx *fixture) {
		fx.logID = "log"
		fx.send(`a={"By":1}`, `{"By":10}`)
		fx.start()
		fx.stop()
		// A restore renumbers tasks in the same way.
		if err := deadletter.Renumber(fx.t.Context(), fx.db.DB, map[uint64]uint64{taskKey: 9}); err != nil {
			fx.t.Fatal(err)
		}
		fx.options.Key = 9
		fx.start()
		fx.send(`a={"By":1}`, `{"By":100}`)
		fx.wantDocument("count", `{"N":111}`)
		fx.stop()
		if n, err := deadletter.Sweep(fx.t.Context(), fx.db.DB, func(task uint64) bool { return task == 9 }); n != 2 || err != nil || fx.countDocuments(queuesink.Collection) != 0 {
			fx.t.Errorf("Sweep() = %d, %v; want 2, and no checkpoints left", n, err)
		}
	})
}

// A message of exactly MessageBytesMax is accepted, and becomes a dead letter because it is not
// JSON. A message with one more byte pauses the task, and is neither stored nor acknowledged.
func TestRun_PausesAboveMessageSizeLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("writes some 20 MiB")
	}
	withFixture(t, countingScript, func(fx *fixture) {
		fx.start()
		fx.send(strings.Repeat("x", queuesink.MessageBytesMax))
		fx.wantAcked(1)
		fx.send(strings.Repeat("x", queuesink.MessageBytesMax+1))
		if fx.wantAcked(1); fx.pauseReason == nil || len(fx.deadLetters()) != 1 {
			fx.t.Errorf("pause reason = %v, want the task paused by the last message, which exceeds the limit", fx.pauseReason)
		}
	})
}
