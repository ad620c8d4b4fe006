package main

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

// Destructive commands need --yes, and refuse to delete the last replica or a locked database.
//
// In this file, the arguments of expect are the exit code, text that the output must contain, the
// command, and its arguments after the URL.
func TestDatabase_GuardsIrreversibleChanges(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	expect := program.ExpectAt(t, url)
	expect(2, "Add --yes", "database delete")
	expect(2, "(now 2)", "document delete-by-query", "from Herons where id() in ('herons/1', 'herons/2')")
	expect(2, "(now 3)", "document patch-by-query", "from Herons update { this.Name = null }")
	expect(1, "nothing was deleted", "document delete", "herons/1", "herons/9")
	expect(1, "last complete replica", "database replica remove", "a", "--yes")
	expect(0, "locked", "database lock")
	expect(1, "is locked", "database delete", "--yes")
	expect(0, `"Name": "Ash"`, "document get", "herons/1")
	for _, command := range []string{"database disable", "database unlock", "database stats", "healthcheck"} {
		// The URL names the misspelled database "shopp".
		program.ExpectAt(t, url+"p")(1, `did you mean "shop"?`, command)
	}
	expect(0, "unlocked", "database unlock")
	expect(0, "deleted", "database delete", "--yes")
	expect(0, "No databases", "database list")
}

func TestDatabaseReload_FailsIfDatabaseDoesNotLoad(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cfg, _, err := config.Parse([]string{"--ServerUrl=http://127.0.0.1:0", "--DataDir=" + dir}, nil, os.ReadFile)
	clitest.Must(t, err)
	start := func() *launch.Node {
		n, err := launch.Start(launch.Options{Config: cfg, Logs: logbuffer.New(slog.DiscardHandler, slog.LevelError)})
		clitest.Must(t, err)
		return n
	}
	n := start()
	program.Expect(t, 0, "shop", "database", "create", n.URL+"/shop")
	program.Expect(t, 0, "reloaded", "database", "reload", n.URL+"/shop")
	clitest.Must(t, n.Stop())
	clitest.Must(t, os.RemoveAll(filepath.Join(dir, "Databases")))
	n = start()
	defer func() { clitest.Must(t, n.Stop()) }()
	program.Expect(t, 1, "files are missing", "database", "reload", n.URL+"/shop")
}

// A command that changes one part of a configuration keeps the rest. Revisions are numbered from
// the newest, so revision 1 of a deleted document is the deletion.
func TestConfiguration_ChangesOnlyGivenValues(t *testing.T) {
	t.Parallel()
	expect := program.ExpectAt(t, clitest.StartSample(t))
	expect(0, "saved", "revision configure", "--keep", "5")
	expect(0, "saved", "revision configure", "--collection", "Owls", "--disable")
	expect(0, `{"Collections":{"Owls":{"Disabled":true}},"Default":{"Disabled":false,"MinimumRevisionsToKeep":5,"PurgeOnDelete":false}}`,
		"revision configure", "--purge-on-delete=false")
	expect(0, "deleted", "document delete", "herons/1")
	expect(0, "herons/1", "revision bin")
	expect(1, "is the deletion", "revision restore", "herons/1", "1")
	expect(0, "restored", "revision restore", "herons/1", "2")
	expect(0, "Ash", "document get", "herons/1")

	// This script exceeds Patching.MaxStepsForScript until a reload applies the raised limit.
	const loop = "for (let i = 0; i < 30000; i++) this.N = i"
	expect(2, "is not an integer", "settings set", "Patching.MaxStepsForScript", "many")
	expect(0, "saved", "settings set", "patching.maxstepsforscript", "100000")
	expect(1, "steps", "document patch", "herons/2", loop)
	expect(0, "reloaded", "settings set", "Patching.MaxTimeForScriptInMs", "30000", "--reload")
	expect(0, "patched", "document patch", "herons/2", loop)
	expect(0, "100000", "settings get", "Patching.MaxStepsForScript")
	expect(2, "when it starts", "settings set", "DataDir", "x")

	expect(0, "saved", "database time-series set", "Herons", "ByHour", "--aggregate", "1h")
	expect(0, "saved", "database time-series set", "Herons", "ByHour", "--keep", "2mo")
	expect(0, "Herons,ByHour,1h,2mo", "database time-series list", "-o", "csv")

	expect(0, "saved", "compare-exchange put", "k", "1")
	expect(1, "nothing was changed", "compare-exchange put", "k", "2")
	expect(1, "nothing was deleted", "compare-exchange delete", "k", "--index", "1")
	expect(0, "set to 9", "identity set", "n", "9")
	expect(1, "already at 9", "identity set", "n", "3")
}

