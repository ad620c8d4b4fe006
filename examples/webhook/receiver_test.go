package webhook_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/webhook"
)

const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The server reads the secret named "hook" from the file of that name in Security.SecretsDirectory.
// It needs Outgoing.AllowLoopback, because the receiver runs on the same machine.
func TestReceiver_GetsFailedDocumentAgainAndRejectsUnsignedRequest(t *testing.T) {
	receivedIDs, calls := make(chan string, 2), atomic.Int64{}
	receiver, err := webhook.Receiver(secret, func(id string, _ json.RawMessage) error {
		if receivedIDs <- id; calls.Add(1) == 1 {
			return errors.New("not yet")
		}
		return nil
	})
	must(t, err)
	web := httptest.NewServer(receiver)
	defer web.Close()

	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "hook"), []byte(secret+"\n"), 0o600))
	node, err := rookery.Open(rookery.Options{Settings: map[string]string{"Security.SecretsDirectory": dir, "Outgoing.AllowLoopback": "true"}})
	must(t, err)
	defer node.Close()
	store, err := node.Store(t.Context(), "Shop")
	must(t, err)
	_, err = store.Subscriptions().Create(t.Context(), client.Subscription{
		Name: "orders", Query: "from Orders", Retries: 3, RetryAfter: time.Millisecond, Webhook: &client.Webhook{URL: web.URL, SecretName: "hook"},
	})
	must(t, err)
	type Order struct{ ID string }
	session := store.Session()
	must(t, session.Store(t.Context(), &Order{}, "orders/1"))
	must(t, session.SaveChanges(t.Context()))
	for range 2 {
		if id := <-receivedIDs; id != "orders/1" {
			t.Errorf("delivered document = %q, want orders/1", id)
		}
	}

	unsigned := httptest.NewRecorder()
	receiver.ServeHTTP(unsigned, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(`{}`)))
	if unsigned.Code != http.StatusUnauthorized {
		t.Errorf("status of an unsigned request = %d, want 401", unsigned.Code)
	}
}
