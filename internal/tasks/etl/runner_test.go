package etl_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// injectFault injects a fault into all calls, or only into loads if onlyLoads is set.
func (n *node) injectFault(fault loadtest.Fault, onlyLoads bool) {
	n.destination.Configure(func(b *loadtest.Behavior) {
		b.Fault = func(batch *load.Batch) loadtest.Fault {
			if onlyLoads && batch == nil {
				return loadtest.NoFault
			}
			return fault
		}
	})
}

// Each dead letter is compared as its ID, step, line, whether it has the script's error, and the
// start of its input. A dead letter goes away when its document is fixed, when it is discarded,
// when a retry succeeds, and when its transform is removed. It stays if a retry fails.
//
// The wanted status, once the first three dead letters are gone, is Idle, with 39 documents
// processed and 3 failures in the first batch.
func TestRun_KeepsFailedDocumentsAsDeadLetters(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.putMany(0, 40, func(i int) string { return map[int]string{3: `,"Bad":true`, 17: `,"Long":true`, 30: `,"Long":true`}[i] })
		n.start()
		n.wantCounts(37, 3)
		var got []string
		for _, e := range n.deadLetters() {
			got = append(got, fmt.Sprint(e.ID, " ", e.Step, " ", e.Line, " ", strings.Contains(e.Error, "bad order 3"), " ", e.Input[:7]))
		}
		if want := []string{`orders/30 Load 0 false {"N":30`, `orders/17 Load 0 false {"N":17`, `orders/3 Transform 2 true {"N":3,`}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		n.put("orders/3", `"N":3`)
		n.wantCounts(38, 2)
		n.retryAll()
		n.wantCounts(38, 2)
		n.destination.Configure(func(b *loadtest.Behavior) { b.Refuses = nil })
		_, err := n.deadLetterList().Discard(t.Context(), deadletter.Selection{IDs: []string{"orders/17"}})
		n.must(err)
		n.retryAll()
		n.wantCounts(39, 0)
		if s := n.status(); s.Processed != 39 || s.State != etl.Idle || s.Batches[0].Failed != 3 {
			t.Errorf("status = %+v, want Idle with 39 processed and 3 failed in Batches[0]", s)
		}
		n.put("orders/3", `"Bad":true`)
		n.wantCounts(39, 1)
		n.def.Transforms = []etldef.Transform{{Name: "other", Collections: []string{"Users"}}}
		n.start()
		n.wantCounts(39, 0)
	})
}

// The destination refuses every fourth document, but names only the first of them in each batch.
// Sending the rest of the batch again after each refusal would add up to far more than 20 times the
// documents.
func TestRun_DoesNotSendTheWholeBatchForEachRefusal(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.def.Transforms[0].Script = ""
		n.destination.Configure(func(b *loadtest.Behavior) { b.IdentifiesRefused, b.StopsAtFirst = true, true })
		n.putMany(0, 400, func(i int) string { return map[int]string{0: `,"Long":true`}[i%4] })
		n.start()
		n.wantCounts(300, 100)
		sent := 0
		for _, size := range n.destination.Record().BatchSizes {
			sent += size
		}
		if sent > 20*400 {
			t.Errorf("sent %d documents in total, want at most 20 times the 400 stored", sent)
		}
	})
}

