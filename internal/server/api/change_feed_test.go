package api_test

import (
	"net/http"
	"testing"
)

// TestChangeFeed_ListsConsumers with what they hold back, and why.
func TestChangeFeed_ListsConsumers(t *testing.T) {
	n := startNode(t)
	db, err := n.server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	c, err := db.Follow(t.Context(), `test/"a"`)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	n.want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.want(http.StatusNoContent, "DELETE", "/databases/db1/docs?id=a", "")
	c.Stand("disk full")
	want := `{"Consumers":[{"Name":"test/\"a\"","Position":0,"TombstonesHeldBack":1,"Status":"disk full"}]}`
	if a := n.want(http.StatusOK, "GET", "/databases/db1/debug/change-feed", ""); a.body != want {
		t.Errorf("got  %s\nwant %s", a.body, want)
	}
}
