package securityapi_test

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// startWithEncryption starts a node that allows encrypted databases without TLS, and that does not
// fail if the machine forbids locking keys in memory.
func startWithEncryption(t *testing.T) *apitest.Node {
	t.Helper()
	return apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler,
		"--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true")
}

// The tests in this file are named after the routes under /admin/secrets, which handle the
// encryption keys of databases. They are unrelated to the secret store.
func TestSecrets_CreateEncryptedDatabase(t *testing.T) {
	t.Parallel()
	n := startWithEncryption(t)
	generated := n.Want(http.StatusOK, "GET", "/admin/secrets/generate", "")
	if key, err := base64.StdEncoding.DecodeString(generated.Body); err != nil || len(key) != 32 {
		t.Fatalf("generated key = %q (decoding error %v), want 32 bytes in base64", generated.Body, err)
	}
	if got := generated.Header.Get("Content-Type") + "|" + generated.Header.Get("Cache-Control"); got != "text/plain; charset=utf-8|no-store" {
		t.Errorf("Content-Type|Cache-Control = %q, want text/plain; charset=utf-8|no-store", got)
	}
	if second := n.Want(http.StatusOK, "GET", "/admin/secrets/generate", ""); second.Body == generated.Body {
		t.Error("two requests generated the same key")
	}
	n.Want(http.StatusCreated, "POST", "/admin/secrets?name=Secret&node=A", generated.Body)
	n.Want(http.StatusConflict, "POST", "/admin/secrets?name=SECRET", generated.Body).WantError(t, "ConcurrencyException", "already has a key")

	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=Secret", `{"DatabaseName":"Secret","Encrypted":true}`)
	n.Want(http.StatusCreated, "PUT", "/databases/Secret/docs?id=a", `{"Name":"Ada"}`)
	n.Want(http.StatusOK, "GET", "/databases/Secret/docs?id=a", "").WantField(t, "Ada", "Results", 0, "Name")
	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=Secret", "")
	record.WantField(t, true, "Encrypted")
	if strings.Contains(record.Body, generated.Body) {
		t.Error("the database record contains the encryption key")
	}
	n.Want(http.StatusConflict, "POST", "/admin/secrets?name=Secret", generated.Body).WantError(t, "ConcurrencyException", "exists")
	// The record can be written back with Encrypted unchanged, but encryption cannot be turned off.
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=Secret", `{"Encrypted":true}`, "ETag", record.DatabaseRecordETag(t))
	n.Want(http.StatusBadRequest, "PUT", "/admin/databases?name=Secret", `{"Encrypted":false}`, "ETag",
		n.Want(http.StatusOK, "GET", "/admin/databases?name=Secret", "").DatabaseRecordETag(t)).WantError(t, "BadRequestException", "cannot be changed")
	// If no key was stored beforehand, the server generates one.
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=Other", `{"Encrypted":true}`)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=Plain", `{"Encrypted":false}`)
	n.Want(http.StatusOK, "GET", "/admin/databases?name=Plain", "").WantField(t, false, "Encrypted")
}

func TestSecrets_RejectInvalidKeys(t *testing.T) {
	t.Parallel()
	n := startWithEncryption(t)
	validKey := base64.StdEncoding.EncodeToString(make([]byte, 32))
	n.Want(http.StatusBadRequest, "POST", "/admin/secrets", validKey).WantError(t, "BadRequestException", "name")
	n.Want(http.StatusBadRequest, "POST", "/admin/secrets?name=a%2Fb", validKey)
	n.Want(http.StatusNotImplemented, "POST", "/admin/secrets?name=a&node=B", validKey).WantError(t, "NotSupportedException", "node B")
	for _, body := range []string{"", "hunter2", validKey + validKey, strings.Repeat("!", 44), `"` + validKey + `"`} {
		resp := n.Want(http.StatusBadRequest, "POST", "/admin/secrets?name=a", body)
		resp.WantError(t, "BadRequestException", "the request body")
		if strings.Contains(resp.Body, "hunter2") {
			t.Errorf("the response quotes the request body: %s", resp.Body)
		}
	}
	n.Want(http.StatusCreated, "POST", "/admin/secrets?name=a", validKey+"\n")
}

// TestSecrets_RequireTLSByDefault checks that a server without TLS neither returns nor accepts
// encryption keys unless a setting allows it.
func TestSecrets_RequireTLSByDefault(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const setting = "Security.UnsecuredEncryption.Allowed"
	n.Want(http.StatusBadRequest, "PUT", "/admin/databases?name=Secret", `{"Encrypted":true}`).WantError(t, "BadRequestException", setting)
	n.Want(http.StatusBadRequest, "POST", "/admin/secrets?name=Secret", base64.StdEncoding.EncodeToString(make([]byte, 32))).
		WantError(t, "BadRequestException", setting)
	n.Want(http.StatusBadRequest, "GET", "/admin/secrets/generate", "").WantError(t, "BadRequestException", setting)
	n.Want(http.StatusNotFound, "GET", "/admin/databases?name=Secret", "")
}
