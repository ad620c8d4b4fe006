package client_test

import (
	"encoding/json"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// An API key that is created on node a works on node c, also after a has stopped. Once the key is
// revoked on node b, the store can no longer use it.
func TestKey_IsValidAndRevokedOnAllNodes(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(2)
	a, b, c := nodes[0], nodes[1], nodes[2]
	a.WantStatus(a.Admin, 201, "PUT", "/admin/databases?name=Shop&replicationFactor=3", `{"DatabaseName":"Shop"}`)
	c.CatchUp(a)
	var key struct{ ID, Key string }
	created := a.WantStatus(a.Admin, 201, "POST", "/admin/api-keys", `{"Account":"shop","Name":"one","SecurityClearance":"ValidUser","Permissions":{"Shop":"Read"}}`)
	if err := json.Unmarshal([]byte(created), &key); err != nil {
		t.Fatal(err)
	}
	store, err := client.Open(t.Context(), client.Config{URLs: []string{c.URL}, Database: "Shop", Key: key.Key, TLS: c.TLS(nil)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close(t.Context()) }()
	load := func() error {
		_, _, err := client.Load[struct{}](t.Context(), store.Session(), "a")
		return err
	}
	if err := load(); err != nil {
		t.Errorf("a new key is refused: %v", err)
	}
	a.Close()
	if err := load(); err != nil {
		t.Errorf("the key is refused after the node that created it has stopped: %v", err)
	}
	b.WantStatus(a.Admin, 204, "DELETE", "/admin/api-keys?id="+key.ID, "")
	c.CatchUp(b)
	if load() == nil {
		t.Error("a revoked key is accepted")
	}
}
