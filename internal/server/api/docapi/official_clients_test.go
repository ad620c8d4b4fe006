package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The headers by which the server distinguishes the official clients from Rookery's Go client.
var (
	officialClient = []string{"Raven-Client-Version", "5.4.0"}
	rookeryClient  = []string{"Raven-Client-Version", "5.4.0", "User-Agent", "rookery-go-client/5.4.0"}
)

// lazyGet sends a multi_get with one inner request, whose If-None-Match header is etag.
func lazyGet(n *apitest.Node, url, etag string, headers ...string) apitest.Response {
	n.T.Helper()
	body := fmt.Sprintf(`{"Requests":[{"Url":%q,"Headers":{"If-None-Match":%q}}]}`, url, etag)
	return n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", body, headers...)
}

func TestOfficialClients_Get404ForMissingItems(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	check := func(method, path, body string) {
		t.Helper()
		n.Want(http.StatusNotFound, method, path, body, officialClient...)
		n.Want(http.StatusOK, method, path, body, rookeryClient...)
		n.Want(http.StatusOK, method, path, body)
	}
	check("GET", "/databases/db1/cmpxchg?key=a", "")
	check("PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"this.n = 1"}}`)
	check("PATCH", apitest.DocsPath+"?id=a&test=true", `{"Patch":{"Script":"this.n = 1"}}`)
	n.Want(http.StatusOK, "GET", "/databases/db1/cmpxchg?key=a&key=b", "", officialClient...)
	n.Want(http.StatusOK, "GET", "/databases/db1/cmpxchg?startsWith=a", "", officialClient...)
	n.Want(http.StatusOK, "GET", "/databases/db1/cmpxchg?key=a", "", "Raven-Client-Version", "7.2.0", "User-Agent", "node")
	for version, want := range map[string]int{"7.2.10": http.StatusOK, "7.2.1.72": http.StatusNotFound, "5.4.0": http.StatusNotFound} {
		n.Want(want, "GET", "/databases/db1/cmpxchg?key=a", "", "Raven-Client-Version", version, "User-Agent", "", "Connection", "keep-alive")
	}

	for _, url := range []string{"/cmpxchg?key=a", "/revisions?changeVector=a"} {
		resp := lazyGet(n, url, "", officialClient...)
		resp.WantField(t, 404.0, "Results", 0, "StatusCode")
		resp.WantField(t, nil, "Results", 0, "Result")
		if lazyGet(n, url, "", rookeryClient...).Get(t, "Results", 0, "Result") == nil {
			t.Errorf("%s has no Result for the Go client", url)
		}
	}
	resp := lazyGet(n, "/cmpxchg?key=a&key=b", "", "Raven-Client-Version", "4.0.0")
	if strings.Contains(resp.Body, `"Value":null`) {
		t.Errorf("got %s, want no missing values for a version 4 client", resp.Body)
	}
}

func TestOfficialClients_RevalidateMissingDocument(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path, etag = apitest.DocsPath + "?id=a", `"404 Response"`
	cached := append([]string{"If-None-Match", etag}, officialClient...)
	lazyGet(n, path, "", officialClient...).WantField(t, etag, "Results", 0, "Headers", "ETag")
	for _, url := range []string{path, path + "&include=b", path + "&txMode=ClusterWide"} {
		n.Want(http.StatusNotModified, "GET", url, "", cached...)
		lazyGet(n, url, "404 Response", officialClient...).WantField(t, 304.0, "Results", 0, "StatusCode")
	}
	n.Want(http.StatusNotFound, "HEAD", path, "", cached...)
	n.Want(http.StatusNotFound, "GET", path, "", "If-None-Match", etag)
	n.Put("a", "Notes")
	n.Want(http.StatusOK, "GET", path, "", cached...)
}

func TestOfficialClients_GetNoNullModifiedDocument(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Put("a", "Notes")
	check := func(command string, headers []string, want bool) {
		t.Helper()
		resp := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[{`+command+`}]}`, headers...)
		if got := strings.Contains(resp.Body, "ModifiedDocument"); got != want {
			t.Errorf("%s: has ModifiedDocument = %t, want %t", command, got, want)
		}
	}
	const script = `"Type":"PATCH","Patch":{"Script":"this.n = 1"},`
	check(script+`"Id":"a","ReturnDocument":true`, officialClient, true)
	check(script+`"Id":"a"`, rookeryClient, true)
	check(script+`"Id":"a"`, officialClient, false)
	check(script+`"Id":"b","ReturnDocument":true`, officialClient, false)
	check(script+`"Id":"b","CreateIfMissing":{}`, officialClient, false)
	check(`"Type":"JsonPatch","Id":"a","JsonPatch":{"Operations":[{"op":"remove","path":"/n"}]}`, officialClient, false)
}

func TestOfficialClients_GetConcatenatedAttachments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/attachments"
	n.Put("a", "Notes")
	p := n.Want(http.StatusCreated, "PUT", path+"?id=a&name=p", "ppp").Body
	q := n.Want(http.StatusCreated, "PUT", path+"?id=a&name=q", "qq").Body
	check := func(typ, want string) {
		t.Helper()
		body := `{"AttachmentType":"` + typ + `","Attachments":[{"DocumentId":"a","Name":"missing"},
			{"DocumentId":"a","Name":"q"},{"DocumentId":"a","Name":"p"}]}`
		if got := n.Want(http.StatusOK, "POST", path+"/bulk", body, officialClient...).Body; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	check("Document", `{"AttachmentsMetadata":[`+q+`,`+p+`]}qqppp`)
	check("Revision", `{"AttachmentsMetadata":[]}`)
}

// startWithSeries starts a node whose document "a" has the series "T", with entries at 1:00, 3:00
// and 5:00.
func startWithSeries(t *testing.T) *apitest.Node {
	t.Helper()
	n := apitest.Start(t)
	n.Put("a", "Notes")
	for _, hour := range []string{"01", "03", "05"} {
		n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=a",
			`{"Name":"T","Appends":[{"Timestamp":"2026-01-01T`+hour+`:00:00Z","Values":[1]}]}`)
	}
	return n
}

func TestOfficialClients_GetTotalOfWholeSeriesOnly(t *testing.T) {
	t.Parallel()
	n := startWithSeries(t)
	check := func(bounds string, headers []string, want any) {
		t.Helper()
		query := "?docId=a&name=T&" + bounds
		n.Want(http.StatusOK, "GET", apitest.SeriesPath+query, "", headers...).WantField(t, want, "TotalResults")
		n.Want(http.StatusOK, "GET", apitest.SeriesPath+"/ranges"+query, "", headers...).
			WantField(t, want, "Values", "T", 0, "TotalResults")
	}
	check("to=2026-01-01T04:00:00Z", rookeryClient, 2.0)
	check("to=2026-01-01T04:00:00Z", officialClient, nil)
	check("from=2026-01-01T02:00:00Z", officialClient, nil)
	check("from=2026-01-01T01:00:00Z&to=2026-01-01T05:00:00Z", officialClient, 3.0)
	check("pageSize=1", officialClient, 3.0)
	n.Want(http.StatusOK, "GET", apitest.SeriesPath+"?docId=a&name=T&pageSize=1&to=2026-01-01T04:00:00Z", "", officialClient...).
		WantField(t, 2.0, "TotalResults")
}

func TestTimeSeries_RepeatsRequestedBoundsExactly(t *testing.T) {
	t.Parallel()
	n := startWithSeries(t)
	const from, to = "2026-01-01T00:00:00.0007771Z", "2026-01-01T09:00:00.1239999Z"
	const bounds, exact = "&from=" + from + "&to=" + to, `"From":"` + from + `","To":"` + to + `"`
	check := func(method, path, body, want string) {
		t.Helper()
		if got := n.Want(http.StatusOK, method, path, body).Body; !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s in it", path, got, want)
		}
	}
	check("GET", apitest.SeriesPath+"?docId=a&name=T"+bounds, "", exact)
	check("GET", apitest.SeriesPath+"/ranges?docId=a&name=T"+bounds, "", exact)
	check("GET", apitest.DocsPath+"?id=a&timeseries=T"+bounds, "", exact)
	check("POST", apitest.QueriesPath, `{"Query":"from Notes include timeseries('T', '`+from+`', '`+to+`')"}`, exact)
	check("GET", apitest.SeriesPath+"?docId=a&name=T&start=1&pageSize=1"+bounds, "",
		`"From":"2026-01-01T03:00:00.0000000Z","To":"2026-01-01T03:00:00.0000000Z"`)
}