func TestOperation_CancelsOperationAndKillsQuery(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	expect := program.ExpectAt(t, url)
	expect(0, "saved", "index put", clitest.TempFile(t, "map('Herons', h => ({ Name: h.Name }))"), "--name", "Names")
	expect(0, "paused", "index pause", "Names")
	// This patch leaves the paused index stale, so every later command that waits for the index
	// blocks.
	expect(0, "patched", "document patch", "herons/1", "this.Name = 'Elm'")

	_, id := program.RunCombined(t, "", "document", "delete-by-query", url, "from index Names", "--yes", "--no-wait")
	id = strings.TrimSpace(id)
	expect(1, "still running", "operation wait", id, "--timeout", "1ms")
	expect(0, "canceled", "operation cancel", id)
	expect(1, "was canceled", "operation wait", id)

	done := make(chan struct{})
	go func() {
		defer close(done)
		expect(1, "killed", "query", "from index Names", "--wait", "10m")
	}()
	var running struct{ ID json.Number }
	for running.ID == "" {
		out, _, err := program.Run(t, "", "operation", "queries", url)
		clitest.Must(t, err)
		_ = json.Unmarshal([]byte(out), &running) // The output is empty until the query reaches the server.
	}
	expect(0, "killed", "operation kill-query", running.ID.String())
	<-done

	expect(0, "delete,from index 'Names'", "operation shapes", "-o", "csv")
	expect(2, "at least 1", "operation shapes", "--limit", "0")
	expect(0, "reloaded", "settings set", "Monitoring.SlowQueryInMs", "0", "--reload")
	expect(0, "Elm", "query", "from Herons where id() = 'herons/1'")
	expect(0, "from Herons where id() = ?", "operation slow-queries", "-o", "csv")
	expect(0, "saved", "index put", clitest.TempFile(t, "map('Herons', h => ({ Name: h.Name }))"), "--name", "Names2")
	expect(0, "Elm", "query", "from index Names", "--wait", "10m")
	expect(0, "Elm", "query", "from index Names2", "--wait", "10m")
	expect(0, "CoveredIndex,Names2,rookery index delete", "operation advice", "-o", "csv")
}

func TestUnique_SwitchesTheModeOnRequest(t *testing.T) {
	t.Parallel()
	expect := program.ExpectAt(t, clitest.StartSample(t))
	expect(2, "--make-strict", "unique add", "Nests", "Number")
	expect(0, "added", "unique add", "Nests", "Number", "--make-strict")
	expect(0, "removed", "unique remove", "Nests/Number")
	expect(0, `Did you mean "Name"?`, "unique add", "Herons", "name", "--dry-run")
	expect(0, "saved", "settings unset", "Consistency.Mode", "--force")
	expect(0, "Available", "settings get", "Consistency.Mode")
}

