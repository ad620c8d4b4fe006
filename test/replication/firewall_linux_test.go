package replication_test

import (
	"crypto/rand"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// readFirewallDoc returns the section of the manual whose recipes and tables these tests check.
func readFirewallDoc(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/operate/network.md")
	must(t, err)
	_, section, found := strings.Cut(string(text), "\n## Firewalls and tunnels\n")
	if !found {
		t.Fatal("the manual has no section on firewalls")
	}
	return section
}

// codeBlocks returns the code blocks of docs/operate/network.md in a language.
func codeBlocks(t *testing.T, language string) (blocks []string) {
	t.Helper()
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(readFirewallDoc(t), -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// skipUnlessInstalled skips the test if one of the named programs, or the binary under test, is
// missing.
func skipUnlessInstalled(t *testing.T, names ...string) {
	t.Helper()
	binary(t)
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("needs the program %s", name)
		}
	}
}

// runProgram runs the program args[0] with the given standard input, and fails the test if it
// fails.
func runProgram(t *testing.T, input string, args ...string) {
	t.Helper()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// newNamespace creates a network namespace that has only a loopback interface, and returns its
// name.
func newNamespace(t *testing.T) string {
	t.Helper()
	name := "rookery-test-" + rand.Text()[:8]
	if out, err := exec.Command("ip", "netns", "add", name).CombinedOutput(); err != nil {
		t.Skipf("cannot create a network namespace: %s", out)
	}
	t.Cleanup(func() { runProgram(t, "", "ip", "netns", "delete", name) })
	runProgram(t, "", "ip", "-n", name, "link", "set", "lo", "up")
	return name
}

// The inner server is behind a firewall with the rules of the manual, which block incoming
// connections, and the outer server is outside it. Replication that the outer server initiates then
// fails, but a hub on the outer server and a sink on the inner one carry data in both directions.
//
// Each server has its own network namespace, and the two are connected only to each other. The
// firewall rules are loaded only in the inner one. They let established connections continue, so
// the test pauses the outer server's replication task, which has the default name "to-Shop", while
// it loads them.
func TestFirewall_OnlyTheInnerSideConnects(t *testing.T) {
	t.Parallel()
	if skipUnlessInstalled(t, "ip", "nft"); os.Geteuid() != 0 {
		t.Skip("needs root, to create network namespaces")
	}
	outerNamespace, innerNamespace := newNamespace(t), newNamespace(t)
	runProgram(t, "", "ip", "-n", outerNamespace, "link", "add", "wire", "type", "veth", "peer", "name", "wire", "netns", innerNamespace)
	startIn := func(namespace, address string) *server {
		runProgram(t, "", "ip", "-n", namespace, "address", "add", address+"/24", "dev", "wire")
		runProgram(t, "", "ip", "-n", namespace, "link", "set", "wire", "up")
		return startServer(t, []string{"ip", "netns", "exec", namespace}, "--secure", "--ServerUrl=https://"+address+":8080",
			"--Outgoing.AllowedHosts=10.99.0.0/24").createShop()
	}
	outer, inner := startIn(outerNamespace, "10.99.0.1"), startIn(innerNamespace, "10.99.0.2")
	outer.run("replication", "add", outer.shopURL, inner.shopURL, "--to-cert="+inner.cert)
	outer.put("1", "open")
	inner.awaitValue("1", "open") // shows that it is the firewall that blocks the connection below
	outer.run("task", "pause", outer.shopURL, "to-Shop")

	runProgram(t, codeBlocks(t, "nft")[0], "ip", "netns", "exec", innerNamespace, "nft", "-f", "-")
	outer.run("task", "resume", outer.shopURL, "to-Shop")
	outer.put("1", "products/1")
	outer.awaitStatus("check the firewall")
	inner.wantAbsent("products/1")

	outer.run("replication", "hub", "create", outer.shopURL, "stores", "--mode=both")
	grantAndConnect(outer, inner, "inner")
	inner.put("1", "orders/1")
	inner.awaitValue("1", "products/1")
	outer.awaitValue("1", "orders/1")
}
