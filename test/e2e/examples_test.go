package e2e_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/security/sso/ssotest"
)

// skippedExamples maps a substring of each skipped example to the reason for skipping it.
var skippedExamples = map[string]string{
	"s3://":                  "needs S3; test/targets has it",
	"connection-string test": "needs PostgreSQL; TestConnectionString_PutsAndTests runs it",
	"cert acme":              "needs a certificate authority; the tests in acme_test.go run it",
	"operation kill-query":   "needs the ID of a query that is running; TestOperation_CancelsAndKills runs it",
	"rookery login":          "needs a person at a browser; studio/ui/test/sso.test.mjs runs it",
	"rookery logout":         "needs a login; studio/ui/test/sso.test.mjs runs it",
}

// longRunningExample matches the examples that run until they are interrupted.
var longRunningExample = regexp.MustCompile(`^rookery (serve|demo$|demo --nodes|logs follow|logs requests|subscribe )|--follow`)

// setupScripts holds, by command, the shell commands that create what its examples assume. $D is
// the URL of the database, and $U the URL of its server.
var setupScripts = map[string]string{
	"alert": `printf '{"Text":"%06000000d"}' 0 | rookery document put $D large/1 - --collection Large
		until ID=$(rookery alert list $U -o json | jq -er '.[0].Id'); do sleep 0.2; done`,
	"import": `printf 'Sku,Name\n1,Tea\n' > products.csv; echo '{"Freight":1}' > orders.jsonl; rookery export $D shop.ravendbdump`,
	"document conflict": `rookery database conflict-resolution $D --latest=false; echo '{}' | rookery document put $D users/1 - --collection Users
		echo '{"BuildVersion":54117,"Conflicts":[{"Id":"users/1","Collection":"Users","ChangeVector":"B:1-1123456789012345678901","LastModified":"2024-01-01T00:00:00.0000000Z",
		"Doc":{"Name":"Eve","@metadata":{"@collection":"Users"}}}]}' > conflict.ravendbdump; rookery import $D conflict.ravendbdump`,
	"restore":              `rookery backup create $D $PWD/backups`,
	"task resume-restored": `rookery backup create $D $PWD/backups; rookery restore $D-copy $PWD/backups`,
	"inspect io":           `curl -sf "$U/databases/Northwind/debug/io-metrics?format=file" > io-metrics.ndjson`,
	"connection-string":    `export DW_PASSWORD=x`,
	"secret":               `echo '{}' > credentials.json; export ORDERS_PASSWORD=x`,
	"audit":                `until rookery audit verify $U | grep -qv "without an anchor"; do sleep 1; done; mkdir copy-of-a; cp -r data/audit copy-of-a/`,
	"cluster token":        `rookery cluster token create $U; ID=$(rookery cluster token list $U | awk 'NR == 2 { print $1 }')`,
	"api-key":              `rookery api-key create $U other; ID=$(rookery api-key list $U | awk 'NR == 2 { print $1 }')`,
	"api-key token":        `rookery api-key create $U shop --out shop.key; unset ROOKERY_CERT`,
	"cert": `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=reports -addext extendedKeyUsage=clientAuth -addext basicConstraints=CA:FALSE -keyout reports.key -out reports.pem
		THUMBPRINT=$(openssl x509 -in reports.pem -noout -fingerprint -sha1 | cut -d= -f2 | tr -d :)
		openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout server.key -out server.pem
		openssl pkcs12 -export -passout pass: -inkey server.key -in server.pem -out server.pfx`,
}

// exampleScript holds the examples of one help text. They run in order, in one shell.
type exampleScript struct {
	// command is the subcommand whose help contains the examples, such as "cluster token". It is
	// empty for the help of rookery itself.
	command string
	lines   []string
}

// listedCommand matches a line in the list of subcommands of a help text, and captures the name.
var listedCommand = regexp.MustCompile(`(?m)^  ([a-z-]+) +[A-Z]`)

// collectExamples returns the examples of a command and of its subcommands. inherited holds the
// example lines of the parent commands; a help text whose examples only repeat such lines is
// omitted.
func collectExamples(t *testing.T, command string, inherited []string) (all []exampleScript) {
	t.Helper()
	_, help := runBinary(t, append(strings.Fields(command), "--help")...)
	_, examples, _ := strings.Cut(help, "\nExamples:\n")
	examples, _, _ = strings.Cut(examples, "\n\n")
	s := exampleScript{command: command}
	for line := range strings.Lines(examples) {
		s.lines = append(s.lines, strings.TrimSpace(line))
	}
	if slices.ContainsFunc(s.lines, func(line string) bool { return !slices.Contains(inherited, line) }) {
		all = append(all, s)
	}
	_, commands, _ := strings.Cut(strings.Replace(help, examples, "", 1), " [command]\n")
	for _, found := range listedCommand.FindAllStringSubmatch(commands, -1) {
		all = append(all, collectExamples(t, strings.TrimSpace(command+" "+found[1]), slices.Concat(inherited, s.lines))...)
	}
	return all
}

