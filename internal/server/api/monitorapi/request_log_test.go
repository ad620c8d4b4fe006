package monitorapi_test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const requestLogPath = "/admin/traffic-watch/configuration"

// logsPut stores a document, and reports whether the request was logged. It calls the handler
// directly, because a request is logged only after its response is sent.
func logsPut(n *apitest.Node, id string) bool {
	path := apitest.DocsPath + "?id=" + id + "&password="
	req := httptest.NewRequestWithContext(n.T.Context(), "PUT", n.URL+path+"sesame", strings.NewReader(`{}`))
	req.RemoteAddr = "127.0.0.1:1"
	n.Handler.ServeHTTP(httptest.NewRecorder(), req)
	log := n.GetArchive("/admin/logs/download")["log.txt"]
	if strings.Contains(log, "sesame") {
		n.T.Errorf("the log contains a password: %s", log)
	}
	return strings.Contains(log, path)
}

func TestRequestLog_AppliesEachFilter(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", requestLogPath, "").WantField(t, "Off", "TrafficWatchMode")
	if logsPut(n, "off") {
		t.Error("a request was logged by default")
	}
	for i, tc := range []struct {
		filter string
		want   bool
	}{
		{`"Databases":null`, true},
		{`"Databases":["DB1"],"StatusCodes":[201],"HttpMethods":["put"],"ChangeTypes":["Documents"]`, true},
		{`"MinimumRequestSizeInBytes":2,"MinimumResponseSizeInBytes":2`, true},
		{`"Databases":["db2"]`, false},
		{`"StatusCodes":[500]`, false},
		{`"HttpMethods":["GET"]`, false},
		{`"ChangeTypes":["Queries"]`, false},
		{`"CertificateThumbprints":["AB"]`, false},
		{`"MinimumRequestSizeInBytes":3`, false},
		{`"MinimumResponseSizeInBytes":9999`, false},
		{`"MinimumDurationInMs":9999999`, false},
	} {
		n.Want(http.StatusNoContent, "POST", requestLogPath, `{"TrafficWatchMode":"ToLogFile",`+tc.filter+`}`)
		if got := logsPut(n, strconv.Itoa(i)); got != tc.want {
			t.Errorf("%s: logged = %t, want %t", tc.filter, got, tc.want)
		}
	}
	for _, body := range []string{
		`{"TrafficWatchMode":"On"}`, `{"ChangeTypes":["x"]}`, `{"MinimumDurationInMs":-1}`,
		`{"StatusCodes":[9999]}`, `{"StatusCodes":[null]}`, `{"HttpMethods":["GTE"]}`, `{"HttpMethods":[null]}`,
		`{"Databases":[null]}`, `{"Databases":["a/b"]}`, `{"CertificateThumbprints":[null]}`,
	} {
		n.Want(http.StatusBadRequest, "POST", requestLogPath, body)
	}
	n.Want(http.StatusNotImplemented, "POST", requestLogPath, `{"Persist":true}`)
	n.Want(http.StatusOK, "GET", requestLogPath, "").WantField(t, 9999999.0, "MinimumDurationInMs")
}

func TestRequestLog_StartsFromSettings(t *testing.T) {
	t.Parallel()
	for codes, want := range map[string]bool{"500;201": true, "500": false, "text": false} {
		n := apitest.StartWith(t, memfs.New(), apitest.NewHandler, "--TrafficWatch.Mode=ToLogFile", "--TrafficWatch.StatusCodes="+codes)
		if got := logsPut(n, "a"); got != want {
			t.Errorf("StatusCodes=%s: logged = %t, want %t", codes, got, want)
		}
	}
}
