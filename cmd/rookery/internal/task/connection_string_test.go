package task

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestConnectionString_PutsAndTests(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	f := func(stdin, want, verb string, args ...string) string {
		t.Helper()
		command := []string{"connection-string", verb, address}
		if group, verb, ok := strings.Cut(verb, " "); ok {
			command = []string{group, verb, address}
		}
		out, notes, err := program.Run(t, stdin, append(command, args...)...)
		if err != nil {
			notes += err.Error()
		}
		if !strings.Contains(out+notes, want) || strings.Contains(out+notes, "hunter") {
			t.Errorf("%s %q: stdout %q, stderr %q; want them to contain %q and no password", verb, args, out, notes, want)
		}
		return out
	}
	f("", "No connection strings", "list")
	f("hunter;2\n", "saved: db.example.com:5433/dw", "put", "dw", "--postgres", "postgres://etl@db.example.com:5433/dw",
		"--password-file", "-", "--option", "SSL Mode=Require")
	shown := f("", `"Server=db.example.com;Port=5433;Database=dw;Username=etl;Password=***;SSL Mode=Require"`, "show", "DW")
	f(shown, "saved", "put", "dw", "--file", "-")
	f(shown, "send the secret itself", "put", "copy", "--file", "-")
	f("hunter/2", "saved: amqps://mq.example.com/v", "put", "dw", "--rabbitmq", "amqps://u@mq.example.com/v", "--password-file", "-")
	f("", "add --type", "show", "dw")
	f("", "amqps://u:***@mq", "show", "dw", "--type", "queue")
	f("", "--user does not go with --parquet", "put", "x", "--parquet", "/x", "--user", "u")
	f("", "give one of", "put", "x")

	f("", "saved", "put", "self", "--rookery", address)
	f("", "Rookery", "test", "self") // A connection to the server itself does not need Outgoing.AllowLoopback.
	f(`{"Name":"copy","EtlType":"Raven","ConnectionStringName":"self","Disabled":true,"Transforms":[{"Name":"t","ApplyToAllDocuments":true}]}`,
		"copy", "etl put", "copy", "--file", "-")
	f("", "/databases/shop,copy", "list", "-o", "csv")
	f("", ",RavenEtl,http://", "task list", "-o", "csv")
	f("", `"ConnectionStringName": "self"`, "task history", "copy")
	f("", `is used by "copy"`, "delete", "self")
	f("", "Task copy deleted.", "task delete", "ravenetl/copy")
	f("", "deleted", "delete", "self")
}
