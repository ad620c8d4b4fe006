//nolint:thelper // the function for each server is a test; failures should point at its lines
package etl_test

import (
	"cmp"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// The extreme values of each .NET type arrive unchanged, up to the precision of the column, or the
// document is refused.
func TestSQL_RoundTripsExtremeDotNetValues(t *testing.T) {
	const refused = "refused"
	tests := []struct {
		postgres, maria string // the column types; the case is skipped for a server without one
		value           string
		condition       string // what must hold for the column c; by default, that it equals value
	}{
		{"smallint", "tinyint", `-128`, ""},
		{"smallint", "tinyint unsigned", `255`, ""},
		{"smallint", "smallint", `-32768`, ""},
		{"smallint", "smallint", `65535`, refused},
		{"int", "int", `-2147483648`, ""},
		{"int", "int", `"5.5"`, refused},
		{"bigint", "int unsigned", `4294967295`, ""},
		{"bigint", "bigint", `-9223372036854775808`, ""},
		{"bigint", "bigint", `9223372036854775807`, ""},
		{"bigint", "bigint", `18446744073709551615`, refused},
		{"numeric(20)", "bit(64)", `18446744073709551615`, ""},

		{"numeric", "decimal(57,28)", `-79228162514264337593543950335.0`, ""},
		{"numeric", "decimal(57,28)", `1E-28`, "c = 0.0000000000000000000000000001"},
		{"money", "", `1E+3`, "c::numeric = 1000"},
		{"float8", "double", `-1.7976931348623157E+308`, ""},
		{"float8", "double", `5E-324`, "c > 0 AND c < 1e-323"},
		{"real", "float", `3.4028235E+38`, "c = 3.4028234663852886e38"},
		{"real", "float", `1E-45`, "c = 1.401298464324817e-45"},
		{"real", "float", `1E+39`, refused},
		{"real", "float", `1E-300`, refused},
		{"float8", "", `"NaN"`, "c = 'NaN'"},
		{"float8", "", `"-Infinity"`, "c = '-Infinity'"},
		{"", "double", `"NaN"`, refused},
		{"", "double", `"Infinity"`, refused},

		{"char(1)", "char(1)", `"\uffff"`, "c = '\uffff'"},
		{"uuid", "char(36)", `"ffffffff-ffff-ffff-ffff-ffffffffffff"`, "c = 'ffffffff-ffff-ffff-ffff-ffffffffffff'"},

		{"date", "date", `"0001-01-01"`, "c = '0001-01-01'"},
		{"date", "date", `"9999-12-31T23:59:59.9999999"`, "c = '9999-12-31'"},
		{"date", "date", `"10:11:12"`, refused},
		{"timestamp", "datetime(6)", `"0001-01-01T00:00:00.0000000"`, "c = '0001-01-01 00:00:00'"},
		{"timestamp", "datetime(6)", `"9999-12-31T23:00:00-14:00"`, refused},
		{"timestamptz", "datetime(6)", `"0001-01-01T14:00:00.0000000+14:00"`, "c = '0001-01-01 00:00:00'"},
		{"timestamptz", "datetime(6)", `"9999-12-31T23:59:59.9999999+00:00"`, "c = '9999-12-31 23:59:59.999999'"},
		{"timestamptz(0)", "datetime", `"9999-12-31T23:59:59.9999999Z"`, "c = '9999-12-31 23:59:59'"},
		{"", "timestamp(6)", `"0001-01-01T00:00:00.0000000"`, refused},

		{"time", "time(6)", `"23:59:59.9999999"`, "c = '23:59:59.999999'"},
		{"time(0)", "time", `"23:59:59.9999999"`, "c = '23:59:59'"},
		{"time", "time", `"35.00:00:00"`, refused},
		{"", "time(6)", `"-1.02:03:04.5000000"`, "time_to_sec(c) = -93784.5"},
		{"", "time(6)", `"10675199.02:48:05.4775807"`, refused},
		{"interval", "", `"1.02:03:04"`, "extract(epoch FROM c) = 93784"},
		{"interval(1)", "", `"-00:00:00.9999999"`, "extract(epoch FROM c) = -0.9"},
		{"interval", "", `"10675199.02:48:05.4775807"`, "extract(epoch FROM c) = 922337203685.477580"},
		{"interval", "", `"-10675199.02:48:05.4775808"`, "extract(epoch FROM c) = -922337203685.477580"},

		{"interval[]", "", `["1.02:03:04",null]`, "c = '{26:03:04,NULL}'"},
		{"timestamp[]", "", `["2024-02-29T23:30:00-05:00"]`, "c[1] = '2024-03-01 04:30:00'"},
		{"bigint[]", "", `[5.0,9223372036854775807]`, "c = '{5,9223372036854775807}'"},
		{"bigint[]", "", `"{1,2}"`, "c = '{1,2}'"},
		{"bytea[]", "", `["\\x00ff"]`, `c[1] = '\x00ff'`},
		{"spans", "", `["1.02:03:04.9"]`, "extract(epoch FROM c[1]) = 93784"},
	}
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		domains := s.byDialect("CREATE DOMAIN span AS interval(0); CREATE DOMAIN spans AS span[];", "")
		db := s.newDatabaseWithTables(t, domains+"CREATE TABLE v (id text)")
		owner := db.newOwner(1, db.options("v"))
		for _, test := range tests {
			columnType := s.byDialect(test.postgres, test.maria)
			if columnType == "" {
				continue
			}
			db.mustExec("ALTER TABLE v ADD c " + columnType)
			want := cmp.Or(test.condition, "c = "+test.value)
			err := owner.send("", sqlChange(t, "1", `v {"c":`+test.value+`}`))
			_, ok := errors.AsType[*load.RefusedError](err)
			if want != refused {
				ok = err == nil && len(db.mustExec("SELECT id FROM v WHERE "+want)) == 1
			}
			if !ok {
				t.Errorf("%s in %s: got %q, %v; want %s", test.value, columnType, db.mustExec("SELECT c FROM v"), err, want)
			}
			db.mustExec("ALTER TABLE v DROP c")
		}
	})
}
