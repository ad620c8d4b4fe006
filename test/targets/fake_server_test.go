package targets_test

import (
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// newFakeServer starts an HTTP server with handler, and returns S3 and Azure destinations for it.
// The tests in this file need behavior that the real servers do not have.

func newFakeServer(t *testing.T, handler http.HandlerFunc) (bucket, container objstore.Destination) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return newDestinations(server.URL)
}

// newDestinations returns S3 and Azure destinations for the server at url. Here and in other tests,
// "hunter2" represents a secret that must not appear in errors; see wantNoSecret.
func newDestinations(url string) (bucket, container objstore.Destination) {
	bucket.S3 = &objstore.S3Settings{CustomServerURL: url, BucketName: "bucket", AwsRegionName: "here", AwsAccessKey: s3User, AwsSecretKey: s3Secret}
	container.Azure = &objstore.AzureSettings{CustomServerURL: url, AccountName: azureAccount, StorageContainer: "box", SasToken: "sv=1&sig=hunter2"}
	return bucket, container
}

func TestTargets_ObeyConnectionPolicy(t *testing.T) {
	bucket, container := newFakeServer(t, func(http.ResponseWriter, *http.Request) {
		t.Error("a request arrived, want the connection policy to block it")
	})
	opts := testOptions()
	opts.Policy.AllowLoopback = false
	for _, dest := range []objstore.Destination{bucket, container, startPasswordServer(t, new(atomic.Int32))} {
		wantError[*egress.RefusedError](t, putBytes(t, openTarget(t, opts, dest), "file", nil), "Outgoing.AllowLoopback")
	}
}

func TestTargets_IgnoreEnvironmentCredentials(t *testing.T) {
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "MINIO_ROOT_USER", "AZURE_STORAGE_KEY"} {
		t.Setenv(name, "ambient")
	}
	bucket, container := newFakeServer(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(fmt.Sprint(r.URL, r.Header), "ambient") {
			t.Errorf("the request has credentials from the environment: %v %v", r.URL, r.Header)
		}
		w.WriteHeader(http.StatusForbidden)
	})
	for _, dest := range []objstore.Destination{bucket, container} {
		wantError[*objstore.RefusedError](t, putBytes(t, openTarget(t, testOptions(), dest), "file", nil))
	}
	bucket.S3.AwsAccessKey, bucket.S3.AwsSecretKey = "", ""
	_, err := testOptions().Open(t.Context(), bucket)
	wantError[*objstore.InvalidError](t, err, "AwsAccessKey is required")
}

func TestTargets_DoNotFollowRedirectsOrQuoteResponseBody(t *testing.T) {
	bucket, container := newFakeServer(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			t.Error("the redirect was followed")
		}
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(http.StatusTemporaryRedirect)
		fmt.Fprint(w, "a page with hunter2")
	})
	for _, dest := range []objstore.Destination{bucket, container} {
		_, err := listNames(t, openTarget(t, testOptions(), dest))
		wantError[*objstore.RefusedError](t, err, "HTTP status 307", "CustomServerUrl")
	}
}

// Once the certificate is trusted, the request reaches the handler, whose status 403 causes a
// *RefusedError with advice that starts with "Check".
func TestTargets_CheckCertificates(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	bucket, container := newDestinations(server.URL)
	for _, dest := range []objstore.Destination{bucket, container} {
		opts := testOptions()
		opts.RootCAs = x509.NewCertPool()
		wantError[*objstore.InvalidError](t, putBytes(t, openTarget(t, opts, dest), "file", nil), "not trusted")
		opts.RootCAs.AddCert(server.Certificate())
		wantError[*objstore.RefusedError](t, putBytes(t, openTarget(t, opts, dest), "file", nil), "Check")
	}
}

// The first attempt gets status 503, and the second loses its connection. The error reports the
// last failure.
func TestTargets_ReportUnavailableServer(t *testing.T) {
	var requests atomic.Int32
	bucket, container := newFakeServer(t, func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1)%2 == 0 {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	opts := testOptions()
	opts.Backoff.Attempts = 2
	for _, dest := range []objstore.Destination{bucket, container} {
		wantError[*objstore.UnavailableError](t, putBytes(t, openTarget(t, opts, dest), "file", nil), "after 2 attempts: the connection was lost")
	}
}

func TestGet_RefusesAServerThatIgnoresRanges(t *testing.T) {
	bucket, container := newFakeServer(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		fmt.Fprint(w, "the whole file")
	})
	for _, dest := range []objstore.Destination{bucket, container} {
		_, err := openTarget(t, testOptions(), dest).Get(t.Context(), "file", 4, 5)
		wantError[*objstore.InvalidError](t, err, "range")
	}
}

