package monitorapi_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Three clients watch the traffic: one watches all requests, one only the requests to the database
// "other", and one never reads, which must not delay the others.
func TestTrafficWatch_ReportsEveryRequest(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	nextMessage, nextMessageOfOtherDB := n.OpenSocket("/admin/traffic-watch"), n.OpenSocket("/admin/traffic-watch?resourceName=other")
	stalled := n.OpenStalledSocket("/admin/traffic-watch")
	defer func() { _ = stalled.Close() }()
	waitForWatchers(n, 3)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"a":1}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users"}`)
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=none", "")
	text := apitest.ReadUntil(nextMessage, `/databases/db1/docs?id=a"`)
	for _, substring := range []string{
		`"HttpMethod":"PUT"`, `"ResponseStatusCode":201`, `"DatabaseName":"db1"`, `"RequestSizeInBytes":7`, `"ClientIP":"127.0.0.1"`,
	} {
		if !strings.Contains(text, substring) {
			t.Errorf("%s is missing from the traffic message %s", substring, text)
		}
	}
	if !strings.Contains(text, `"CustomInfo":"from Users"`) {
		apitest.ReadUntil(nextMessage, `"CustomInfo":"from Users"`)
	}
	n.Want(http.StatusNoContent, "POST", "/databases/db1/bulk_insert", `[{"Type":"PUT","Id":"c","Document":{}}]`)
	if got := apitest.ReadUntil(nextMessage, "bulk_insert"); !strings.Contains(got, `"ResponseStatusCode":204`) {
		t.Errorf("record of a bulk insert = %s, want the status 204", got)
	}
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/queries", `{"Query":"from Users where"}`)
	apitest.ReadUntil(nextMessage, `"CustomInfo":"from Users where"`)
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users where id() = 'x`+strings.Repeat("y", 3000)+`'"}`)
	if got := apitest.ReadUntil(nextMessage, "xyyy"); strings.Count(got, `"IsCut":true`) != 1 || strings.Contains(got, strings.Repeat("y", 2048)) {
		t.Errorf("record of a long query = %s, want it truncated and marked with IsCut", got)
	}
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=other", `{"DatabaseName":"other"}`)
	n.Want(http.StatusOK, "GET", "/databases/other/docs", "")
	if got := apitest.ReadUntil(nextMessageOfOtherDB, "Requests"); strings.Contains(got, "db1") || !strings.Contains(got, "/databases/other/docs") {
		t.Errorf("traffic of the database other = %s, want only its own requests", got)
	}
}

// waitForWatchers waits until the traffic watch has want clients.
func waitForWatchers(n *apitest.Node, want int64) {
	n.T.Helper()
	for n.Handler.TrafficWatchers() != want {
		if n.T.Context().Err() != nil {
			n.T.Fatal("the traffic watchers did not connect")
		}
	}
}

func TestLogs_AreWatchedAndConfigured(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	const configPath = "/admin/logs/configuration"
	n.Want(http.StatusOK, "GET", configPath, "").WantField(t, "Operations", "CurrentMode")
	n.Want(http.StatusNoContent, "POST", configPath, `{"Mode":"Information","RetentionTime":"1000.00:00:00","RetentionSize":1048576,"Compress":true}`)
	resp := n.Want(http.StatusOK, "GET", configPath, "")
	resp.WantField(t, "Information", "CurrentMode")
	resp.WantField(t, "Operations", "Mode")
	resp.WantField(t, "1000.00:00:00", "RetentionTime")
	resp.WantField(t, 1048576.0, "RetentionSize")
	resp.WantField(t, true, "Compress")
	n.Want(http.StatusBadRequest, "POST", configPath, `{"Mode":"Loud"}`).WantError(t, "BadRequestException", "None, Operations or Information")
	n.Want(http.StatusNotImplemented, "POST", configPath, `{"Mode":"None","Persist":true}`)
	n.Want(http.StatusNotImplemented, "POST", configPath, `{"Logs":{"MinLevel":"Warn","Filters":[{"Action":"Ignore"}]}}`)
	n.Want(http.StatusBadRequest, "POST", configPath, `{"Logs":{"MinLevel":"Loud"}}`)
	for _, level := range []string{"Error", "Warn", "Info"} {
		n.Want(http.StatusNoContent, "POST", configPath, `{"Logs":{"MinLevel":"`+level+`"}}`)
		n.Want(http.StatusOK, "GET", configPath, "").WantField(t, level, "Logs", "CurrentMinLevel")
	}

	nextMessage := n.OpenSocket("/admin/logs/watch")
	n.Log.Info("something happens", "db", "db1")
	apitest.ReadUntil(nextMessage, `msg=\"something happens\" db=db1`)
	files := n.GetArchive("/admin/logs/download")
	if !strings.Contains(files["log.txt"], "something happens") {
		t.Errorf("downloaded files = %v, want log.txt with the logged message", files)
	}
	if files = n.GetArchive("/admin/logs/download?to=2000-01-01T00:00:00Z"); files["log.txt"] != "" {
		t.Errorf("got log lines outside the time range: %v", files)
	}
	n.Want(http.StatusBadRequest, "GET", "/admin/logs/download?from=yesterday", "").WantError(t, "BadRequestException", "yesterday")
}

