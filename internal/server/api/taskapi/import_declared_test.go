package taskapi_test

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// wantImported imports a file into a new database, and compares the documents without their metadata.
func wantImported(t *testing.T, parameters, file, want, wantInReport string) {
	t.Helper()
	n := apitest.Start(t)
	report := n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import?collection=Rows"+parameters, file).Body
	lines := n.Want(http.StatusOK, "GET", "/databases/db1/streams/queries?format=lines&query=from+Rows", "").Body
	got := regexp.MustCompile(`,"@metadata".*\n`).ReplaceAllString(lines, "}")
	if got != want || !strings.Contains(report, wantInReport) {
		t.Errorf("got %s and %s, want %s and %q", got, report, want, wantInReport)
	}
}

// testdata/declared.py writes the workbook with openpyxl.
func TestImport_UsesWhatAWorkbookDeclares(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("testdata/declared.xlsx")
	if err != nil {
		t.Fatal(err)
	}
	const rows = `{"Sku":"x","Qty":4}{"Sku":"y","Qty":5}`
	wantImported(t, "", string(file), rows, "other tables of the sheet skipped")
	wantImported(t, "&sheet=Stock", string(file), rows, "line 6 was skipped")
	wantImported(t, "&sheet=Headless", string(file), `{"Code":"p","Size":1}{"Code":"q","Size":2}`, "")
	wantImported(t, "&sheet=Sum", string(file), rows, "line 5 was skipped")
	wantImported(t, "&sheet=Kit", string(file), rows+`{"Sku":"kit","Bin":7}`, "")
	wantImported(t, "&sheet=Rates", string(file), `{"Sku":"x","Qty":4,"Rate":2}{"Sku":"y","Qty":5}`, "")
	wantImported(t, "&sheet=Appended", string(file), rows, "")
	wantImported(t, "&sheet=Hours", string(file), `{"Task":"a","Time":"20:00:00"}{"Task":"b","Time":"06:30:00"}`, "line 4 was skipped")
}

func TestImport_ConvertsMongoVectors(t *testing.T) {
	t.Parallel()
	for data, want := range map[string]string{"JwAAAIA/AAAgwA==": "[1,-2.5]", "AwB//w==": "[127,-1]", "EACA": `"gA=="`, "JwAA": `"JwAA"`} {
		wantImported(t, "", `{"_id":1,"V":{"$binary":{"base64":"`+data+`","subType":"09"}}}`, `{"_id":1,"V":`+want+`}`, "")
	}
}

func TestImport_KeepsMongoDocumentsThatShareAKey(t *testing.T) {
	t.Parallel()
	const key = "000102030405060708090a0b"
	n := apitest.Start(t)
	for _, collection := range []string{"Users", "Profiles", "Profiles", "Users"} {
		n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/import?collection="+collection, `{"_id":{"$oid":"`+key+`"}}`)
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/docs?id=profiles/"+key, "")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 2.0, "CountOfDocuments")
}
