package main

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestDatabase_GuardsIrreversibleChanges(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	f := program.ExpectAt(t, url)
	f(2, "Add --yes", "database delete")
	f(2, "(now 2)", "document delete-by-query", "from Herons where id() in ('herons/1', 'herons/2')")
	f(2, "(now 3)", "document patch-by-query", "from Herons update { this.Name = null }")
	f(1, "nothing was deleted", "document delete", "herons/1", "herons/9")
	f(1, "last complete replica", "database replica remove", "a", "--yes")
	f(0, "locked", "database lock")
	f(1, "is locked", "database delete", "--yes")
	f(0, `"Name": "Ash"`, "document get", "herons/1")
	for _, command := range []string{"database disable", "database unlock", "database stats", "healthcheck"} {
		program.ExpectAt(t, url+"p")(1, `did you mean "shop"?`, command)
	}
	f(0, "unlocked", "database unlock")
	f(0, "deleted", "database delete", "--yes")
	f(0, "No databases", "database list")
}

func TestConfiguration_ChangesOnlyGivenValues(t *testing.T) {
	t.Parallel()
	f := program.ExpectAt(t, clitest.StartSample(t))
	f(0, "saved", "revision configure", "--keep", "5")
	f(0, "saved", "revision configure", "--collection", "Owls", "--disable")
	f(0, `{"Collections":{"Owls":{"Disabled":true}},"Default":{"Disabled":false,"MinimumRevisionsToKeep":5,"PurgeOnDelete":false}}`,
		"revision configure", "--purge-on-delete=false")
	f(0, "deleted", "document delete", "herons/1")
	f(0, "herons/1", "revision bin")
	f(1, "is the deletion", "revision restore", "herons/1", "1")
	f(0, "restored", "revision restore", "herons/1", "2")
	f(0, "Ash", "document get", "herons/1")

	const loop = "for (let i = 0; i < 30000; i++) this.N = i"
	f(2, "is not an integer", "settings set", "Patching.MaxStepsForScript", "many")
	f(0, "saved", "settings set", "patching.maxstepsforscript", "100000")
	f(1, "steps", "document patch", "herons/2", loop)
	f(0, "reloaded", "settings set", "Patching.MaxTimeForScriptInMs", "30000", "--reload")
	f(0, "patched", "document patch", "herons/2", loop)
	f(0, "100000", "settings get", "Patching.MaxStepsForScript")
	f(2, "when it starts", "settings set", "DataDir", "x")

	f(0, "saved", "database time-series set", "Herons", "ByHour", "--aggregate", "1h")
	f(0, "saved", "database time-series set", "Herons", "ByHour", "--keep", "2mo")
	f(0, "Herons,ByHour,1h,2mo", "database time-series list", "-o", "csv")

	f(0, "saved", "compare-exchange put", "k", "1")
	f(1, "nothing was changed", "compare-exchange put", "k", "2")
	f(1, "nothing was deleted", "compare-exchange delete", "k", "--index", "1")
	f(0, "set to 9", "identity set", "n", "9")
	f(1, "already at 9", "identity set", "n", "3")
}

func TestOperation_CancelsAndKills(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	f := program.ExpectAt(t, url)
	f(0, "saved", "index put", clitest.TempFile(t, "map('Herons', h => ({ Name: h.Name }))"), "--name", "Names")
	f(0, "paused", "index pause", "Names")
	// From here on, everything that needs the paused index blocks.
	f(0, "patched", "document patch", "herons/1", "this.Name = 'Elm'")

	_, id := program.Outcome(t, "", "document", "delete-by-query", url, "from index Names", "--yes", "--no-wait")
	id = strings.TrimSpace(id)
	f(1, "still running", "operation wait", id, "--timeout", "1ms")
	f(0, "canceled", "operation cancel", id)
	f(1, "was canceled", "operation wait", id)

	done := make(chan struct{})
	go func() {
		defer close(done)
		f(1, "killed", "query", "from index Names", "--wait", "10m")
	}()
	var running struct{ ID json.Number }
	for running.ID == "" {
		out, _, err := program.Run(t, "", "operation", "queries", url)
		clitest.Must(t, err)
		_ = json.Unmarshal([]byte(out), &running) // The output is empty until the query reaches the server.
	}
	f(0, "killed", "operation kill-query", running.ID.String())
	<-done
}

