package dump_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

func TestTable_FindsHeaderBelowUnderlinedTitle(t *testing.T) {
	tables := []string{
		"id,name,p\n1,x,3\n2,y,4\n",
		"id;name;p\n1;x;3,50\n2;y;4,10\n",
		"\"id\",\"name\",\"p\"\n\"1\",\"x\",\"a\"\n\"2\",\"y\",\"b\"\n",
	}
	for _, table := range tables {
		want, _ := readTable(t, table, options{})
		for _, title := range []string{" Sales \n-------\n", " Sales, 2024 \n-------------\n", "Sales, 2024\n\n", "Sales\r\n=====\r\n"} {
			if got, report := readTable(t, title+table, options{}); got != want || len(report.LeftOut) != 1 {
				t.Errorf("%q: got %s without %q, want %s without the title", title+table, got, report.LeftOut, want)
			}
		}
	}
}

func TestTable_KeepsHeaderAboveBlankLineOrRule(t *testing.T) {
	for header, rows := range map[string]string{
		"title,genres": "Up,Animation|Kids|Drama\nHeat,Action|Crime|Thriller\n",
		"name;address": "Ann;\"Rome, IT, EU\"\nBob;\"Oslo, NO, EU\"\n",
		"id,tags":      "x,a;b;c\ny,d;e;f\n",
	} {
		want, _ := readTable(t, header+"\n"+rows, options{})
		for _, gap := range []string{"\n\n", "\r\r\n", "\n-----\n"} {
			if got, _ := readTable(t, header+gap+rows, options{}); !strings.HasSuffix(got, want) {
				t.Errorf("%q: got %s, want %s", header+gap+rows, got, want)
			}
		}
	}
	for _, file := range []string{",name,city\n-----\nr1,Ann,Rome\nr2,Bob,Oslo\n", "name\n----\nSmith, Ann\nJones, Bob\n"} {
		if _, report := readTable(t, file, options{}); report.Table.HeaderLine != 1 {
			t.Errorf("%q: got the header in line %d, want 1", file, report.Table.HeaderLine)
		}
	}
}

func TestTable_WarnsAboutRuleAmongRows(t *testing.T) {
	wantTable(t, "Sales\n-----\nname\nAnn\n", options{}, `{"Sales":"-----"} {"Sales":"name"} {"Sales":"Ann"}`, "line 2 looks like a horizontal rule")
	wantTable(t, "Sales\n-----\nname\nAnn\n", options{HeaderLine: 3}, `{"name":"Ann"}`, "")
	wantTable(t, "name\n-\nAnn\n", options{}, `{"name":"-"} {"name":"Ann"}`, "")
}

func TestTable_RejectsPsqlTablesInOtherLayouts(t *testing.T) {
	for _, file := range []string{
		" id │ name \n────┼──────\n  1 │ Ann\n(1 row)\n\n",
		"   Sales\n id | name \n----+------\n  1 | Ann\n(1 row)\n\n",
		"Timing is on.\n id | name \n----+------\n  1 | Ann\n(1 row)\n\nTime: 0.5 ms\n",
	} {
		wantRejected(t, file, autoDetect, "a table drawn as text")
	}
}

func TestTable_RejectsSQLiteTables(t *testing.T) {
	for _, file := range []string{
		"id  name         \n--  -------------\n1   Sencha, green\n",
		"┌────┬───────┐\n│ id │ name  │\n├────┼───────┤\n│ 1  │ Assam │\n└────┴───────┘\n",
	} {
		wantRejected(t, file, autoDetect, "a table drawn as text")
	}
}

func TestTable_FindsDelimiter(t *testing.T) {
	for file, want := range map[string]byte{
		"Name;Preis, netto\nAssam;3,50\nMate;4,20\n":        ';',
		"Name\tPreis, netto\nAssam\t1.003,50\nMate\t4,20\n": '\t',
		"1;3,50\n2;4,20\n": ';',
		"Preisliste, Stand Januar\nName;Preis\nAssam;3,50\nMate;4,20\n": ';',
		"Price list\nName;Price\nAssam;3;\nMate;4;\n":                   ';',
		"Price list\nName|Price\nAssam|3|\nMate|4|\n":                   '|',
		"Report; 2024\na,b\n1,2\n3,4\n":                                 ',',
		"name,x;y\nAnn,1;2\nBob,3;4\n":                                  ',',
		"a;b,c\n":                                                       ',',
	} {
		wantDocuments, wantReport := readTable(t, file, options{Delimiter: want})
		if got, report := readTable(t, file, options{}); got != wantDocuments || report.Table.Delimiter != wantReport.Table.Delimiter {
			t.Errorf("%q: got %s, want %s", file, got, wantDocuments)
		}
	}
}

func TestTable_ShortensTitleBetweenCharacters(t *testing.T) {
	wantTable(t, strings.Repeat("€", 30)+"\n\na,b\n1,2\n", options{}, `{"a":1,"b":2}`, `"`+strings.Repeat("€", 21)+`"…`)
}

func TestTable_IgnoresLinesAboveGivenHeader(t *testing.T) {
	wantTable(t, " Sales \n-------\n Q1 \na,b\n1,2\n", options{HeaderLine: 4}, `{"a":1,"b":2}`, "")
}

func TestTable_FindsLongHeaderBelowTitle(t *testing.T) {
	table := func(columns int) string {
		names := make([]string, columns)
		for i := range names {
			names[i] = fmt.Sprintf("%s%d", strings.Repeat("c", 100), i)
		}
		return strings.Join(names, ";") + "\n" + strings.Repeat("1;", columns-1) + "1\n"
	}
	want, _ := readTable(t, table(dump.ColumnsMax), options{})
	if got, _ := readTable(t, "Sales\n"+table(dump.ColumnsMax), options{}); got != want {
		t.Errorf("got %.200s, want %.200s", got, want)
	}
	if got, _ := readTable(t, "Sales\n"+table(2*dump.ColumnsMax), options{}); !strings.Contains(got, "too many columns") {
		t.Errorf("got %.200s, want an error for too many columns", got)
	}
}

func TestTable_AcceptsPaddingBeyondColumnLimit(t *testing.T) {
	padding := strings.Repeat(",", 16382)
	wantTable(t, "a,b"+padding+"\n1,2"+padding+"\n", options{}, `{"a":1,"b":2}`, "")
	if got, _ := readTable(t, "a,b"+padding+"\n1,2"+padding+"x\n", options{}); !strings.Contains(got, "the header ends") {
		t.Errorf("a value beyond the limit: got %.200s, want an error", got)
	}
}
