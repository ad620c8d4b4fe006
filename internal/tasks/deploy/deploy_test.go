package deploy_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

// newTaskKinds returns one in-memory kind whose Key property is a secret. The map stands in for the
// database, and maps names to definitions.
func newTaskKinds(stored map[string]string) []*deploy.Kind {
	maskKey := func(text []byte) []byte {
		return regexp.MustCompile(`"Key": ?"[^"]*"`).ReplaceAll(text, []byte(`"Key":"***"`))
	}
	return []*deploy.Kind{{
		Name: "Task", Folder: "tasks", LocalProperties: []string{"TaskId", "Disabled"}, CreateOnlyProperties: []string{"Disabled"}, OmitZero: true,
		List: func() (list []deploy.Stored, _ error) {
			for name, text := range stored {
				list = append(list, deploy.Stored{Name: name, Text: maskKey([]byte(text))})
			}
			return list, nil
		},
		Normalize: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) { return maskKey(text), nil },
		Prepare: func(c *deploy.Change, _ []*deploy.Change) error {
			if c.Desired["Script"] == "wrong" {
				return errors.New("the script is wrong")
			}
			return nil
		},
		Apply: func(c *deploy.Change) error {
			if c.Old != nil {
				delete(stored, c.Old.Name)
			}
			if c.Action != deploy.Delete {
				stored[fmt.Sprint(c.Desired["Name"])] = strings.Join(strings.Fields(string(c.Text())), "")
			}
			return nil
		},
	}}
}

// newPlan returns the plan for the files in pathsAndContents, which alternates between a path and
// that file's contents. summary lists the action, file and note of each change.
func newPlan(t *testing.T, stored map[string]string, prune bool, pathsAndContents ...string) (plan deploy.Plan, summary []string) {
	t.Helper()
	var files []deploy.File
	for i := 0; i < len(pathsAndContents); i += 2 {
		files = append(files, deploy.File{File: pathsAndContents[i], Definition: []byte(pathsAndContents[i+1])})
	}
	plan, err := deploy.NewPlan(newTaskKinds(stored), files, prune)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range plan {
		summary = append(summary, strings.TrimSpace(fmt.Sprint(c.Action, " ", c.File, " ", c.Note)))
	}
	return plan, summary
}

// The test also checks file names: "a/b" collides with "a_b" and so gets a hash, and "NUL" is a
// device name on Windows.
func TestExport_OmitsSecretsAndLocalProperties(t *testing.T) {
	files, err := deploy.Export(newTaskKinds(map[string]string{
		"a/b": `{"TaskId":7,"Disabled":true,"Big":12345678901234567890,"Name":"a/b","Off":false,"To":{"Key":"s3cret","Off":false,"Port":null},"List":[]}`,
		"a_b": `{}`, "../NUL": `{}`, "NUL": `{}`,
	}))
	var got []string
	for _, f := range files {
		got = append(got, f.File+" "+string(f.Definition))
	}
	want := []string{
		"tasks/___NUL.json {}\n", "tasks/NUL_.json {}\n",
		"tasks/a_b-c14cddc0.json {\n  \"Name\": \"a/b\",\n  \"Big\": 12345678901234567890,\n  \"To\": {\n    \"Off\": false\n  }\n}\n", "tasks/a_b.json {}\n",
	}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Error(diff, err)
	}
}

// The file of "Same" differs from the stored definition only in the case of its name, a false
// property and a local property, so it causes no change. "New" is created with its Disabled, which
// is in Kind.CreateOnlyProperties, but without its TaskId. "Orders" is updated, and keeps its
// stored TaskId, Disabled and secret. "Old" has no file, so only the pruning plan deletes it, and
// the two plans must have different IDs.
func TestPlan_IsIdempotentAndKeepsLocalProperties(t *testing.T) {
	stored := map[string]string{
		"Old": `{"Name":"Old"}`, "Same": `{"Name":"Same","TaskId":3}`,
		"Orders": `{"Name":"Orders","TaskId":7,"Disabled":true,"Script":"a\nb\nc","To":{"Key":"s3cret"}}`,
	}
	files := []string{
		"tasks/same.json", `{"Name":"same","Off":false,"Disabled":true}`, "Tasks/new.json", `{"Name":"New","TaskId":7,"Disabled":true,"Key":"***"}`,
		"tasks/any name.json", `{"Name":"Orders","Disabled":false,"Script":"a\nB\nc","To":{}}`,
	}
	unpruned, summary := newPlan(t, stored, false, files...)
	if diff := cmp.Diff([]string{"Create Tasks/new.json", "Update tasks/any name.json", "Keep tasks/Old.json"}, summary); diff != "" {
		t.Fatal(diff)
	}
	if !strings.Contains(unpruned[1].Diff, "\n     a\n-    b\n+    B\n     c\n") {
		t.Errorf("the diff does not show the line that changes:\n%s", unpruned[1].Diff)
	}
	pruned, _ := newPlan(t, stored, true, files...)
	if err := pruned.Apply(); err != nil || pruned.ID() == unpruned.ID() {
		t.Fatal(err, pruned.ID())
	}
	want := map[string]string{
		"New": `{"Name":"New","Disabled":true}`, "Same": `{"Name":"Same","TaskId":3}`,
		"Orders": `{"Name":"Orders","Disabled":true,"Script":"a\nB\nc","TaskId":7,"To":{"Key":"***"}}`,
	}
	if diff := cmp.Diff(want, stored); diff != "" {
		t.Error(diff)
	}
	if _, summary := newPlan(t, stored, true, files...); summary != nil {
		t.Errorf("the second plan has %q, want no changes", summary)
	}
}

// The last file contains a secret, so its change, plan[5], must have no diff that could show the
// secret.
func TestPlan_ReportsEachInvalidFile(t *testing.T) {
	plan, summary := newPlan(t, nil, false, "task/a.json", `{}`, "tasks/b.json", `[]`, "tasks/c.json", `{}`,
		"tasks/d.json", `{"Name":"d","Script":"wrong"}`, "tasks/e.json", `{"Name":"D"}`,
		"tasks/f.json", `{"Name":"f","To":{"Key":"s3cret"}}`)
	want := []string{
		"Refused task/a.json it is in none of the folders tasks", "Refused tasks/b.json a definition must be a JSON object", "Refused tasks/c.json it has no Name",
		"Refused tasks/d.json the script is wrong", "Refused tasks/e.json tasks/d.json has the same name",
		"Refused tasks/f.json To.Key is a secret, which does not belong in a file: remove it, and set it in each environment",
	}
	if diff := cmp.Diff(want, summary); diff != "" || !plan.IsRefused() || plan[5].Diff != "" {
		t.Error(diff, plan[5].Diff)
	}
}