// Every example in every help text succeeds. It runs against the server of "rookery demo" or, as
// needed, against a cluster, a secured server, or the files of a stopped server. The examples of
// "man" are collected separately, because that command is hidden from the list of subcommands.
func TestExamples_AllHelpExamplesSucceed(t *testing.T) {
	for _, program := range []string{"bash", "curl", "jq", "openssl", "timeout"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("the examples need %s", program)
		}
	}
	scripts := append(collectExamples(t, "", nil), collectExamples(t, "man", nil)...)
	if len(scripts) < 40 {
		t.Fatalf("found the examples of %d commands, want at least 40", len(scripts))
	}
	for _, s := range scripts {
		t.Run(strings.TrimSpace("rookery "+s.command), func(t *testing.T) {
			t.Parallel()
			s.run(t)
		})
	}
}

// run starts the servers that the examples need, replaces the documented addresses with the
// addresses of these servers, and runs the examples in bash. It refuses an example that would
// connect to any host other than 127.0.0.1.
func (s exampleScript) run(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	url, spareURLOrPID := s.setUp(t, dir)
	replacer := strings.NewReplacer("--ServerUrl=http://127.0.0.1:8080", "--ServerUrl=http://127.0.0.1:0",
		"rookery demo", "rookery demo --url http://127.0.0.1:0",
		"http://127.0.0.1:8080", url, "https://localhost:8080", url, "http://127.0.0.1:8081", spareURLOrPID, " /backups", " "+dir+"/backups")
	script := "U=" + url + " D=" + url + "/Northwind\n" + setupScripts[s.command] + "\nset -x\n"
lines:
	for _, line := range s.lines {
		for part, reason := range skippedExamples {
			if strings.Contains(line, part) {
				t.Logf("%s: %s", line, reason)
				continue lines
			}
		}
		rewritten := replacer.Replace(line)
		if issuer := "https://id.example.com"; strings.Contains(line, issuer) {
			rewritten = strings.Replace(rewritten, issuer, ssotest.Start(t).URL, 1)
		}
		if strings.Count(rewritten, "://") != strings.Count(rewritten, "://127.0.0.1:") {
			t.Fatalf("%s: the example has a URL that this test does not map to one of its servers", line)
		}
		if longRunningExample.MatchString(line) {
			// timeout exits with 124 if the command was still running
			rewritten = "timeout 2 " + rewritten + " || [ $? = 124 ]"
		}
		if strings.Contains(line, "node replace") {
			// "node replace" requires a node that the cluster knows to be down, so kill the node
			// and retry until the cluster has noticed.
			rewritten = "kill -9 " + spareURLOrPID + "; until " + rewritten + "; do sleep 0.2; done"
		}
		script += rewritten + "\n"
	}
	binary, _ := rookeryBinary() // cannot fail, since the binary has already printed the help
	if err := os.Symlink(binary, filepath.Join(dir, "rookery")); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-eu", "-o", "pipefail", "-c", script)
	shell.WaitDelay = time.Second
	shell.Dir, shell.Env = dir, []string{"PATH=" + dir + string(os.PathListSeparator) + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir}
	if strings.HasPrefix(url, "https") {
		shell.Env = append(shell.Env, "ROOKERY_CERT=admin.pfx")
	}
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("the examples failed with %v after:\n%s", err, out[max(0, len(out)-2000):])
	}
}

// setUp starts the servers that the examples need, and returns the URL of the first. spareURLOrPID
// is set only for the commands that need a cluster. For "cluster" it is the URL of a server that
// the examples add to the cluster, and for the others the process ID of a node that may be killed.
func (s exampleScript) setUp(t *testing.T, dir string) (url, spareURLOrPID string) {
	t.Helper()
	text, data := strings.Join(s.lines, "\n"), filepath.Join(dir, "data")
	createSampleDatabase := func(database string, flags ...string) {
		t.Helper()
		mustRun(t, "", nil, slices.Concat([]string{"database", "create", database}, flags)...)
		flags = slices.DeleteFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, "--replicas") })
		mustRun(t, "", nil, slices.Concat([]string{"database", "sample-data", database}, flags)...)
	}
	switch {
	case strings.Contains(text, "https://localhost"):
		const allowProvider = "--Outgoing.AllowLoopback=true"
		url = startCommand(t, binaryCommand(t, "serve", "--secure", "--ServerUrl=https://127.0.0.1:0", "--DataDir="+data, allowProvider)).URL
		for _, name := range []string{"admin.pfx", "ca.pem"} {
			if err := os.Link(filepath.Join(data, "certificates", name), filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
		}
		// The address has no scheme, which tests that the command chooses https when it is given a
		// certificate.
		createSampleDatabase(strings.TrimPrefix(url, "https://")+"/Northwind", "--cert", filepath.Join(dir, "admin.pfx"))
	case slices.Contains([]string{"cluster", "cluster recover", "node", "database replica"}, s.command):
		c := startCluster(t, 3)
		url, spareURLOrPID = c.servers[0].URL, strconv.Itoa(c.servers[2].PID())
		createSampleDatabase(url+"/Northwind", "--replicas=3")
		switch s.command {
		case "cluster":
			spareURLOrPID = startServer(t, t.TempDir()).URL
		case "cluster recover":
			for _, node := range c.servers {
				node.Kill()
			}
			if err := os.Symlink(c.dirs[0], data); err != nil {
				t.Fatal(err)
			}
		}
	case strings.Contains(text, "./data"):
		node := startServer(t, data)
		createSampleDatabase(node.URL + "/Northwind")
		node.Stop(t)
		url = node.URL
	default:
		demo := binaryCommand(t, "demo", "--url", "http://127.0.0.1:0")
		demo.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
		url = startCommand(t, demo).URL
	}
	return url, spareURLOrPID
}