func TestMetrics_ReportNodeActivity(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	nextMessage := n.OpenSocket("/admin/stats/live")
	nextMessage()
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"a":1}`)
	text := apitest.ReadUntil(nextMessage, `"Documents":1`)
	var got struct {
		Memory    struct{ Parts []any }
		Requests  struct{ Total, PerSecond, P99 float64 }
		IO        []struct{ Type string }
		Databases []struct{ Name string }
	}
	if err := json.Unmarshal([]byte(text), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Memory.Parts) == 0 || got.Requests.Total < 2 || len(got.Databases) != 1 || got.Databases[0].Name != "db1" {
		t.Errorf("metrics = %s, want memory parts, at least 2 requests and the database db1", text)
	}
	n.Want(http.StatusOK, "GET", "/admin/stats", "").WantField(t, "db1", "Databases", 0, "Name")
}

// StartBlockedQuery leaves an auto-index paused and stale, with one of two users indexed. The live
// statistics must show that state, and then show the index catching up after indexing is resumed.
func TestLiveStats_FollowIndexes(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	nextMessage := n.OpenSocket("/databases/db1/stats/live")
	if got := nextMessage(); got != `{"CountOfDocuments":0,"LastEtag":0,"Indexed":0,"WritesQueued":0,"Indexes":[]}` {
		t.Errorf("statistics of an empty database = %s, want all zero", got)
	}
	response := n.StartBlockedQuery()
	apitest.ReadUntil(nextMessage, `"Name":"Auto/Users/ByName","State":"Normal","Paused":true,"Stale":true,"Entries":1,"Errors":0`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/start", "")
	apitest.ReadUntil(nextMessage, `"Paused":false,"Stale":false,"Entries":2`)
	<-response
}

// The expected strings hold a setting's value, default and source, separated by spaces. The
// password is masked and has an empty default.
func TestSettings_ReportSource(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Cluster.OperationTimeoutInSec=7")
	valueDefaultSource := func(path, key string) string {
		t.Helper()
		var decoded struct {
			Settings []struct{ Key, Value, Default, Source string }
		}
		if err := json.Unmarshal([]byte(n.Want(http.StatusOK, "GET", path, "").Body), &decoded); err != nil {
			t.Fatal(err)
		}
		for _, s := range decoded.Settings {
			if s.Key == key {
				return strings.Join([]string{s.Value, s.Default, s.Source}, " ")
			}
		}
		return "missing"
	}
	wantSetting := func(path, key, want string) {
		t.Helper()
		if got := valueDefaultSource(path, key); got != want {
			t.Errorf("%s of %s: got %q, want %q", key, path, got, want)
		}
	}
	const nodePath, databasePath = "/admin/configuration/settings", "/databases/db1/admin/configuration/settings"
	wantSetting(nodePath, "Cluster.OperationTimeoutInSec", "7 15 CommandLine")
	wantSetting(nodePath, "RunInMemory", "false false Default")
	n.Want(http.StatusNoContent, "PUT", databasePath, `{"Indexing.MapTimeoutInSec":"9","Etl.Sql.Password":"hidden"}`)
	wantSetting(databasePath, "Cluster.OperationTimeoutInSec", "7 15 CommandLine")
	wantSetting(databasePath, "Etl.Sql.Password", "***  DatabaseRecord")
	if got := valueDefaultSource(databasePath, "Indexing.MapTimeoutInSec"); !strings.HasPrefix(got, "9 ") || !strings.HasSuffix(got, "DatabaseRecord") {
		t.Errorf("overridden setting = %q, want the value 9 from DatabaseRecord", got)
	}
}

// Settings that a database overrides take effect the next time that it is loaded. The test lowers
// the limit on script steps to 10, so a script with 20 loop iterations still succeeds before the
// reload, and fails after it. An override that cannot apply to a database, here DataDir, is
// accepted and listed as well.
func TestSettings_DatabaseOverridesApplyAfterReload(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const settingsPath = "/databases/db1/admin/configuration/settings"
	const twentySteps = `{"Patch":{"Script":"for (let i = 0; i < 20; i++);"}}`
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusBadRequest, "PUT", settingsPath, `{"patching.maxstepsforscript":"many"}`).WantError(t, "BadRequestException", "Patching.MaxStepsForScript")
	n.Want(http.StatusNoContent, "PUT", settingsPath, `{"patching.maxstepsforscript":"10","DataDir":"elsewhere"}`)
	body := n.Want(http.StatusOK, "GET", settingsPath, "").Body
	for _, want := range []string{
		`{"Key":"Patching.MaxStepsForScript","Value":"10","Default":"10000","Source":"DatabaseRecord",`,
		`{"Key":"DataDir","Value":"elsewhere","Default":"rookery-data","Source":"DatabaseRecord",`,
	} {
		if !strings.Contains(body, want) {
			t.Errorf("%s is missing from %s", want, body)
		}
	}
	n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a", twentySteps)
	for _, action := range []string{"disable", "enable"} {
		n.Want(http.StatusOK, "POST", "/admin/databases/"+action, `{"DatabaseNames":["db1"]}`)
	}
	n.Want(http.StatusInternalServerError, "PATCH", apitest.DocsPath+"?id=a", twentySteps).WantError(t, "JavaScriptException", "10 steps")
}

// The debug package must contain every file that it lists, and no document or secret. The files of
// a database that does not exist hold an error message. The binary heap profile is not searched for
// leaks.
func TestInfoPackage_OmitsDocumentsAndSecrets(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"Name":"Confidential","@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users where Name = 'x'","WaitForNonStaleResults":true}`)
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/settings", `{"Etl.Sql.Password":"hidden"}`)
	for path, want := range map[string][]string{
		"/admin/debug/info-package": {
			"version.json", "settings.json", "goroutines.txt", "log.txt", "databases/db1/index-stats.json", "databases/db1/storage.json",
		},
		"/databases/db1/debug/info-package":       {"stats.json", "indexes.json", "io.ndjson"},
		"/admin/debug/info-package?database=none": {"version.json", "databases/none/stats.json"},
	} {
		files := n.GetArchive(path)
		query := "?list=true"
		if strings.Contains(path, "?") {
			query = "&list=true"
		}
		listed, _ := n.Want(http.StatusOK, "GET", path+query, "").Get(t, "Files").([]any)
		if len(listed) != len(files) {
			t.Errorf("%s: the archive has %d files, but list=true names %d; want the same number", path, len(files), len(listed))
		}
		for _, name := range want {
			if _, ok := files[name]; !ok {
				t.Errorf("%s has no %s", path, name)
			}
		}
		for name, text := range files {
			if failed := strings.HasPrefix(text, "error:"); failed != strings.HasPrefix(name, "databases/none/") {
				t.Errorf("%s: %s is %.200s, want an error if and only if the file belongs to the missing database", path, name, text)
			}
			if name != "heap.pprof" && slices.ContainsFunc([]string{"Confidential", "hidden"}, func(s string) bool { return strings.Contains(text, s) }) {
				t.Errorf("%s: %s leaks a document or secret: %s", path, name, text)
			}
		}
	}
}