// check stores the given number of documents, and expects wantLetters dead letters. wantReason is
// the start of the reason for the pause, or empty if the task must keep running. After a pause,
// check fixes the script and restarts the task, which must then deliver all documents.
func TestRun_PausesWhenMostDocumentsFail(t *testing.T) {
	check := func(s etl.Settings, documents int, fields func(int) string, wantLetters int, wantReason string) {
		t.Helper()
		withNode(t, s, func(n *node) {
			n.putMany(0, documents, fields)
			n.start()
			advanceClock(time.Second)
			status := n.status()
			if status.DeadLetters != wantLetters || !strings.HasPrefix(status.Reason, wantReason) || (status.State == etl.Paused) != (wantReason != "") {
				t.Fatalf("%d dead letters, state %s, reason %q; want %d dead letters, and a pause with the reason %q unless that is empty", status.DeadLetters, status.State, status.Reason, wantLetters, wantReason)
			}
			if wantReason == "" {
				return
			}
			if len(n.events) != 1 || strings.Contains(n.events[0].Text, "bad order") {
				t.Errorf("events = %v, want one event without document data", n.events)
			}
			n.def.Transforms[0].Script = ""
			n.start()
			n.wantCounts(documents, 0)
		})
	}
	check(etl.Settings{}, 700, throwingFields, 500, "500 of the last 500 documents failed")
	check(etl.Settings{}, 25, throwingFields, 25, "25 of the last 25")
	check(etl.Settings{}, 5, throwingFields, 5, "")
	everyOther := func(i int) string { return []string{"", throwingFields(i)}[i%2] }
	check(etl.Settings{}, 60, everyOther, 30, "")
	check(etl.Settings{DeadLettersMax: 10, DocumentsMax: 20}, 60, everyOther, 10, "transform main has 10 dead letters")
}

func TestRun_ContinuesWhenFewFailAfterRestart(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.putMany(0, 30, validFields)
		n.start()
		n.wantCounts(30, 0)
		n.start()
		n.putMany(30, 55, throwingFields)
		n.wantCounts(30, 25)
		if reason := n.ownership.pauseReason(); reason != nil {
			t.Errorf("the task paused with %v, want it to keep running", reason)
		}
	})
}

// The delays in the loop are in seconds, before a jitter of up to 20%. During each delay, the
// wanted status is Retrying with a lag of 10 documents, and the task must have reported an error to
// its Ownership. The reason has "***" because the word "destination" is a secret (see node.task).
// The last batch has 5 documents because the Busy fault halved the batch of 10.
func TestRun_BacksOffWithoutHoldingResources(t *testing.T) {
	withNode(t, etl.Settings{BackoffMax: time.Minute}, func(n *node) {
		n.putMany(0, 10, validFields)
		n.injectFault(loadtest.Down, true)
		n.start()
		for i, limit := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60} {
			s, record := n.status(), n.destination.Record()
			wait := time.Until(s.NextTry)
			if limit *= time.Second; wait > limit || wait < limit*4/5 || record.BeginCalls != i+1 || record.OpenDestinations != 0 || n.reservedBytes() != 0 {
				t.Fatalf("try %d: backoff of %v with %d connections and %d reserved bytes; want exponential backoff and no resources held", record.BeginCalls, wait, record.OpenDestinations, n.reservedBytes())
			}
			if s.State != etl.Retrying || s.Reason != "the *** is down" || n.ownership.lastReported() == nil || s.Lag.Documents != 10 {
				t.Fatalf(`status = %+v (reported: %v), want Retrying with reason "the *** is down", a lag of 10 documents and a non-nil report`, s, n.ownership.lastReported())
			}
			advanceClock(wait)
		}
		n.injectFault(loadtest.Busy, true)
		n.start() // retries immediately
		if wait := time.Until(n.status().NextTry); wait != loadtest.RetryAfter {
			t.Errorf("backoff = %v, want the destination's RetryAfter", wait)
		}
		n.injectFault(loadtest.NoFault, true)
		advanceClock(loadtest.RetryAfter)
		n.wantCounts(10, 0)
		if sizes := n.destination.Record().BatchSizes; sizes[len(sizes)-1] != 5 || len(n.events) != 2 || !n.events[1].Recovered || n.ownership.lastReported() != nil {
			t.Errorf("batch sizes = %v, events = %v, reported error = %v; want a last batch of 5, an outage and a recovery, and no error", sizes, n.events, n.ownership.lastReported())
		}
	})
}

