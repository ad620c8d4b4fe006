//nolint:thelper // the functions for each server are tests, whose own lines a failure should name
package etl_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// The test runs every statement that the report suggests. Afterwards, the report is empty.
func TestSQL_CheckNamesWhatIsMissing(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabase(t)
		db.run("CREATE TABLE orders (id varchar(99)); CREATE TABLE items (doc text); CREATE TABLE log (id text); GRANT REFERENCES ON orders TO NAME; " +
			"GRANT REFERENCES ON items TO NAME; GRANT REFERENCES ON log TO NAME" + s.either("; REVOKE CREATE ON SCHEMA public FROM PUBLIC", ""))
		f := func(o load.Options, guarantee load.Guarantee, note string, missing ...string) load.Report {
			t.Helper()
			r := db.open(o).Check(t.Context())
			if !r.Reachable || !regexp.MustCompile(`^\w+ [\d.]+$`).MatchString(r.Server) || r.Guarantee != guarantee || len(r.Missing) != len(missing) ||
				!strings.Contains(r.Note, note) || note == "" && r.Note != "" {
				t.Fatalf("Check() = %+v, want guarantee %s, note %q and missing %q", r, guarantee, note, missing)
			}
			for i, text := range missing {
				if !strings.Contains(r.Missing[i], text) {
					t.Errorf("got %q, want %q in it", r.Missing[i], text)
				}
			}
			return r
		}
		runSuggested := func(texts ...string) {
			t.Helper()
			for _, statement := range regexp.MustCompile(`(CREATE|GRANT|ALTER) [^;]*`).FindAllString(strings.Join(texts, " "), -1) {
				db.run(statement)
			}
		}
		f(db.options(), load.Idempotent, "CREATE TABLE rookery_position")
		f(db.options("items", "none"), load.Idempotent, "CREATE TABLE", "has no column", "does not exist")
		o := db.options("orders", "log")
		r := f(o, load.AtLeastOnce, "CREATE INDEX", "GRANT INSERT", "GRANT DELETE", "GRANT SELECT", "GRANT INSERT")
		runSuggested(r.Missing...)

		without := db.owner(1, o)
		if must(t, without.send("1", sqlChange(t, "1", "orders {}"))); without.resume.Guarantee != load.AtLeastOnce || without.begin() != "" {
			t.Errorf("without the position table, Begin() = %+v, want AtLeastOnce and no position", without.resume)
		}
		runSuggested(r.Note)
		db.run("GRANT SELECT ON rookery_position TO NAME")
		runSuggested(f(o, load.ExactlyOnce, "", "GRANT INSERT", "GRANT UPDATE").Missing...)
		f(o, load.ExactlyOnce, "")
		db.want("SELECT id FROM orders", "1")
		db.want("SELECT task FROM rookery_position")
		if s == mariaServer {
			db.run("ALTER TABLE log ENGINE = MyISAM")
			runSuggested(f(o, load.AtLeastOnce, "MyISAM cannot roll back").Note)
			f(o, load.ExactlyOnce, "")
		}
	})
}

func TestSQL_Connects(t *testing.T) {
	for _, s := range []*sqlServer{postgresServer, mariaServer} {
		db := s.withTables(t, "CREATE TABLE v (id text)")
		t.Setenv("PGPASSWORD", sqlPassword)
		t.Setenv("PGOPTIONS", "-c no_such_setting=1")
		t.Setenv("PGSSLROOTCERT", t.TempDir()+"/none")
		f := func(o load.Options, text, wantError string) {
			t.Helper()
			o.Connection.ConnectionString = text
			if r := db.open(o).Check(t.Context()); r.Reachable != (wantError == "") ||
				!strings.Contains(r.Error, wantError) || r.Reachable && r.Guarantee != load.ExactlyOnce {
				t.Errorf("%s: got %+v, want the error %q", text, r, wantError)
			}
		}
		o, base, authority := db.options(), db.connectionString(), s.either(";Root Certificate=", ";SslCa=")
		certificate, _ := sqlIdentity()
		other, _ := newSQLIdentity()
		f(o, base, "")
		f(o, (&url.URL{Scheme: s.either("postgres", "mysql"), User: url.UserPassword(db.name, sqlPassword), Host: db.proxy.Address, Path: db.name}).String(),
			"")
		f(o, base+";Password=", s.either("password authentication failed", "Access denied"))
		f(o, base+";SSL Mode="+s.either("Require", "Required"), "")
		f(o, base+";SSL Mode=VerifyFull", "certificate")
		f(o, base+";SSL Mode=VerifyFull"+authority+certificate, "")
		f(o, base+";SSL Mode=VerifyCA"+authority+certificate, "")
		f(o, base+";SSL Mode=VerifyCA"+authority+other, "certificate")
		f(o, base+";Host=db.example", "must not look up db.example")
		f(o, base+";Host=db.example,127.0.0.1", "")
		o.Policy = egress.Policy{}
		f(o, base, "AllowLoopback")
		if _, err := db.query("SELECT task FROM rookery_position"); err == nil {
			t.Errorf("%s: the checks have left a table behind", s.Name)
		}
	}
}
