package etldef_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

const minimalProperties = `"ConnectionStringName":"dw","Transforms":[{"Collections":["Orders"]}]`

// Each case has the JSON properties of a definition, and a part of the expected error, or "" if the
// definition is valid.
func TestCheck_NamesTheInvalidProperty(t *testing.T) {
	check := func(properties, want string) {
		t.Helper()
		d, err := etldef.Parse([]byte("{" + properties + "}"))
		if err == nil {
			err = d.Check()
		}
		if want == "" && err != nil || want != "" && (fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", properties, err, want)
		}
	}
	withTransforms := func(list string) string { return `"ConnectionStringName":"dw","Transforms":[` + list + `]` }
	check(minimalProperties, "")
	check(minimalProperties+`,"EtlType":"olap","Queues":null,"Unknown":1`, "")
	check(``, "ConnectionStringName: name the")
	check(minimalProperties+`,"EtlType":"Snowflake"`, `EtlType: "Snowflake" is not supported`)
	check(withTransforms(``), "Transforms: add at least one")
	check(withTransforms(`{"Collections":"Orders"}`), "Collections: use an array, not string")
	check(withTransforms(`{}`), "Transforms[0].Collections: name at least one")
	check(withTransforms(`{"Collections":["a"],"ApplyToAllDocuments":true}`), "use either")
	check(withTransforms(`{"Collections":["a","A"]}`), `Transforms[0].Collections[1]: "A" is listed twice`)
	check(withTransforms(`{"Collections":["@Failed-Deliveries"]}`), "cannot be a source")
	check(withTransforms(`{"Name":"a","Collections":["a"]},{"Name":"A","Collections":["a"]}`), `Transforms[1].Name: "A" is listed twice`)
	check(withTransforms(strings.Repeat(`{},`, etldef.TransformsMax)+`{}`), "Transforms: there are 17, and the limit is 16")
	check(minimalProperties+`,"EtlType":"Sql"`, "SqlTables: declare each table")
	check(minimalProperties+`,"EtlType":"Sql","SqlTables":[{"TableName":"t"}]`, "SqlTables[0].DocumentIdColumn: it must not be empty")
	check(minimalProperties+`,"Queues":[{"Name":"a\nb"}]`, "control character")
	check(minimalProperties+`,"CommandTimeout":-1`, "CommandTimeout: use 0 to")
	check(minimalProperties+`,"EtlType":"Olap","RunFrequency":"61 * * * *"`, "RunFrequency: invalid cron expression")
	check(minimalProperties+`,"EtlType":"Olap","Format":"Csv"`, "use Parquet")
}

func TestParse_FillsInDefaults(t *testing.T) {
	d, err := etldef.Parse([]byte("{" + minimalProperties + "}"))
	if err != nil || d.Transforms[0].Name != "Script #1" || !d.QuoteTables {
		t.Fatalf("Parse() = %+v, %v; want the default name and QuoteTables", d, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("{" + minimalProperties + `,"EtlType":"Olap","RunFrequency":"0 * * * *"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		d, err := etldef.Parse(text)
		if err == nil {
			err = d.Check()
		}
		if err != nil && fault.Of(err) != fault.Invalid {
			t.Errorf("error = %v, want kind Invalid", err)
		}
	})
}