// The fake rejects writes with If-None-Match. The target must repeat the first write without that
// header, and must not send the header again.
func TestS3_PutFallsBackWithoutConditionalWrites(t *testing.T) {
	var refused, stored atomic.Int32
	bucket, _ := newFakeServer(t, func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case r.Method == http.MethodHead:
			w.WriteHeader(http.StatusNotFound)
		case r.Header.Get("If-None-Match") == "*":
			refused.Add(1)
			w.WriteHeader(http.StatusNotImplemented)
			fmt.Fprint(w, "<Error><Code>NotImplemented</Code></Error>")
		case string(body) == "content":
			stored.Add(1)
		}
	})
	target := openTarget(t, testOptions(), bucket)
	must(t, putBytes(t, target, "a", []byte("content")))
	must(t, putBytes(t, target, "b", []byte("content")))
	if refused.Load() != 1 || stored.Load() != 2 {
		t.Errorf("the server refused %d conditional writes and stored %d files, want 1 and 2", refused.Load(), stored.Load())
	}
}

// The fake lists three unfinished multipart uploads, on two pages. One is not of a backup file, and
// one began after the time passed to Sweep, so Sweep must abort only the third. This needs a fake,
// because MinIO does not list uploads by prefix, and expires them itself.
func TestS3_SweepsOnlyOldUploadsOfBackups(t *testing.T) {
	aborted := make(chan string, 10)
	bucket, _ := newFakeServer(t, func(w http.ResponseWriter, r *http.Request) {
		const upload = "<Upload><Key>%s</Key><UploadId>%s</UploadId><Initiated>%d-01-01T00:00:00Z</Initiated></Upload>"
		switch {
		case r.Method == http.MethodDelete:
			aborted <- r.FormValue("uploadId")
			w.WriteHeader(http.StatusNoContent)
		case r.FormValue("key-marker") == "":
			fmt.Fprintf(w, "<R><IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker>"+upload+"</R>", "film.mp4", "foreign", 2001)
		default:
			fmt.Fprintf(w, "<R>"+upload+upload+"</R>", "a.ravendb-full-backup", "old", 2001, "b.ravendb-full-backup", "recent", 2003)
		}
	})
	must(t, openTarget(t, testOptions(), bucket).Sweep(t.Context(), time.Date(2002, 1, 1, 0, 0, 0, 0, time.UTC)))
	if len(aborted) != 1 || <-aborted != "old" {
		t.Error("want only the old upload aborted")
	}
}

// A put with a lock time must lock the file, whether it fits into one part or needs several; the
// test uses parts of 4 bytes. The lock time is given in another time zone, and must be sent in GMT.
// A locked file cannot be removed, and a listing continues across pages.
//
// This needs a fake, because Azurite has no immutability policies, and its listings have large
// pages.
func TestAzure_LocksFilesAndPaginatesListings(t *testing.T) {
	var locks atomic.Int32
	const until = "Thu, 01 Jan 2099 00:00:00 GMT"
	_, container := newFakeServer(t, func(w http.ResponseWriter, r *http.Request) {
		const page = "<EnumerationResults><Blobs><Blob><Name>%s</Name><Properties/></Blob></Blobs><NextMarker>%s</NextMarker></EnumerationResults>"
		switch query := r.URL.Query(); {
		case r.Method == http.MethodHead && r.URL.Path == "/box/locked":
			w.Header().Set("x-ms-immutability-policy-until-date", until)
		case r.Method == http.MethodHead:
			w.Header().Set("x-ms-error-code", "BlobNotFound")
			w.WriteHeader(http.StatusNotFound)
		case r.Method == http.MethodPut:
			_, _ = io.Copy(io.Discard, r.Body)
			if r.Header.Get("x-ms-immutability-policy-until-date") == until && r.Header.Get("x-ms-immutability-policy-mode") == "Locked" {
				locks.Add(1)
			}
			w.WriteHeader(http.StatusCreated)
		case query.Get("marker") == "":
			fmt.Fprintf(w, page, "first", "more")
		default:
			fmt.Fprintf(w, page, "second", "")
		}
	})
	opts := testOptions()
	opts.PartBytes = 4
	target := openTarget(t, opts, container)
	for _, content := range []string{"one", "two blocks"} {
		must(t, target.Put(t.Context(), "file", objstore.Bytes([]byte(content)), time.Date(2099, 1, 1, 1, 0, 0, 0, time.FixedZone("", 3600))))
	}
	if locks.Load() != 2 {
		t.Errorf("%d files were locked, want 2", locks.Load())
	}
	wantError[*objstore.RefusedError](t, target.Remove(t.Context(), "locked"), "locked until 2099")
	if names, err := listNames(t, target); err != nil || !slices.Equal(names, []string{"first", "second"}) {
		t.Errorf("List() = %q, %v; want first and second", names, err)
	}
}
