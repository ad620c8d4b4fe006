package transfer_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

func importWithScript(t *testing.T, script, file string) (*importTarget, transfer.Report) {
	t.Helper()
	tg := newTargetWithoutCluster(t)
	options := parseOptions(t, "format=lines&collection=X")
	options.TransformScript = script
	report, err := transfer.Import(t.Context(), tg.DB, nil, strings.NewReader(file), options, ignoreReport)
	must(t, err)
	return tg, report
}

func TestImportScript_SamplesDocumentsWithoutIDs(t *testing.T) {
	t.Parallel()
	tg, _ := importWithScript(t, `if (Math.random() > 0.5) throw 'skip'`, strings.Repeat("{\"a\":1}\n", 40))
	if got := len(documentsByID(t, tg.DB)); got < 10 || got > 30 {
		t.Errorf("imported %d of 40 documents, want about half", got)
	}
}

func TestImportScript_WarnsAboutChangedID(t *testing.T) {
	t.Parallel()
	for _, file := range []string{`{"@metadata":{"@id":"old/1"}}`, `{"a":1}`} {
		_, report := importWithScript(t, `this['@metadata']['@id'] = 'new/1'`, file)
		wantWarning(t, report, "changed @id")
		_, report = importWithScript(t, `this.a = 2`, file)
		if strings.Contains(strings.Join(report.Warnings, ""), "changed @id") {
			t.Errorf("%s: got %q for an unchanged ID", file, report.Warnings)
		}
	}
}
