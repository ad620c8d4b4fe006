package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// administer returns a function that runs a command on a sample database, and checks its exit code and a part of what it says.
func administer(t *testing.T, url string) func(code int, text, command string, args ...string) {
	t.Helper()
	return func(code int, text, command string, args ...string) {
		t.Helper()
		wantOutcome(t, code, text, append(append(strings.Fields(command), url), args...)...)
	}
}

func fileWith(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file.json")
	must(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func TestDatabase_GuardsWhatCannotBeUndone(t *testing.T) {
	url := startSample(t)
	f := administer(t, url)
	f(2, "Add --yes", "database delete")
	f(2, "(now 2)", "document delete-by-query", "from Herons where id() in ('herons/1', 'herons/2')")
	f(2, "(now 3)", "document patch-by-query", "from Herons update { this.Name = null }")
	f(1, "nothing was deleted", "document delete", "herons/1", "herons/9")
	f(1, "last complete replica", "database replica remove", "a", "--yes")
	f(0, "locked", "database lock")
	f(1, "is locked", "database delete", "--yes")
	f(0, `"Name": "Ash"`, "document get", "herons/1")
	for _, command := range []string{"database disable", "database unlock", "database stats", "healthcheck"} {
		administer(t, url+"p")(1, `did you mean "shop"?`, command)
	}
	f(0, "unlocked", "database unlock")
	f(0, "deleted", "database delete", "--yes")
	f(0, "No databases", "database list")
}

func TestDocument_IsStoredAsWritten(t *testing.T) {
	f := administer(t, startSample(t))
	f(0, `"owls/1" saved`, "document put", "owls|", fileWith(t, "\uFEFF"+`{"Z":9007199254740993,"A":1.50}`), "--collection", "Owls")
	f(0, "\"Z\": 9007199254740993,\n  \"A\": 1.50,\n  \"@metadata\": {\n    \"@collection\": \"Owls\"", "document get", "owls/1")
	f(1, "concurrency", "document put", "owls/1", fileWith(t, `{}`), "--collection", "Owls", "--new")
	f(2, "line 2", "document put", "owls/2", fileWith(t, "{\n'a': 1}"))
	f(0, `"A": 2`, "document patch", "owls/1", "this.A = args.n", "-p", "n=2", "--dry-run")
	f(0, `"A": 1.50`, "document get", "owls/1")
	f(0, "saved", "document attachment put", "owls/1", fileWith(t, "<html>"), "--name", "a.html")
	f(0, "<html>", "document attachment get", "owls/1", "a.html") // not taken for the page of another server
	f(0, "Showing the first 1", "document list", "--collection", "Herons", "--limit", "1")
}

func TestConfiguration_ChangesOnlyWhatIsNamed(t *testing.T) {
	f := administer(t, startSample(t))
	f(0, "saved", "revision configure", "--keep", "5")
	f(0, "saved", "revision configure", "--collection", "Owls", "--disable")
	f(0, `{"Collections":{"Owls":{"Disabled":true}},"Default":{"Disabled":false,"MinimumRevisionsToKeep":5,"PurgeOnDelete":false}}`, "revision configure", "--purge-on-delete=false")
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
	url := startSample(t)
	f := administer(t, url)
	f(0, "saved", "index put", fileWith(t, "map('Herons', h => ({ Name: h.Name }))"), "--name", "Names")
	f(0, "paused", "index pause", "Names")
	f(0, "patched", "document patch", "herons/1", "this.Name = 'Elm'") // from now on, all that needs the index waits

	_, id := outcome(t, "", "document", "delete-by-query", url, "from index Names", "--yes", "--no-wait")
	id = strings.TrimSpace(id)
	f(1, "still running", "operation wait", id, "--timeout", "1ms")
	f(0, "canceled", "operation cancel", id)
	f(1, "was canceled", "operation wait", id)

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f(1, "killed", "query", "from index Names", "--wait", "10m")
	}()
	var running struct{ ID json.Number }
	for running.ID == "" {
		out, _, err := run(t, "", "operation", "queries", url)
		must(t, err)
		_ = json.Unmarshal([]byte(out), &running) // empty until the query has arrived
	}
	f(0, "killed", "operation kill-query", running.ID.String())
	<-ended
}
