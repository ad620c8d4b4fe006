package taskapi_test

import (
	"cmp"
	"encoding/json"
	"net/http"
	"path"
	"reflect"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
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
// and that the schema rejects an unknown property exactly if the server refuses it or warns.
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
		if plan := dryRun(); strings.Contains(plan, `"File":"`+file) || strings.Contains(plan, "Warnings") {
			n.T.Errorf("%s with $schema: plan = %s, want no change", file, plan)
		}

		definition["Unknown"] = "x"
		plan := dryRun()
		reported := strings.Contains(plan, `"Action":"Refused"`) || strings.Contains(plan, "Warnings")
		if err := schema.Validate(definition); (err != nil) != reported {
			n.T.Errorf("%s with an unknown property: the schema reports %v, but the plan is %s", file, err, plan)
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
		"hubs/b.json":             {"Name": nil},
		"sinks/a.json":            {"Name": "a", "ConnectionStringName": "c"},
		"subscriptions/b.json":    {"Name": "a", "Query": nil},
		"hubs/a.json":             {"Mode": "HubToSink"},
		"subscriptions/a.json":    {"Name": "a", "Query": "from Orders", "RetryAfter": "5s"},
		"settings/revisions.json": {"Default": map[string]any{"PurgeOnDelete": "yes"}},
	} {
		if fileSchema(n, file).Validate(definition) == nil {
			t.Errorf("%s: the schema accepts %v", file, definition)
		}
	}
}

func TestDefinitions_WarnAboutIgnoredProperties(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	f := func(file, text, want string) {
		t.Helper()
		body := definitionsBody(file, text)
		n.Want(http.StatusOK, "POST", definitionsPath, body).WantField(t, true, "Applied")
		plan := n.Want(http.StatusOK, "POST", definitionsPath+"?dryRun=true", body).Body
		if !strings.Contains(plan, file+": property "+want) || strings.Contains(plan, `"Update"`) {
			t.Errorf("%s: plan = %.400s, want no update and a warning about %s", text, plan, want)
		}
		var definition any
		if err := json.Unmarshal([]byte(text), &definition); err != nil {
			t.Fatal(err)
		}
		if fileSchema(n, file).Validate(definition) == nil {
			t.Errorf("the schema accepts %s", text)
		}
	}
	f("subscriptions/a.json", `{"Name":"a","Query":"from U","Disabled":"true"}`, "Disabled")
	f("subscriptions/b.json", `{"Name":"b","Query":"from U","disabled":true}`, "disabled")
	f("hubs/a.json", `{"Name":"h","MentorNode":"A"}`, "MentorNode")
	f("indexes/a.json", `{"Fields":{"Name":{"Indexng":"Search"}},`+ordersIndex[1:], "Fields.Name.Indexng")
	const backup = `{"Name":"rare",` + rareSchedule
	f("backups/a.json", backup+`,"ExcludedDatabases":["a"]}`, "ExcludedDatabases")
	f("backups/a.json", backup+`,"RetentionPolicy":{"MinimumChain":3}}`, "RetentionPolicy.MinimumChain")
	f("backups/a.json", backup+`,"S3Settings":{"Disabled":true,"Zz":1}}`, "S3Settings.Zz")
	f("settings/time-series.json", `{"Collections":{"U":{"Polices":[1]}}}`, "Collections.U.Polices")
	f("settings/conflict-resolution.json", `{"ResolveByCollection":{"U":{"Scrpt":"1"}}}`, "ResolveByCollection.U.Scrpt")
}

func TestDefinitionSchemas_AcceptNestedObjectsOfExports(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	n.Want(http.StatusOK, "POST", definitionsPath, definitionsBody(
		"settings/revisions.json", `{"Default":{"MinimumRevisionAgeToKeep":"1:00:00"}}`,
		"indexes/a.json", `{"Fields":{"Name":{"Spatial":{}}},`+ordersIndex[1:],
		"backups/a.json", `{"Name":"a",`+rareSchedule+`,"RetentionPolicy":{},"SnapshotSettings":{},
			"S3Settings":{"Disabled":true},"AzureSettings":{"Disabled":true},"SftpSettings":{"Disabled":true}}`,
	)).WantField(t, true, "Applied")
	checkSchemas(n)
}

func TestDefinitions_IgnoreLocalPropertiesInAnyCase(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	body := definitionsBody("hubs/a.json", `{"Name":"h","mentorNode":"A","pinToMentorNode":true,"disabled":true}`)
	plan := n.Want(http.StatusOK, "POST", definitionsPath, body).Body
	for _, name := range []string{"mentorNode", "pinToMentorNode"} {
		if !strings.Contains(plan, "property "+name) {
			t.Errorf("plan = %s, want a warning about %s", plan, name)
		}
	}
	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	hub := record.Get(t, "HubPullReplications").([]any)[0].(map[string]any)
	if hub["MentorNode"] != nil || hub["PinToMentorNode"] != false || hub["Disabled"] != true {
		t.Errorf("hub = %v, want it disabled and without a preferred node", hub)
	}
}

// The schema is written by hand, so a new field of a backup definition is easily forgotten there.
func TestDefinitionSchemas_ListAllStoredBackupProperties(t *testing.T) {
	t.Parallel()
	var check func(path string, typ reflect.Type, schema map[string]any)
	check = func(path string, typ reflect.Type, schema map[string]any) {
		if alternatives, ok := schema["anyOf"].([]any); ok {
			schema = alternatives[0].(map[string]any) // The other alternative is null.
		}
		properties, _ := schema["properties"].(map[string]any)
		for _, field := range reflect.VisibleFields(typ) {
			if field.Anonymous || !field.IsExported() {
				continue
			}
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			name = cmp.Or(name, field.Name)
			property, ok := properties[name].(map[string]any)
			if !ok {
				t.Errorf("the schema lacks %s%s", path, name)
			} else if field.Type.Kind() == reflect.Pointer && field.Type.Elem().Kind() == reflect.Struct {
				check(path+name+".", field.Type.Elem(), property)
			}
		}
	}
	schema := apitest.Start(t).Want(http.StatusOK, "GET", "/definition-schema?kind=backups", "").Get(t)
	check("", reflect.TypeFor[backupdef.Definition](), schema.(map[string]any))
}
