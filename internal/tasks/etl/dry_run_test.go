package etl_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl"
)

// In each case, want lists the action and text of each load.Step, and then the documents that fail.
// If DryRun returns an error, want is instead "true" if the error has the kind fault.NotFound and
// "false" otherwise, followed by the error's text.
func TestDryRun_ShowsStepsAndSendsNothing(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.putMany(0, 5, func(i int) string { return map[int]string{1: `,"Bad":true`}[i] })
		check := func(request etl.DryRun, want string) {
			t.Helper()
			results, err := n.runner.DryRun(n.t.Context(), n.task(), request)
			var got []string
			if err != nil {
				got = append(got, fmt.Sprint(fault.Of(err) == fault.NotFound, " ", err))
			}
			for _, r := range results {
				for _, s := range r.Steps {
					got = append(got, s.Action+" "+s.Text)
				}
				for _, d := range r.Documents {
					if d.Error != nil {
						got = append(got, fmt.Sprint(d.ID, " fails in line ", d.Error.Line))
					}
				}
			}
			if text := strings.Join(got, "; "); text != want {
				t.Errorf("got %s, want %s", text, want)
			}
		}
		check(etl.DryRun{}, `PUT {"N":0}; PUT {"N":2}; orders/1 fails in line 2`)
		check(etl.DryRun{IDs: []string{"ORDERS/4", "orders/4"}}, `PUT {"N":4}`)
		check(etl.DryRun{IDs: []string{"orders/4"}, Deleted: true}, `DELETE orders/4`)
		check(etl.DryRun{Documents: []json.RawMessage{[]byte(`{"N":9}`), []byte(`{"N":10}`)}}, `PUT {"N":9}; PUT {"N":10}`)
		check(etl.DryRun{IDs: []string{"orders/9"}}, `true document "orders/9" does not exist in the collections of the task`)
		check(etl.DryRun{Transform: "mian"}, `true transform "mian" does not exist: the task has main`)
		check(etl.DryRun{IDs: make([]string, 101)}, `false a dry run takes at most 100 documents, not 101`)
		if r := n.destination.Record(); r.BeginCalls+len(r.BatchSizes) > 0 {
			t.Errorf("DryRun used the destination: %+v, want no calls", r)
		}
	})
}
