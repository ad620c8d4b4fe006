package postgres

import (
	"flag"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql/sqltest"
)

var update = flag.Bool("update", false, "rewrite the goldens")

const baseConnectionString = "Host=db;Username=u;"

func TestRender_MatchesGolden(t *testing.T) {
	sqltest.WantGolden(t, New, sqltest.Options(baseConnectionString), *update)
}

// checkAndResetOptions renders one change with the given rows, each a table and a body, and expects
// the statements or the error to start with want. It then restores o to sqltest.Options, so an
// assignment to o applies only to the next case.
func TestRender_ResolvesTablesAndRejectsBadRows(t *testing.T) {
	var o load.Options
	checkAndResetOptions := func(want string, rows ...string) {
		t.Helper()
		got := sqltest.Steps(t, New, o, &load.Batch{Changes: []load.Change{sqltest.Change(t, "1", rows...)}})
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", rows, got, want)
		}
		o = sqltest.Options(baseConnectionString)
	}
	o = sqltest.Options(baseConnectionString)
	checkAndResetOptions(`the table "Order" is not in SqlTables: did you mean "Orders"?`, `Order {}`)
	checkAndResetOptions(`table Orders: column "a": the text has the character U+0000`, `Orders {"a":"\u0000"}`)
	checkAndResetOptions(`table Orders: column "a": the text has half of a surrogate pair`, `Orders {"a":"\ud83d"}`)
	checkAndResetOptions(`table Orders: the row has the column "a" twice`, `Orders {"a":1,"A":2}`)
	checkAndResetOptions(`table Orders: "a\x00" cannot be the name of a column`, `Orders {"a\u0000":1}`)
	checkAndResetOptions(`table Orders: "" cannot be the name of a column`, `Orders {"":1}`)

	// A transform deletes only from the tables that its script can load to.
	o.AnyTarget, o.Targets, o.Transform.Script = false, []string{"orders"}, "loadToorders({})"
	checkAndResetOptions(`DELETE FROM "orders"`)
	o.Transform.Collections = []string{"Orders"}
	checkAndResetOptions(`DELETE FROM "orders"`)
	o.Targets, o.Transform.Script = []string{"Bills"}, "loadToBills({})"
	checkAndResetOptions(`the table "Bills" is not in SqlTables: add it there`)

	o.Definition.Tables[1].TableName = `"My.""Sales".Lines`
	checkAndResetOptions(`DELETE FROM "My.""Sales"."lines" WHERE`)
	o.Definition.Tables[1].TableName = `x; DROP TABLE y`
	checkAndResetOptions(`DELETE FROM "x; drop table y" WHERE`)
	o.Definition.Tables[0].TableName = `old.lines`
	checkAndResetOptions(`SqlTables has "Lines" in several schemas`, `Lines {}`)
	for _, name := range []string{`a.b.c`, `a.`, `"a`, `"a"b`} {
		o.Definition.Tables[0].TableName = name
		checkAndResetOptions(`SqlTables: "`)
	}
}

// In each case, want is the hosts, database, user, password and TLS mode, or else a part of the
// error. No error may quote the word "secret".
func TestSyntax_ParsesConnectionStrings(t *testing.T) {
	requireTLS := false
	check := func(text, want string) {
		t.Helper()
		o := sqltest.Options(text)
		o.RequireTLS = requireTLS
		sqltest.WantSettings(t, &syntax, o, want)
	}
	check("Host=db;Port=5433;Database=dw;Username=etl;Password=p;Pooling=true;Search Path=a,b", "[db:5433] dw etl p prefer")
	check("server=a,b:1,[::1]; User Id=etl; PWD='a;b'; SslMode=VerifyFull;Integrated Security=false", "[a:5432 b:1 [::1]:5432]  etl a;b verify-full")
	check("postgresql://e%40x:p%2F+@a,b:1/dw?sslmode=verify-ca&connect_timeout=3", "[a:5432 b:1] dw e@x p/+ verify-ca")
	check("postgres://u:a/secret@db/dw", "percent-encode")
	check("postgres://u:secret@%2Fvar%2Frun/dw", "sockets")
	check("Host=/var/run/postgresql;Username=u", "sockets")
	check("Host=db", "has no Username")
	check(baseConnectionString+"Port=secret", "from 1 to 65535")
	check(baseConnectionString+"SSL Mode=secret", "use Disable, Prefer")
	check(baseConnectionString+"Pasword=secret", `did you mean "password"?`)
	check(baseConnectionString+"Password=a;secret=b", "after the password")
	check(baseConnectionString+"Integrated Security=true", "does not log in as itself")
	check(baseConnectionString+"Root Certificate=/etc/ssl/ca.pem", "cannot name a file")
	for _, key := range []string{"Passfile", "service", "SSL Key", "sslcert"} {
		check(baseConnectionString+key+"=x", "cannot use files")
	}
	check("postgres://u@db/?sslrootcert=system", "[db:5432]  u  verify-full")
	check(baseConnectionString+"Root Certificate=system;SSL Mode=VerifyFull", "[db:5432]  u  verify-full")
	for _, mode := range []string{"disable", "allow", "prefer", "require", "verify-ca"} {
		check("postgres://u@db/?sslrootcert=system&sslmode="+mode, "needs SSL Mode=VerifyFull")
	}
	requireTLS = true
	check(baseConnectionString, "[db:5432]  u  require")
	check(baseConnectionString+"SSL Mode=Disable", "AllowEtlOnNonEncryptedChannel")
}

func FuzzSyntax(f *testing.F) {
	f.Add(baseConnectionString + "Password='a''b';Timeout=3")
	f.Add("postgres://u:p@[::1]:5,b/d?sslmode=require")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := syntax.Parse(sqltest.Options(text))
		if err != nil && fault.Of(err) != fault.Invalid || err == nil && (s.Hosts[0].Port == 0 || strings.HasPrefix(s.Hosts[0].Host, "/")) {
			t.Errorf("Parse(%q) = %+v, %v; want a TCP address or an Invalid error", text, s, err)
		}
	})
}
