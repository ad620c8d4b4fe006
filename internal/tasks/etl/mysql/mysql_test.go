package mysql

import (
	"flag"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/sql/sqltest"
)

var update = flag.Bool("update", false, "rewrite the goldens")

const baseConnectionString = "Server=db;Database=dw;User ID=u;"

func TestRender_MatchesGolden(t *testing.T) {
	sqltest.WantGolden(t, New, sqltest.Options(baseConnectionString), *update)
}

// In each case, want is the hosts, database, user, password and TLS mode, or else a part of the
// error.
func TestSyntax_ParsesConnectionStrings(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		sqltest.WantSettings(t, &syntax, sqltest.Options(text), want)
	}
	check("Data Source=db;Initial Catalog=dw;Uid=etl;Pwd=p;SslMode=None;CharSet=utf8;AllowLoadLocalInfile=false", "[db:3306] dw etl p disable")
	check("mariadb://etl:p@db:3307/dw?ssl-mode=VERIFY_IDENTITY", "[db:3307] dw etl p verify-full")
	check("Server=db;User=u", "has no Database")
	check(baseConnectionString+"Protocol=Unix", "sockets and pipes")
	check(baseConnectionString+"AllowLoadLocalInfile=true", "not supported")
	check(baseConnectionString+"ServerRsaPublicKeyFile=key.pem", "cannot use files")
}
