package oracles

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/big"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/rookerydb/rookery/internal/query/shoptest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/test/thirdparty"
)

var postgresFlag = flag.String("postgres", "", "the folder with initdb and postgres; if empty, the tests use recorded results")

const (
	reportRounds    = 80 // each with its own documents
	reportsPerRound = 250
	recordedReports = "testdata/postgres.txt" // of the first round
)

func TestReports_AgreeWithPostgreSQL(t *testing.T) {
	rounds, dir := 1, ""
	if *postgresFlag != "" {
		rounds, dir = reportRounds, t.TempDir()
		if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // PostgreSQL may run as another user.
			t.Fatal(err)
		}
		runPostgres(t, dir, "", "initdb", "-D", "data", "-E", "UTF8", "--no-locale", "--no-sync", "-A", "trust")
	}
	withRows := 0
	for round := 0; round < rounds && !t.Failed(); round++ {
		t.Run(fmt.Sprint(round), func(t *testing.T) { withRows += compareReports(t, dir, round) })
	}
	if t.Failed() {
		return
	}
	t.Logf("compared %d reports, of which %d have rows", rounds*reportsPerRound, withRows)
	if withRows < rounds*reportsPerRound*2/3 {
		t.Error("too few reports have rows")
	}
}

// compareReports returns the number of reports that have rows. If dir is empty, it uses the recording.
func compareReports(t *testing.T, dir string, round int) (withRows int) {
	t.Helper()
	r, n := rand.New(rand.NewPCG(*seedFlag, uint64(round))), apitest.Start(t)
	var script strings.Builder
	script.WriteString("set timezone = 'UTC'; set jit = off; create temp table orders (id text, d jsonb); create temp table companies (like orders)\n")
	for _, doc := range shoptest.DrawReportDocuments(r) {
		n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?collection="+doc.Collection+"&id="+doc.ID, doc.Body)
		fmt.Fprintf(&script, "insert into %s values ('%s', '%s')\n", doc.Collection, doc.ID, doc.Body)
	}
	reports := make([]shoptest.Report, reportsPerRound)
	for i := range reports {
		reports[i] = shoptest.DrawReport(r)
		fmt.Fprintf(&script, "copy (select coalesce(array_to_json(array_agg(r)), '[]') from (%s) r) to stdout\n", reports[i].SQL)
	}
	answers := askPostgres(t, dir, script.String())
	if *updateFlag && round == 0 && *seedFlag == 1 {
		writeFile(t, recordedReports, answers)
	}
	for i, answer := range splitLines(answers)[:len(reports):len(reports)] {
		request, _ := json.Marshal(map[string]any{"Query": reports[i].RQL, "WaitForNonStaleResults": true})
		var response struct{ Results json.RawMessage }
		if err := json.Unmarshal([]byte(n.Want(http.StatusOK, "POST", "/databases/db1/queries", string(request)).Body), &response); err != nil {
			t.Fatal(err)
		}
		got, want := reportRows(t, string(response.Results), reports[i]), reportRows(t, answer, reports[i])
		if diff := gocmp.Diff(want, got, cmpopts.EquateApprox(1e-9, 1e-9)); diff != "" {
			t.Errorf("%s\n%s\n(-want +got):\n%s", reports[i].RQL, reports[i].SQL, diff)
		}
		withRows += min(len(want), 1)
	}
	return withRows
}

func askPostgres(t *testing.T, dir, script string) string {
	t.Helper()
	if dir == "" {
		return readFile(t, recordedReports)
	}
	output := runPostgres(t, dir, script, "postgres", "--single", "-D", "data", "-F", "-c", "exit_on_error=on", "postgres")
	_, output, _ = strings.Cut(output, "backend> ")
	return strings.ReplaceAll(output, "backend> ", "")
}

func runPostgres(t *testing.T, dir, input, program string, args ...string) string {
	t.Helper()
	cmd := thirdparty.Unprivileged(t, dir, exec.CommandContext(t.Context(), filepath.Join(*postgresFlag, program), args...))
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%.3000s", program, err, stderr.Bytes())
	}
	return string(output)
}

// reportRow is a row in a form that does not depend on the spelling of numbers and times.
type reportRow struct {
	Exact      string
	Percentile float64 // the only value that is compared with a tolerance
}

func reportRows(t *testing.T, text string, report shoptest.Report) (rows []reportRow) {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var objects []map[string]any
	if err := decoder.Decode(&objects); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	for _, object := range objects {
		var row reportRow
		delete(object, "@metadata")
		if p, ok := object["p"].(json.Number); ok {
			row.Percentile, _ = p.Float64()
			delete(object, "p")
		}
		for name, value := range object {
			object[name] = canonicalValue(value)
		}
		row.Exact = fmt.Sprint(object)
		rows = append(rows, row)
	}
	if !report.IsOrdered {
		slices.SortFunc(rows, func(a, b reportRow) int { return cmp.Compare(a.Exact, b.Exact) })
	}
	return rows
}

func canonicalValue(value any) any {
	switch v := value.(type) {
	case json.Number:
		exact, _ := new(big.Rat).SetString(v.String())
		return exact.RatString()
	case string:
		if at, err := time.Parse(time.RFC3339, v); err == nil {
			return at.UTC()
		}
		return strconv.Quote(v)
	}
	return value
}
