package taskapi_test

import (
	"encoding/json"
	"net/http"
	"path"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
)

// fileSchema returns the node's schema for the definition file with the given path.
func fileSchema(n *apitest.Node, file string) *jsonschema.Schema {
	n.T.Helper()
	kind := path.Dir(file)
	if kind == "settings" {
		kind = strings.TrimSuffix(path.Base(file), ".json")
	}
	compiler := jsonschema.NewCompiler()
	doc := n.Want(http.StatusOK, "GET", "/definition-schema?kind="+kind, "").Get(n.T)
	if err := compiler.AddResource("schema.json", doc); err != nil {
		n.T.Fatal(err)
	}
	return compiler.MustCompile("schema.json")
}

// checkSchemas checks that each exported file is valid, that $schema does not count as a change,
// and that the schema rejects an unknown property exactly if the server does.
func checkSchemas(n *apitest.Node) {
	n.T.Helper()
	for _, exported := range n.Want(http.StatusOK, "GET", definitionsPath, "").Get(n.T, "Definitions").([]any) {
		file := exported.(map[string]any)["File"].(string)
		definition := exported.(map[string]any)["Definition"].(map[string]any)
		schema := fileSchema(n, file)
		dryRun := func() string {
			text, _ := json.Marshal(definition) // It was decoded from JSON.
			return n.Want(http.StatusOK, "POST", definitionsPath+"?dryRun=true", definitionsBody(file, string(text))).Body
		}

		definition["$schema"] = "schema.json"
		if err := schema.Validate(definition); err != nil {
			n.T.Errorf("%s: %v", file, err)
		}
		if plan := dryRun(); strings.Contains(plan, `"File":"`+file) {
			n.T.Errorf("%s with $schema: plan = %s, want no change", file, plan)
		}

		definition["Unknown"] = "x"
		refused := strings.Contains(dryRun(), `"Action":"Refused"`)
		if err := schema.Validate(definition); (err != nil) != refused {
			n.T.Errorf("%s with an unknown property: the schema reports %v, but refused = %t", file, err, refused)
		}
	}
}

// The round trip tests call checkSchemas for the other kinds.
func TestDefinitionSchemas_CoverAllSettings(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for name := range dbdef.PolicyFields {
		n.Want(http.StatusOK, "POST", definitionsPath, definitionsBody("settings/"+name+".json", `{}`)).WantField(t, true, "Applied")
	}
	checkSchemas(n)
}

func TestDefinitionSchemas_RejectInvalidFiles(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for file, definition := range map[string]map[string]any{
		"indexes/a.json":          {"Name": "a", "Maps": "not an array"},
		"hubs/a.json":             {"Mode": "HubToSink"},
		"subscriptions/a.json":    {"Name": "a", "Query": "from Orders", "RetryAfter": "5s"},
		"settings/revisions.json": {"Default": map[string]any{"PurgeOnDelete": "yes"}},
	} {
		if fileSchema(n, file).Validate(definition) == nil {
			t.Errorf("%s: the schema accepts %v", file, definition)
		}
	}
}
