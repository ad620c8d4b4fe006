package changes_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/changes"
)

// Each command starts a watch, and the same command with the prefix "un" ends it.
func TestParseCommand(t *testing.T) {
	check := func(command, param string, params []string, want changes.Watch) {
		t.Helper()
		for _, prefix := range []string{"", "un"} {
			got, err := changes.ParseCommand(7, prefix+command, param, params)
			if want := (changes.Command{ID: 7, End: prefix != "", Watch: want}); err != nil || got != want {
				t.Errorf("%s%s: got %+v, %v, want %+v", prefix, command, got, err, want)
			}
		}
	}
	check("watch-docs", "", nil, changes.Watch{Kind: changes.AllDocuments})
	check("watch-doc", "users/1", nil, changes.Watch{Kind: changes.SingleDocument, Name: "users/1"})
	check("watch-prefix", "u", nil, changes.Watch{Kind: changes.DocumentsWithPrefix, Name: "u"})
	check("watch-collection", "Users", nil, changes.Watch{Kind: changes.DocumentsInCollection, Name: "Users"})
	check("watch-indexes", "", nil, changes.Watch{Kind: changes.AllIndexes})
	check("watch-index", "A/B", nil, changes.Watch{Kind: changes.SingleIndex, Name: "A/B"})
	check("watch-operations", "", nil, changes.Watch{Kind: changes.AllOperations})
	check("watch-operation", "007", nil, changes.Watch{Kind: changes.SingleOperation, Name: "7"})
	check("watch-counters", "", nil, changes.Watch{Kind: changes.AllCounters})
	check("watch-counter", "likes", nil, changes.Watch{Kind: changes.NamedCounter, Name: "likes"})
	check("watch-document-counters", "users/1", nil, changes.Watch{Kind: changes.DocumentCounters, DocumentID: "users/1"})
	check("watch-document-counter", "", []string{"users/1", "likes"}, changes.Watch{Kind: changes.NamedDocumentCounter, DocumentID: "users/1", Name: "likes"})
	check("watch-all-timeseries", "", nil, changes.Watch{Kind: changes.AllTimeSeries})
	check("watch-timeseries", "HR", nil, changes.Watch{Kind: changes.NamedTimeSeries, Name: "HR"})
	check("watch-all-document-timeseries", "users/1", nil, changes.Watch{Kind: changes.DocumentTimeSeries, DocumentID: "users/1"})
	check("watch-document-timeseries", "", []string{"users/1", "HR"}, changes.Watch{Kind: changes.NamedDocumentTimeSeries, DocumentID: "users/1", Name: "HR"})
	check("watch-topology-change", "", nil, changes.Watch{Kind: changes.Topology})
	check("watch-aggressive-caching", "", nil, changes.Watch{Kind: changes.CachedResponses})
}

// Unknown commands, and missing, malformed or overlong parameters, are rejected. The empty command
// is not: it ends the topology watch.
func TestParseCommand_RejectsInvalidCommands(t *testing.T) {
	wantError := func(command, param string, params []string, wantText string) {
		t.Helper()
		_, err := changes.ParseCommand(1, command, param, params)
		if !errors.As(err, new(*changes.CommandError)) || fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), wantText) {
			t.Errorf("%s: got %v, want a *CommandError that contains %q", command, err, wantText)
		}
	}
	wantError("watch", "", nil, "unknown command")
	wantError("ununwatch-docs", "", nil, "unknown command")
	wantError("watch-doc", "", nil, "Param is missing")
	wantError("watch-document-counters", "", nil, "Param is missing")
	wantError("watch-document-counter", "a", []string{"a"}, "Params")
	wantError("watch-document-timeseries", "a", []string{"a", ""}, "Params")
	wantError("watch-operation", "x", nil, "operation ID")
	wantError("watch-doc", strings.Repeat("x", 513), nil, "512")
	wantError("watch-document-counter", "", []string{strings.Repeat("x", 513), "a"}, "512")
	if c, err := changes.ParseCommand(1, "", "", nil); err != nil || !c.End || c.Watch.Kind != changes.Topology {
		t.Errorf("ParseCommand of the empty command = %+v, %v, want the end of the topology watch", c, err)
	}
}

// A subscription can have 4096 watches. A duplicate watch does not count toward that limit, and
// ending a watch frees its slot. Watch n is for the document whose ID consists of n letters.
func TestSubscription_LimitsWatches(t *testing.T) {
	s := changes.NewSubscription()
	watch := func(n int, end bool) error {
		return s.Do(changes.Command{End: end, Watch: changes.Watch{Kind: changes.SingleDocument, Name: strings.Repeat("x", n)}})
	}
	for n := range 4096 {
		must(t, watch(n, false))
	}
	must(t, watch(7, false))
	if err := watch(5000, false); !errors.As(err, new(*changes.TooManyWatchesError)) {
		t.Errorf("got %v, want *TooManyWatchesError", err)
	}
	must(t, watch(7, true))
	must(t, watch(5000, false))
}
