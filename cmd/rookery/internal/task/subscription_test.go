package task

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// The first steps use temporary subscriptions, which must be gone afterward. The later steps use
// the named subscription "birds". Its first run cannot write its output, and so must acknowledge
// nothing: the next run gets all three documents.
func TestSubscribe_PrintsDocuments(t *testing.T) {
	t.Parallel()
	db, wantMatch := clitest.StartSample(t), program.Matcher(t)
	const herons, untilCaughtUp = "from Herons", "--until-caught-up"
	wantMatch(`^\{"Name":"Birch, the younger","Weight":2,"@metadata":[^\n]*\}\n$`, "subscribe", db, "from Herons where Weight = 2", untilCaughtUp)
	wantMatch(`^$`, "subscribe", db, herons, "--from", "now", untilCaughtUp)
	wantMatch(`^\{"First":"Bern"[^\n]*\nSkipped "herons/2": .*Skipped "herons/3"`, "subscribe", db,
		"declare function f(h) { if (!h.Seen) throw 1; return { First: h.Seen[0] }; } from Herons as h select f(h)", untilCaughtUp)
	wantMatch(`^error: .*order by`, "subscribe", db, "from Herons order by Name")
	wantMatch(`^error: .*Sometimes`, "subscribe", db, herons, "--strategy", "Sometimes")
	wantMatch(`^No subscriptions`, "subscription", "list", db)

	wantMatch(`^error: nothing to subscribe to`, "subscribe", db)
	wantMatch(`^error: .*"birds"`, "subscribe", db, "--name", "birds")
	root := program()
	root.SetArgs([]string{"subscribe", db, herons, "--name", "birds", "--deletes"})
	root.SetOut(fullDiskWriter{})
	if err := root.ExecuteContext(t.Context()); !errors.Is(err, errDiskFull) {
		t.Errorf("subscribe with a failing stdout = %v, want errDiskFull", err)
	}
	// With this strategy, a run waits until the server has noticed that the previous run has
	// disconnected.
	const waitForFree = "--strategy=WaitForFree"
	wantMatch(`Ash.*Birch.*Cedar`, "subscribe", db, herons, "--name", "birds", untilCaughtUp, waitForFree)
	_, err := cli.Call(t.Context(), http.MethodDelete, strings.TrimSuffix(db, "/shop")+"/databases/shop/docs?id=herons/1", "")
	clitest.Must(t, err)
	wantMatch(`^\{"@metadata":[^\n]*"@deleted":true[^\n]*\n$`, "subscribe", db, "--name", "birds", untilCaughtUp, waitForFree)
	wantMatch(`^error: subscription "birds" has the query "from Herons"`, "subscribe", db, "from Others", "--name", "birds")
}

var errDiskFull = errors.New("the disk is full")

type fullDiskWriter struct{}

func (fullDiskWriter) Write([]byte) (int, error) { return 0, errDiskFull }

// The name of the subscription has characters that must be escaped in a URL, and a right-to-left
// override (U+202E) that must not reach the terminal.
//
// To get dead letters, the test acts as an HTTP worker: it fetches a batch, and reports both
// documents as failed. One of the errors contains an escape sequence, which the table must
// neutralize.
func TestSubscription_CommandsManageLifecycleAndDeadLetters(t *testing.T) {
	t.Parallel()
	address, wantMatch := clitest.StartSample(t), program.Matcher(t)
	const name = "a/b 100% \u202e🐦"
	wantSubscriptionMatch := func(want, verb string, args ...string) {
		t.Helper()
		wantMatch(want, append([]string{"subscription", verb, address, name}, args...)...)
	}
	// The owner starts a subscription in the background.
	awaitStart := func() {
		for isStopped := true; isStopped; {
			isStopped = strings.Contains(wantMatch(``, "subscription", "list", address, "-o", "csv"), "not started it yet")
		}
	}
	wantSubscriptionMatch(`^error: `, "delete")
	wantSubscriptionMatch(`^Subscription "a/b 100% \\u202e🐦" created`, "create", "from Herons", "--retries", "1", "--visibility-timeout", "90s", "--order-by", "Name")
	awaitStart()
	wantMatch(`Name +State +Owner +Workers +Lag .*\na/b 100%  🐦 +NoWorker +A +0 +3 `, "subscription", "list", address, "-o", "table")
	wantSubscriptionMatch(`^error: nothing to change`, "update")
	wantSubscriptionMatch(`^error: --retry-after must not be negative`, "update", "--retry-after", "-1s")
	wantSubscriptionMatch(`unchanged`, "update", "--retries", "1")
	wantSubscriptionMatch(`updated`, "update", "from Herons where Weight > 1", "--order-by", "")
	wantSubscriptionMatch(`\\u202e.*Weight > 1.*"VisibilityTimeout": "00:01:30`, "show")
	wantSubscriptionMatch(`disabled`, "disable")
	wantMatch(`,Disabled,`, "subscription", "list", address, "-o", "csv")
	wantSubscriptionMatch(`enabled`, "enable")
	awaitStart()
	wantSubscriptionMatch(`Workers of .* disconnected`, "drop")
	wantSubscriptionMatch(`^error: .* has no worker "w1"`, "drop", "--worker", "w1")

	wantSubscriptionMatch(`^No dead letters`, "dead-letters")
	db, err := cli.ParseDatabaseURL(address)
	clitest.Must(t, err)
	var batch struct{ Batch string }
	clitest.Must(t, db.SendJSON(t.Context(), http.MethodPost, "/subscriptions/next", map[string][]string{"name": {name}, "wait": {"30"}}, nil, &batch))
	failed := json.RawMessage(`{"Failed":[{"Id":"herons/1","Error":"too\u001b[2J light"},{"Id":"herons/2","Error":"no"}]}`)
	clitest.Must(t, db.SendJSON(t.Context(), http.MethodPost, "/subscriptions/ack", map[string][]string{"name": {name}, "batch": {batch.Batch}}, failed, nil))
	wantSubscriptionMatch(`herons/1 +1 .* too \[2J light`, "dead-letters", "-o", "table")
	wantSubscriptionMatch(`Showing 1 of 2. Continue with --start 1`, "dead-letters", "--limit", "1")
	wantSubscriptionMatch(`^error: pass either`, "retry")
	wantSubscriptionMatch(`discarded: 1\.`, "discard", "herons/1")
	wantSubscriptionMatch(`again: 1\.`, "retry", "--all")
	wantSubscriptionMatch(`herons/2`, "dead-letters", "--retrying")
	wantSubscriptionMatch(`deleted`, "delete")
}
