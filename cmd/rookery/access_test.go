package main

import (
	"io"
	"maps"
	"slices"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/server/config"
)

func TestCommands_DeclareTheirAccess(t *testing.T) {
	cfg, _, err := config.Parse([]string{"--RunInMemory", "--ServerUrl=http://127.0.0.1:0"}, nil, nil)
	must(t, err)
	n, err := startNode(cfg, newLogs(io.Discard, cfg), nil)
	must(t, err)
	defer func() { must(t, n.Kill()) }()
	var served struct {
		Routes []struct{ Method, Path, Needs string }
	}
	must(t, getJSON(t.Context(), n.url+"/debug/routes", &served))
	needs := map[string]string{}
	for _, r := range served.Routes {
		needs[r.Method+" "+r.Path] = r.Needs
	}

	left := maps.Clone(commandsAccess)
	for todo := []*cobra.Command{newRootCommand()}; len(todo) > 0; todo = slices.Concat(todo[1:], todo[0].Commands()) {
		cmd, path := todo[0], pathOf(todo[0])
		if isGroup(cmd) {
			continue
		}
		a, declared := left[path]
		delete(left, path)
		switch {
		case !declared:
			t.Errorf("rookery %s does not say who may run it: add it to commandsAccess in access.go", path)
		case a.route == "":
		case needs[a.route] != a.needs.String():
			t.Errorf("rookery %s declares %q, and %s needs %q", path, a.needs, a.route, needs[a.route])
		case cmd.Flag("cert") == nil:
			t.Errorf("rookery %s calls the API, and takes no credentials: use withCredentials", path)
		}
	}
	for path := range left {
		t.Errorf("commandsAccess has %q, which is no command", path)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