// The wanted status has a Reason that mentions first the driver's panic, and then the timeout of
// the load that hangs (loadTimeout, 10 minutes). Finally, Run must stop promptly although a load
// ignores its context.
func TestRun_SurvivesDriverPanicsAndHangs(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.putMany(0, 3, validFields)
		n.injectFault(loadtest.Panics, false)
		n.start()
		if s := n.status(); !strings.Contains(s.Reason, "panicked") {
			t.Errorf(`status = %+v, want a reason containing "panicked"`, s)
		}
		n.injectFault(loadtest.Hangs, true)
		n.start()
		advanceClock(10*time.Minute + time.Millisecond)
		if s := n.status(); !strings.HasSuffix(s.Reason, "has not responded within 10m0s") {
			t.Errorf(`status = %+v, want a reason ending in "has not responded within 10m0s"`, s)
		}
		n.injectFault(loadtest.Late, true)
		n.start()
		start := time.Now()
		if err := n.stopRun(); err != nil || time.Since(start) > 2*time.Second {
			t.Errorf("Run returned after %v with %v, want nil within 2s", time.Since(start), err)
		}
	})
}

// Slow loads halve the batch size. A batch of 100 KiB documents is full with 5 of them under a
// limit of 450 KiB, and with 3 if the budget is exhausted, which leaves it batchBytesMin (256 KiB).
func TestRun_AdaptsBatchSize(t *testing.T) {
	wantBatchSizes := func(s etl.Settings, prepare func(n *node), want ...int) {
		t.Helper()
		withNode(t, s, func(n *node) {
			n.def.Transforms[0].Script = ""
			prepare(n)
			n.start()
			advanceClock(time.Hour)
			if got := n.destination.Record().BatchSizes; len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
				t.Errorf("got batches of %v, want first %v", got, want)
			}
		})
	}
	putWithSlowLoads := func(n *node) {
		n.putMany(0, 1500, validFields)
		n.injectFault(loadtest.Late, true)
	}
	// the second batch was read while the first was loading
	wantBatchSizes(etl.Settings{}, putWithSlowLoads, 512, 512, 256, 128, 64)
	putLargeDocuments := func(n *node) {
		n.putMany(0, 10, func(int) string { return `,"Text":"` + strings.Repeat("x", 100<<10) + `"` })
	}
	wantBatchSizes(etl.Settings{BatchBytesMax: 450 << 10}, putLargeDocuments, 5, 5)
	wantBatchSizes(etl.Settings{}, func(n *node) {
		n.options.Memory = memory.NewBudget(memory.BudgetOptions{LimitBytes: 8 << 20})
		n.takeOver()
		putLargeDocuments(n)
	}, 3, 3, 3, 1)
}

func TestRun_BatchesATrickleOfWrites(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.start()
		advanceClock(time.Second)
		for i := range 100 {
			n.put(fmt.Sprint("orders/", i), `"N":1`)
			if advanceClock(10 * time.Millisecond); len(n.destination.Record().Deliveries) == 0 {
				t.Fatal("the first write was not delivered immediately")
			}
		}
		n.wantCounts(100, 0)
		if loads := len(n.destination.Record().BatchSizes); loads > 12 || n.ownership.saves != 1 {
			t.Errorf("%d loads and %d saves in a second, want at most 12 loads and 1 save", loads, n.ownership.saves)
		}
	})
}

// Two transforms deliver 5 documents each. The reset of "plain" sends its 5 again. The reset of
// "main" to LastDocument skips the 3 new documents, so only "plain" delivers them.
func TestRun_ResetOverridesDestinationCheckpoint(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.destination.Configure(func(b *loadtest.Behavior) { b.Fenced = true })
		n.def.Transforms = append(n.def.Transforms, etldef.Transform{Name: "plain", Collections: []string{"Orders"}})
		n.putMany(0, 5, validFields)
		n.start()
		n.wantCounts(10, 0)
		n.takeOver() // the progress was not saved, so the new owner resumes from the destination's checkpoint
		n.start()
		n.wantCounts(10, 0)
		n.reset("PLAIN", "")
		n.wantCounts(15, 0)
		_ = n.stopRun()
		n.putMany(5, 8, validFields)
		n.reset("main", "LastDocument")
		n.wantCounts(18, 0)
	})
}

