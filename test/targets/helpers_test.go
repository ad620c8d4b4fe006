package targets_test

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/test/thirdparty"
)

var httpClient = sync.OnceValue(func() *http.Client { return &http.Client{Transport: thirdparty.LoopbackOnly().Transport(nil)} })

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await polls cond until it returns true. It fails the test on a timeout.
func await(t *testing.T, description string, cond func() bool) {
	t.Helper()
	for timeout := time.After(thirdparty.WaitTimeout); !cond(); {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-timeout:
			t.Fatalf("timed out waiting until %s", description)
		}
	}
}

func putBytes(t *testing.T, target objstore.Target, name string, b []byte) error {
	t.Helper()
	return target.Put(t.Context(), name, objstore.Bytes(b), time.Time{})
}

func wantFile(t *testing.T, target objstore.Target, name string, want []byte) {
	t.Helper()
	if got, err := objstore.ReadAll(t.Context(), target, name); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("reading %s returned %d bytes, %v; want the %d bytes that were written", name, len(got), err, len(want))
	}
}

func listNames(t *testing.T, target objstore.Target) (names []string, err error) {
	t.Helper()
	for o, err := range target.List(t.Context(), "") {
		if err != nil {
			return nil, err
		}
		names = append(names, o.Name)
	}
	return names, nil
}

// wantError checks that err has type E, contains all parts, and contains no secret.
func wantError[E error](t *testing.T, err error, parts ...string) {
	t.Helper()
	if _, ok := errors.AsType[E](err); !ok {
		t.Fatalf("got %T %v, want %T", err, err, *new(E))
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("want %q in the error, got: %v", part, err)
		}
	}
	wantNoSecret(t, err.Error())
}

// wantNoSecret checks that text contains none of the tests' secrets: the S3 and Azure keys, the
// signature of a SAS token, an SSH private key, or the password "hunter2".
func wantNoSecret(t *testing.T, text string) {
	t.Helper()
	for _, secret := range []string{s3Secret, azureKey, "sig=", "PRIVATE KEY", "hunter2"} {
		if strings.Contains(text, secret) {
			t.Errorf("the secret %q leaked in: %s", secret, text)
		}
	}
}
