//nolint:thelper // the functions for each server are tests; failures should point at their lines
package etl_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Check returns a report of the missing tables and privileges, with the statements that add them.
// The test runs every statement that the report suggests. Afterwards, the report lists nothing as
// missing.
//
// The position table, rookery_position, stores the task's position in the same transaction as the
// rows. The guarantee ExactlyOnce requires that table, so the report's Note suggests it if the
// task's user cannot create it.
//
// The arguments of wantReport are the options, the expected guarantee, a part of the report's Note
// ("" for no note), and a part of each entry of its Missing list. In SQL text, mustExec replaces
// NAME with the name of the task's user.
func TestSQL_CheckNamesWhatIsMissing(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabase(t)
		db.mustExec("CREATE TABLE orders (id varchar(99)); CREATE TABLE items (doc text); CREATE TABLE log (id text); GRANT REFERENCES ON orders TO NAME; " +
			"GRANT REFERENCES ON items TO NAME; GRANT REFERENCES ON log TO NAME" + s.byDialect("; REVOKE CREATE ON SCHEMA public FROM PUBLIC", ""))
		wantReport := func(o load.Options, guarantee load.Guarantee, note string, missing ...string) load.Report {
			t.Helper()
			r := db.newDestination(o).Check(t.Context())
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
				db.mustExec(statement)
			}
		}
		wantReport(db.options(), load.Idempotent, "CREATE TABLE rookery_position")
		wantReport(db.options("items", "none"), load.Idempotent, "CREATE TABLE", "has no column", "does not exist")
		o := db.options("orders", "log")
		r := wantReport(o, load.AtLeastOnce, "CREATE INDEX", "GRANT INSERT", "GRANT DELETE", "GRANT SELECT", "GRANT INSERT")
		runSuggested(r.Missing...)

		withoutPositionTable := db.newOwner(1, o)
		if must(t, withoutPositionTable.send("1", sqlChange(t, "1", "orders {}"))); withoutPositionTable.resume.Guarantee != load.AtLeastOnce || withoutPositionTable.begin() != "" {
			t.Errorf("without the position table, Begin() = %+v, want AtLeastOnce and no position", withoutPositionTable.resume)
		}
		runSuggested(r.Note)
		db.mustExec("GRANT SELECT ON rookery_position TO NAME")
		runSuggested(wantReport(o, load.ExactlyOnce, "", "GRANT INSERT", "GRANT UPDATE").Missing...)
		wantReport(o, load.ExactlyOnce, "")
		db.wantRows("SELECT id FROM orders", "1")
		db.wantRows("SELECT task FROM rookery_position")
		if s == mariaServer {
			db.mustExec("ALTER TABLE log ENGINE = MyISAM")
			runSuggested(wantReport(o, load.AtLeastOnce, "MyISAM cannot roll back").Note)
			wantReport(o, load.ExactlyOnce, "")
		}
	})
}

// Only the connection string determines how the destination connects. The PG environment variables,
// which PostgreSQL clients usually obey, would each change a result below if they had any effect.
//
// The last argument of wantConnect is a part of the expected error, or "" if the connection must
// succeed. The host db.example fails because the tests' connection policy resolves no names.
func TestSQL_ConnectsAccordingToConnectionString(t *testing.T) {
	for _, s := range []*sqlServer{postgresServer, mariaServer} {
		db := s.newDatabaseWithTables(t, "CREATE TABLE v (id text)")
		t.Setenv("PGPASSWORD", sqlPassword)
		t.Setenv("PGOPTIONS", "-c no_such_setting=1")
		t.Setenv("PGSSLROOTCERT", t.TempDir()+"/none")
		wantConnect := func(o load.Options, text, wantError string) {
			t.Helper()
			o.Connection.ConnectionString = text
			if r := db.newDestination(o).Check(t.Context()); r.Reachable != (wantError == "") ||
				!strings.Contains(r.Error, wantError) || r.Reachable && r.Guarantee != load.ExactlyOnce {
				t.Errorf("%s: got %+v, want an error with %q (if that is empty: a connection and ExactlyOnce)", text, r, wantError)
			}
		}
		o, base, caOption := db.options(), db.connectionString(), s.byDialect(";Root Certificate=", ";SslCa=")
		certificate, _ := sqlServerCertificate()
		otherCertificate, _ := newSelfSignedCertificate()
		wantConnect(o, base, "")
		wantConnect(o, (&url.URL{Scheme: s.byDialect("postgres", "mysql"), User: url.UserPassword(db.name, sqlPassword), Host: db.proxy.Address, Path: db.name}).String(),
			"")
		wantConnect(o, base+";Password=", s.byDialect("password authentication failed", "Access denied"))
		wantConnect(o, base+";SSL Mode="+s.byDialect("Require", "Required"), "")
		wantConnect(o, base+";SSL Mode=VerifyFull", "certificate")
		wantConnect(o, base+";SSL Mode=VerifyFull"+caOption+certificate, "")
		wantConnect(o, base+";SSL Mode=VerifyCA"+caOption+certificate, "")
		wantConnect(o, base+";SSL Mode=VerifyCA"+caOption+otherCertificate, "certificate")
		wantConnect(o, base+";Host=db.example", "must not look up db.example")
		wantConnect(o, base+";Host=db.example,127.0.0.1", "")
		o.Policy = egress.Policy{}
		wantConnect(o, base, "AllowLoopback")
		if _, err := db.adminQuery("SELECT task FROM rookery_position"); err == nil {
			t.Errorf("%s: Check created the table rookery_position, but must change nothing", s.Name)
		}
	}
}
