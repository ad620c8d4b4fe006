package client_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

func TestPut_ReturnsSchemaError(t *testing.T) {
	t.Parallel()
	n := nodetest.Start(t, t.TempDir())
	n.WantStatus(n.Admin, 201, "PUT", "/admin/databases?name=Shop", `{"SchemaValidation":{"ValidatorsPerCollection":{"Teas":{"Schema":"{\"required\":[\"Name\"]}"}}}}`)
	store, err := client.Open(t.Context(), client.Config{URLs: []string{n.URL}, Database: "Shop", TLS: n.TLS(n.Admin)})
	must(t, err)
	defer func() { must(t, store.Close(t.Context())) }()

	_, err = store.Put(t.Context(), &object{"Price": 1}, "teas/1", client.InCollection("Teas"))
	invalid, ok := errors.AsType[*client.SchemaError](err)
	if !ok || !strings.Contains(err.Error(), "Name") {
		t.Fatalf("got %v, want a *SchemaError that names the property", err)
	}
	want := client.SchemaViolation{Path: "Name", Pointer: "/Name", Keyword: "required", Message: "'Name': required property 'Name' is missing"}
	if got := invalid.Violations(); len(got) != 1 || got[0] != want || invalid.ID != "teas/1" || invalid.Collection != "Teas" {
		t.Errorf("got %+v for %q in %q, want %+v for teas/1 in Teas", got, invalid.ID, invalid.Collection, want)
	}
}
