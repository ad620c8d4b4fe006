package taskapi_test

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Worker behavior that depends on time is tested in package internal/server/node, with synctest.

const workersPath = "/databases/db1/subscriptions/"

// Retries is the number of failed deliveries after which a document becomes a dead letter. It is 1
// here, so the documents a and b become dead letters at their first failure. The document c
// succeeds, so discarding a and c counts only one.
func TestWorkers_FailRetryAndDiscard(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"a/ %","Query":"from Orders","Retries":1}`)
	const nameParam = "?name=A%2F+%25" // "a/ %", URL-encoded and in upper case
	for _, id := range []string{"a", "b", "c"} {
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"@metadata":{"@collection":"Orders"}}`)
	}
	batch, _ := n.Want(http.StatusOK, "POST", workersPath+"next"+nameParam+"&wait=60", "").Get(t, "Batch").(string)
	n.Want(http.StatusNoContent, "POST", workersPath+"extend"+nameParam+"&by=600&batch="+batch, "")
	n.Want(http.StatusNoContent, "POST", workersPath+"ack"+nameParam+"&batch="+batch, `{"Failed":[{"Id":"a","Error":"<no>"},{"Id":"B"}]}`)
	page := n.Want(http.StatusOK, "GET", workersPath+"dead-letters"+nameParam+"&start=1&pageSize=1", "")
	page.WantField(t, 2.0, "TotalResults")
	page.WantField(t, "<no>", "Results", 0, "Error")
	n.Want(http.StatusOK, "POST", workersPath+"dead-letters/discard"+nameParam, `{"Ids":["a","c"]}`).WantField(t, 1.0, "Count")
	n.Want(http.StatusOK, "POST", workersPath+"dead-letters/retry"+nameParam, `{"All":true}`).WantField(t, 1.0, "Count")
	n.Want(http.StatusOK, "POST", workersPath+"next"+nameParam+"&wait=60", "").WantField(t, "b", "Items", 0, "Item", "@metadata", "@id")

	wantRejected := func(method, path, body, want string) {
		t.Helper()
		n.Want(http.StatusBadRequest, method, workersPath+path, body).WantError(t, "BadRequestException", want)
	}
	wantRejected("POST", "stream", "", "parameter name is missing")
	wantRejected("POST", "stream"+nameParam+"&ack=never", "", "sent or explicit")
	wantRejected("POST", "stream"+nameParam+"&strategy=Mine", "", "OpenIfFree")
	wantRejected("POST", "stream"+nameParam+"&maxDocs=-1", "", "non-negative")
	wantRejected("POST", "next"+nameParam+"&wait=soon", "", "seconds, or a time span")
	wantRejected("POST", "next"+nameParam, `{"Failed":[{"Id":"a"}]}`, "parameter ack is missing")
	wantRejected("POST", "ack"+nameParam, "", "parameter batch is missing")
	wantRejected("POST", "ack"+nameParam+"&batch=1", `{"Failed":{}}`, "an array")
	wantRejected("POST", "ack"+nameParam+"&batch=1", `{"Failed":["a"]}`, "entry 0 of Failed")
	wantRejected("POST", "ack"+nameParam+"&batch=1", `{"Failed":[{"Id":"a"},{}]}`, "entry 1 of Failed: property Id is missing")
	wantRejected("POST", "ack"+nameParam+"&batch=1", `{"Failed":[{"Id":"a","RetryAfter":"1m"}]}`, "a time span")
	wantRejected("GET", "dead-letters"+nameParam+"&state=All", "", "Dead or Retrying")
	for _, body := range []string{"", `{}`, `{"All":false}`, `{"All":true,"Ids":[]}`} {
		wantRejected("POST", "dead-letters/discard"+nameParam, body, `{"All":true}`)
	}
	wantRejected("POST", "dead-letters/retry"+nameParam, `{"Ids":[1]}`, "document IDs")
	n.Want(http.StatusBadRequest, "GET", workersPath+"dead-letters?name=none", "").WantError(t, "SubscriptionDoesNotExistException", "none")
}

// The receiver responds to the first request with 410 Gone, which must disable the subscription.
// Once the subscription is resumed, the receiver must get a second request.
func TestWebhook_IsDisabledByGoneResponse(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	secondRequest := make(chan struct{})
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) {
		case 1:
			w.WriteHeader(http.StatusGone)
		case 2:
			close(secondRequest)
		}
	}))
	defer receiver.Close()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Outgoing.AllowLoopback=true")
	n.Want(http.StatusBadRequest, "PUT", "/databases/db1/subscriptions", `{"Query":"from Orders","Webhook":{"Url":"example.com"}}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"s","Query":"from Orders","Webhook":{"Url":"`+receiver.URL+`/token"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"@metadata":{"@collection":"Orders"}}`)
	for {
		_, changed := n.Server.Cluster().Changed()
		if status := n.Want(http.StatusOK, "GET", workersPath+"status", ""); status.Get(t, "Results", 0, "State") == "Disabled" {
			status.WantField(t, receiver.Listener.Addr().String()+` responded with 410 Gone for document "a"`, "Results", 0, "Reason")
			break
		}
		<-changed
	}
	n.Want(http.StatusOK, "POST", "/databases/db1/admin/tasks/resume?name=s", "")
	<-secondRequest
}