func TestIndex_PutsShowsAndRemoves(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	f := func(in, wantOut, wantNotes string, args ...string) {
		t.Helper()
		out, notes, err := program.Run(t, in, append([]string{"index", args[0], address}, args[1:]...)...)
		if err != nil || !strings.Contains(out, wantOut) || !strings.Contains(notes, wantNotes) {
			t.Errorf("index %q: stdout %q, stderr %q, error %v; want stdout to contain %q and stderr %q", args, out, notes, err, wantOut, wantNotes)
		}
	}
	expectError := func(in, want string, args ...string) {
		t.Helper()
		if _, _, err := program.Run(t, in, append([]string{"index", args[0], address}, args[1:]...)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", args, err, want)
		}
	}
	const heavy = "map('Herons', h => { if (h.Weight === 2) throw 'too heavy'; return { Weight: h.Weight }; })"
	expectError(heavy, "--name", "put", "-")
	expectError("{", "unexpected end", "put", "-")
	expectError("from h in docs.Herons select h.", "line 1", "put", "-", "--name", "X")
	f(heavy, "", "index Herons/ByWeight saved", "put", "-", "--name", "Herons/ByWeight")
	if _, _, err := program.Run(t, "", "query", address, "from index 'Herons/ByWeight'", "--wait", "15s"); err != nil && !strings.Contains(err.Error(), "in the Error state") {
		// A third of the documents fail to index, so the index may already be in the Error state,
		// which is also acceptable.
		t.Log(err)
	}
	f("", "Herons/ByWeight,JavaScriptMap,", "", "list", "-o", "csv")
	f("", "herons/2", "", "errors", "Herons/ByWeight", "-o", "table")
	f("", "too heavy", "", "errors")

	definition, _, err := program.Run(t, "", "index", "show", address, "herons/byweight")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(definition, "h => {") {
		t.Errorf("index show printed %s, want the map as it was written", definition)
	}
	f("", "", "index Herons/ByWeight reset", "reset", "Herons/ByWeight")
	expectError("", "None", "delete", "Herons/ByWeight", "None")
	f("", "", "index Herons/ByWeight deleted", "delete", "Herons/ByWeight")
	expectError("", "Herons/ByWeight", "show", "Herons/ByWeight")
	f("["+definition+"]", "", "index Herons/ByWeight saved", "put", "-")
}

func TestSubscribe_OnASecuredServer(t *testing.T) {
	if testing.Short() {
		t.Skip("creates certificates")
	}
	dir, f := t.TempDir(), program.Matcher(t)
	secure, _, _ := clitest.StartSecured(t, dir)
	admin := cli.Credentials{CertFile: filepath.Join(dir, "certificates", "admin.pem"), CAFile: filepath.Join(dir, "certificates", "ca.pem")}
	ctx, err := admin.Attach(t.Context())
	clitest.Must(t, err)
	_, err = cli.Call(ctx, http.MethodPut, secure+"/admin/databases?name=shop", `{"DatabaseName":"shop"}`)
	clitest.Must(t, err)
	_, err = cli.Call(ctx, http.MethodPut, secure+"/databases/shop/docs?id=herons/1", `{"Name":"Ash"}`)
	clitest.Must(t, err)
	t.Setenv("ROOKERY_CA", admin.CAFile)
	args := []string{"subscribe", secure + "/shop", "from @all_docs", "--until-caught-up"}
	f(`^error: `, args...)
	f(`^\{"Name":"Ash"[^\n]*\n$`, append(args, "--cert", admin.CertFile)...)
	t.Setenv("ROOKERY_API_KEY", f(`rk1-`, "api-key", "create", secure, "worker", "--access", "shop=ReadWrite", "--cert", admin.CertFile))
	f(`^\{"Name":"Ash"[^\n]*\n$`, args...)
}
