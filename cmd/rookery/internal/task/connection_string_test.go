package task

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// The arguments of wantOutput are the standard input, text that the output must contain, the
// subcommand and its arguments. A subcommand of two words, such as "task list", names a command
// group other than "connection-string". Every password contains "hunter", which must never be
// printed.
//
// The output of "show" has *** in place of the password. It can be put back under the same name,
// which keeps the stored password, but not under a new name. The name "dw" is then also given to a
// connection string of another type, so that "show" needs --type.
func TestConnectionString_CommandsManageLifecycleAndHidePasswords(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	wantOutput := func(stdin, want, verb string, args ...string) string {
		t.Helper()
		command := []string{"connection-string", verb, address}
		if group, verb, ok := strings.Cut(verb, " "); ok {
			command = []string{group, verb, address}
		}
		out, stderr, err := program.Run(t, stdin, append(command, args...)...)
		if err != nil {
			stderr += err.Error()
		}
		if !strings.Contains(out+stderr, want) || strings.Contains(out+stderr, "hunter") {
			t.Errorf("%s %q: stdout %q, stderr %q; want them to contain %q and no password", verb, args, out, stderr, want)
		}
		return out
	}
	wantOutput("", "No connection strings", "list")
	wantOutput("hunter;2\n", "saved: db.example.com:5433/dw", "put", "dw", "--postgres", "postgres://etl@db.example.com:5433/dw",
		"--password-file", "-", "--option", "SSL Mode=Require")
	shown := wantOutput("", `"Server=db.example.com;Port=5433;Database=dw;Username=etl;Password=***;SSL Mode=Require"`, "show", "DW")
	wantOutput(shown, "saved", "put", "dw", "--file", "-")
	wantOutput(shown, "send the secret itself", "put", "copy", "--file", "-")
	wantOutput("hunter/2", "saved: amqps://mq.example.com/v", "put", "dw", "--rabbitmq", "amqps://u@mq.example.com/v", "--password-file", "-")
	wantOutput("", "add --type", "show", "dw")
	wantOutput("", "amqps://u:***@mq", "show", "dw", "--type", "queue")
	wantOutput("", "--user cannot be combined with --parquet", "put", "x", "--parquet", "/x", "--user", "u")
	wantOutput("", "give one of", "put", "x")

	wantOutput("", "saved", "put", "self", "--rookery", address)
	// A connection to the server itself is allowed even without the setting Outgoing.AllowLoopback.
	wantOutput("", "Rookery", "test", "self")
	wantOutput(`{"Name":"copy","EtlType":"Raven","ConnectionStringName":"self","Disabled":true,"Transforms":[{"Name":"t","ApplyToAllDocuments":true}]}`,
		"copy", "etl put", "copy", "--file", "-")
	wantOutput("", "/databases/shop,copy", "list", "-o", "csv")
	wantOutput("", ",RavenEtl,http://", "task list", "-o", "csv")
	wantOutput("", `"ConnectionStringName": "self"`, "task history", "copy")
	wantOutput("", `is used by "copy"`, "delete", "self")
	wantOutput("", "Task copy deleted.", "task delete", "ravenetl/copy")
	wantOutput("", "deleted", "delete", "self")
}