// The map throws for herons/2, which gives the index an error to list. The output of "index show"
// is valid input for "index put".
func TestIndex_PutsShowsAndRemoves(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	expectOutput := func(stdin, wantOut, wantStderr string, args ...string) {
		t.Helper()
		out, stderr, err := program.Run(t, stdin, append([]string{"index", args[0], address}, args[1:]...)...)
		if err != nil || !strings.Contains(out, wantOut) || !strings.Contains(stderr, wantStderr) {
			t.Errorf("index %q: stdout %q, stderr %q, error %v; want stdout to contain %q and stderr %q", args, out, stderr, err, wantOut, wantStderr)
		}
	}
	expectError := func(stdin, want string, args ...string) {
		t.Helper()
		if _, _, err := program.Run(t, stdin, append([]string{"index", args[0], address}, args[1:]...)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", args, err, want)
		}
	}
	const heavy = "map('Herons', h => { if (h.Weight === 2) throw 'too heavy'; return { Weight: h.Weight }; })"
	expectError(heavy, "--name", "put", "-")
	expectError("{", "unexpected end", "put", "-")
	expectError("from h in docs.Herons select h.", "line 1", "put", "-", "--name", "X")
	expectOutput(heavy, "", "index Herons/ByWeight saved", "put", "-", "--name", "Herons/ByWeight")
	if _, _, err := program.Run(t, "", "query", address, "from index 'Herons/ByWeight'", "--wait", "15s"); err != nil && !strings.Contains(err.Error(), "in the Error state") {
		// The query only serves to wait for indexing, so an error does not fail the test. A third
		// of the documents fail to index, so an error that the index is in the Error state is not
		// even logged.
		t.Log(err)
	}
	expectOutput("", "Herons/ByWeight,JavaScriptMap,", "", "list", "-o", "csv")
	expectOutput("", "herons/2", "", "errors", "Herons/ByWeight", "-o", "table")
	expectOutput("", "too heavy", "", "errors")

	definition, _, err := program.Run(t, "", "index", "show", address, "herons/byweight")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(definition, "h => {") {
		t.Errorf("index show printed %s, want the map as it was written", definition)
	}
	expectOutput("", "", "index Herons/ByWeight reset", "reset", "Herons/ByWeight")
	// A delete that also names the missing index "None" must delete nothing.
	expectError("", "None", "delete", "Herons/ByWeight", "None")
	expectOutput("", "", "index Herons/ByWeight deleted", "delete", "Herons/ByWeight")
	expectError("", "Herons/ByWeight", "show", "Herons/ByWeight")
	expectOutput("["+definition+"]", "", "index Herons/ByWeight saved", "put", "-")
}

func TestSubscribe_AuthenticatesWithCertificateOrAPIKey(t *testing.T) {
	if testing.Short() {
		t.Skip("creates certificates")
	}
	dir, expectMatch := t.TempDir(), program.Matcher(t)
	httpsURL, _, _ := clitest.StartSecured(t, dir)
	admin := cli.Credentials{CertFile: filepath.Join(dir, "certificates", "admin.pem"), CAFile: filepath.Join(dir, "certificates", "ca.pem")}
	ctx, err := admin.Attach(t.Context())
	clitest.Must(t, err)
	_, err = cli.Call(ctx, http.MethodPut, httpsURL+"/admin/databases?name=shop", `{"DatabaseName":"shop"}`)
	clitest.Must(t, err)
	_, err = cli.Call(ctx, http.MethodPut, httpsURL+"/databases/shop/docs?id=herons/1", `{"Name":"Ash"}`)
	clitest.Must(t, err)
	t.Setenv("ROOKERY_CA", admin.CAFile)
	args := []string{"subscribe", httpsURL + "/shop", "from @all_docs", "--until-caught-up"}
	expectMatch(`^error: `, args...)
	expectMatch(`^\{"Name":"Ash"[^\n]*\n$`, append(args, "--cert", admin.CertFile)...)
	t.Setenv("ROOKERY_API_KEY", expectMatch(`rk1-`, "api-key", "create", httpsURL, "worker", "--access", "shop=ReadWrite", "--cert", admin.CertFile))
	expectMatch(`^\{"Name":"Ash"[^\n]*\n$`, args...)
}
