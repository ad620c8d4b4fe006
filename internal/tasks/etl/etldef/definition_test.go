package etldef_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

const plain = `"ConnectionStringName":"dw","Transforms":[{"Collections":["Orders"]}]`

func TestCheck_NamesTheInvalidProperty(t *testing.T) {
	f := func(properties, want string) {
		t.Helper()
		d, err := etldef.Parse([]byte("{" + properties + "}"))
		if err == nil {
			err = d.Check()
		}
		if want == "" && err != nil || want != "" && (fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", properties, err, want)
		}
	}
	transforms := func(list string) string { return `"ConnectionStringName":"dw","Transforms":[` + list + `]` }
	f(plain, "")
	f(plain+`,"EtlType":"olap","Queues":null,"Unknown":1`, "")
	f(``, "ConnectionStringName: name the")
	f(plain+`,"EtlType":"Snowflake"`, `EtlType: "Snowflake" is not supported`)
	f(transforms(``), "Transforms: add at least one")
	f(transforms(`{"Collections":"Orders"}`), "Collections: use an array, not string")
	f(transforms(`{}`), "Transforms[0].Collections: name at least one")
	f(transforms(`{"Collections":["a"],"ApplyToAllDocuments":true}`), "use either")
	f(transforms(`{"Collections":["a","A"]}`), `Transforms[0].Collections[1]: "A" is there twice`)
	f(transforms(`{"Collections":["@Failed-Deliveries"]}`), "cannot be a source")
	f(transforms(`{"Name":"a","Collections":["a"]},{"Name":"A","Collections":["a"]}`), `Transforms[1].Name: "A" is there twice`)
	f(transforms(strings.Repeat(`{},`, etldef.TransformsMax)+`{}`), "Transforms: there are 17, and the limit is 16")
	f(plain+`,"EtlType":"Sql"`, "SqlTables: declare each table")
	f(plain+`,"EtlType":"Sql","SqlTables":[{"TableName":"t"}]`, "SqlTables[0].DocumentIdColumn: it must not be empty")
	f(plain+`,"Queues":[{"Name":"a\nb"}]`, "control character")
	f(plain+`,"CommandTimeout":-1`, "CommandTimeout: use 0 to")
	f(plain+`,"EtlType":"Olap","RunFrequency":"61 * * * *"`, "RunFrequency: invalid cron expression")
	f(plain+`,"EtlType":"Olap","Format":"Csv"`, "use Parquet")
}

func TestParse_FillsInNames(t *testing.T) {
	d, err := etldef.Parse([]byte("{" + plain + "}"))
	if err != nil || d.Transforms[0].Name != "Script #1" || !d.QuoteTables {
		t.Fatalf("Parse() = %+v, %v; want the default name and QuoteTables", d, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("{" + plain + `,"EtlType":"Olap","RunFrequency":"0 * * * *"}`))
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
