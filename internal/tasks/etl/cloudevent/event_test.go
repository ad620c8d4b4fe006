package cloudevent_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Each expected event is written as its target, ID, partition key and type, the last without
// "ravendb.etl.".
func TestEvents_SetsIDsRoutesDeletesAndLimitsSize(t *testing.T) {
	body, _ := jsondoc.Parse([]byte(`{}`))
	batch := &load.Batch{Changes: []load.Change{
		{
			ID: "orders/1", ChangeVector: "A:1",
			Rows: []load.Row{
				{Target: "a", Body: body}, {Target: "a", Body: body}, {Target: "b", Body: body, Attributes: load.Attributes{ID: "own", PartitionKey: "k"}},
			},
		},
		{ID: "orders/2", Collection: "Orders", ChangeVector: "A:2", Deleted: true, Replaces: true},
	}}
	wantEvents := func(o load.Options, want ...string) {
		t.Helper()
		builder, err := cloudevent.NewBuilder(o)
		if err != nil {
			t.Fatal(err)
		}
		events, err := builder.Events(batch, func(*cloudevent.Event) error { return nil })
		var got []string
		for _, e := range events {
			got = append(got, fmt.Sprint(e.Target, " ", e.ID, " ", e.PartitionKey, " ", strings.TrimPrefix(e.Type, "ravendb.etl.")))
		}
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%v (-want +got):\n%s", err, diff)
		}
	}
	puts := []string{"a A:1 orders/1 put", "a A:1#1 orders/1 put", "b own k put"}
	first, second := etldef.Transform{Name: "first", Script: "1"}, etldef.Transform{Name: "2 nd", Script: "1"}
	def := etldef.Definition{Transforms: []etldef.Transform{first, second}}
	wantEvents(load.Options{Definition: def, Transform: first}, puts...)
	wantEvents(load.Options{Definition: def, Transform: second}, "a A:1/2%20nd orders/1 put", "a A:1/2%20nd#1 orders/1 put", "b own k put")

	// Deletes go to the queues that have SendDeletes set and that the script can name.
	def.Queues = []etldef.Queue{{Name: "A", SendDeletes: true}, {Name: "b"}, {Name: "orders", SendDeletes: true}}
	wantEvents(load.Options{Definition: def, Transform: first, Targets: []string{"a", "b"}}, append(puts, "a A:2 orders/2 delete")...)
	wantEvents(load.Options{Definition: def, Transform: etldef.Transform{Name: "first"}, AnyTarget: true}, append(puts, "Orders A:2 orders/2 delete")...)

	builder, _ := cloudevent.NewBuilder(load.Options{})
	batch.Changes[0].Rows[1].Attributes.Subject = strings.Repeat("x", 1<<16)
	_, err := builder.Events(batch, func(*cloudevent.Event) error { return nil })
	if refused, ok := errors.AsType[*load.RefusedError](err); !ok || len(refused.Changes) != 1 || refused.Changes[0] == nil {
		t.Errorf("Events() with long attributes = %v, want the first change refused", err)
	}
}
