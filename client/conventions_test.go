package client_test

import (
	"reflect"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

type (
	category    struct{}
	day         struct{}
	box         struct{}
	Person      struct{}
	page[T any] struct{ _ T }
)

// The map goes from the expected name to a value of the type. The name "Users" is capitalized
// because user implements client.Collector.
func TestCollectionName(t *testing.T) {
	for want, v := range map[string]any{
		"Users": user{}, "companies": company{}, "categories": category{}, "days": day{}, "boxes": box{},
		"People": Person{}, "pages": page[user]{}, "": map[string]any{},
	} {
		if got := client.CollectionName(reflect.TypeOf(v)); got != want {
			t.Errorf("CollectionName(%T) = %q, want %q", v, got, want)
		}
	}
}

func TestIDPrefix(t *testing.T) {
	for in, want := range map[string]string{"Users": "users", "ToDoTasks": "ToDoTasks", "things": "things", "": ""} {
		if got := client.IDPrefix(in); got != want {
			t.Errorf("IDPrefix(%q) = %q, want %q", in, got, want)
		}
	}
}

// Open rejects missing and malformed URLs. It accepts a Config without a Database, but then a
// request that needs a database fails.
func TestConfig_RejectsInvalidValues(t *testing.T) {
	for _, urls := range [][]string{nil, {""}, {"localhost:8080"}, {"ftp://a"}, {"http://"}} {
		_, err := client.Open(t.Context(), client.Config{URLs: urls, Database: "x"})
		wantAs[*client.UsageError](t, err)
	}
	store, err := client.Open(t.Context(), client.Config{URLs: []string{rookerytest.URL(t, rookerytest.Node(t))}})
	must(t, err)
	_, _, err = client.Load[user](t.Context(), store.Session(), "x")
	wantAs[*client.UsageError](t, err)
	must(t, store.Close(t.Context()))
}
