package monitorapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// TestChangeFeed_ListsConsumers checks that a change feed consumer is listed with the number of
// tombstones that it keeps from being purged, and with the reason why it has stalled as its Status.
// The quotes in the consumer's name check that the name is escaped in the response.
func TestChangeFeed_ListsConsumers(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	consumer, err := db.OpenConsumer(t.Context(), `test/"a"`)
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/docs?id=a", "")
	consumer.SetStallReason("disk full")
	want := `{"Consumers":[{"Name":"test/\"a\"","Position":0,"TombstonesHeldBack":1,"Status":"disk full"}]}`
	if resp := n.Want(http.StatusOK, "GET", "/databases/db1/debug/change-feed", ""); resp.Body != want {
		t.Errorf("got  %s\nwant %s", resp.Body, want)
	}
}