// The first run starts at once. New documents and a requested retry then wait for the next
// scheduled run, even after a takeover. In the meantime, the wanted status is Idle with a NextTry
// at half past the hour, and no destination may be open.
func TestRun_FollowsOlapSchedule(t *testing.T) {
	withNode(t, etl.Settings{FileDocumentsMax: 4}, func(n *node) {
		n.def.EtlType, n.def.RunFrequency, n.def.Transforms[0].Script = connection.Olap, "30 * * * *", ""
		n.putMany(0, 10, func(i int) string { return map[int]string{9: `,"Long":true`}[i] })
		n.start()
		n.wantCounts(9, 1)
		n.putMany(10, 12, validFields)
		n.destination.Configure(func(b *loadtest.Behavior) { b.Refuses = nil })
		n.retryAll()
		n.takeOver()
		n.start()
		n.wantCounts(9, 1)
		s := n.status()
		if s.State != etl.Idle || s.NextTry.Minute() != 30 || n.destination.Record().OpenDestinations != 0 {
			t.Fatalf("status = %+v (destination open: %v), want Idle, NextTry at minute 30 and 0 open", s, n.destination.Record().OpenDestinations)
		}
		advanceClock(time.Until(s.NextTry))
		n.wantCounts(12, 0)
	})
}

// orders/1 changes while its first version is being loaded. The new version makes the script throw,
// so it is never sent, and the document must remain. The final deletes only find out which
// documents still exist.
func TestRun_DeletesOnlyTheVersionThatWasSent(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.def.Queues = []etldef.Queue{{Name: "orders", DeleteProcessedDocuments: true}}
		n.putMany(0, 3, validFields)
		n.injectFault(loadtest.Late, true)
		n.start()
		n.put("orders/1", `"Bad":true`)
		advanceClock(time.Minute)
		n.wantCounts(3, 1)
		for i := range 3 {
			cmd := database.Delete{ID: fmt.Sprint("orders/", i)}
			if n.db.MustDo(&cmd); cmd.Out.Existed != (i == 1) {
				t.Errorf("%s exists = %t, want true only for the changed document orders/1", cmd.ID, cmd.Out.Existed)
			}
		}
	})
}

// The test builds the largest possible progress. Its texts consist of quotes, which grow when JSON
// is nested in JSON. Package job adds an error message of up to 1024 bytes, and the test leaves a
// margin of 256 bytes.
func TestProgress_FitsTheClusterState(t *testing.T) {
	allQuotes := strings.Repeat(`"`, 4096)
	var p etl.Progress
	for range etldef.TransformsMax {
		now := time.Now()
		p = append(p, etl.TransformProgress{
			Name: allQuotes[:etldef.TransformNameBytesMax], Guarantee: load.ExactlyOnce, Note: etl.TruncateMessage(allQuotes), RanAt: now,
			NextTry: now, ConfirmedSequence: 1 << 60, Outage: true, Paused: true, MayHaveMissedDeletes: true,
			LastError: etl.Failure{At: now, Message: etl.TruncateMessage(allQuotes)},
			Epoch:     "0123456789abcdef", Sequence: 1 << 60, Processed: 1 << 60, Position: strings.Repeat("x", etl.PositionsBytesMax/etldef.TransformsMax),
		})
	}
	if size := len(state.MustMarshal(job.Progress{Position: p.String(), LastError: job.Failure{Message: allQuotes[:1024]}})); size > state.TaskProgressBytesMax-256 {
		t.Errorf("the progress has %d bytes, want it to fit in TaskProgressBytesMax", size)
	}
}

func TestRun_WaitsForMemoryOfLargeDocument(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		other := n.options.Memory.Open(memory.Holder{})
		other.ForceGrow(other.BytesMax())
		another := n.options.Memory.Open(memory.Holder{})
		another.ForceGrow(another.BytesMax())
		n.def.Transforms[0].Script = ""
		n.putMany(0, 3, func(i int) string { return `,"Text":"` + strings.Repeat("x", i<<20) + `"` })
		n.start()
		advanceClock(time.Minute)
		if got := n.destination.Record().BatchSizes; !slices.Equal(got, []int{1}) {
			t.Errorf("got batches of %v without memory, want only the small document", got)
		}
		other.Close()
		advanceClock(time.Minute)
		if got := n.destination.Record().BatchSizes; !slices.Equal(got, []int{1, 2}) {
			t.Errorf("got batches of %v, want 1 and 2", got)
		}
	})
}
