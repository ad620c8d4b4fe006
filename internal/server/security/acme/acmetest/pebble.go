package acmetest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/subprocess"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// hookScript is the DNS hook. It appends each request to a log file, renames its fields for the
// test DNS server, and forwards it there.
const hookScript = `#!/bin/sh
read -r request
echo "$request" >>"$0.log"
case $request in *SetTxt*) verb=set ;; *) verb=clear ;; esac
echo "$request" | sed 's/"Name":"\([^"]*\)"/"Host":"\1."/' | curl -fsS --noproxy '*' -d @- "$1/$verb-txt"
`

// Pebble is a running test CA. It resolves every name to 127.0.0.1. Its profiles are "6", "45" and
// "90", named after the certificate lifetime in days. It refuses to issue a certificate for
// blocked.test.
//
// Directory is the URL of the CA, and CAPath is a file with the root certificate that verifies its
// HTTPS server. Resolver is the address of the test DNS server, and Hook is a program that sets and
// removes TXT records there.
type Pebble struct {
	Directory, CAPath string
	Resolver          string
	HTTPAddress       string // where Pebble sends HTTP-01 challenge requests
	Hook              subprocess.Program

	tb                 testing.TB
	dir, admin, dnsAPI string
	client             *http.Client
}

// Start starts a CA that is stopped when the test ends. It skips the test unless the environment
// variable ROOKERY_PEBBLE names the directory that holds Pebble's programs.
//
// It uses six free addresses, in this order: the ACME API, Pebble's management API, the DNS server,
// the management API of the DNS server, and the ports on which Pebble validates HTTP-01 and
// TLS-ALPN-01 challenges.
func Start(tb testing.TB) *Pebble {
	tb.Helper()
	if os.Getenv("ROOKERY_PEBBLE") == "" {
		tb.Skip("needs Pebble: run make acme")
	}
	addrs := freeAddresses(tb, 6)
	p := &Pebble{
		tb: tb, dir: tb.TempDir(), Directory: "https://" + addrs[0] + "/dir", admin: "https://" + addrs[1],
		Resolver: addrs[2], dnsAPI: "http://" + addrs[3], HTTPAddress: addrs[4],
	}
	p.Hook = subprocess.Program{Path: p.writeFile("hook", []byte(hookScript)), Arguments: p.dnsAPI, Timeout: time.Minute}
	ca, err := cert.NewAuthority(time.Now())
	must(tb, err)
	serverCert := &cert.Pair{}
	serverCert.Key, err = cert.NewKey()
	must(tb, err)
	serverCert.Leaf, err = ca.IssueNode(cert.Node{ClusterID: "pebble", Hosts: []string{"127.0.0.1"}}, serverCert.Key.Public(), time.Now())
	must(tb, err)
	text, err := serverCert.PEM()
	must(tb, err)
	p.CAPath = p.writeFile("ca.pem", cert.PEM(ca.Leaf))
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	p.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}

	port := func(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }
	settings := fmt.Sprintf(`{"pebble":{"listenAddress":%q,"managementListenAddress":%q,"certificate":%[3]q,"privateKey":%[3]q,"httpPort":%s,"tlsPort":%s,"keyAlgorithm":"ecdsa",
		"caaIdentities":["pebble.test"],"domainBlocklist":["blocked.test"],"profiles":{"6":{"validityPeriod":518400},"45":{"validityPeriod":3888000},"90":{"validityPeriod":7776000}}}}`,
		addrs[0], addrs[1], p.writeFile("own.pem", text), port(addrs[4]), port(addrs[5]))
	p.startProgram("pebble-challtestsrv", "-management", addrs[3], "-dnsserver", addrs[2], "-http01", "", "-https01", "",
		"-tlsalpn01", "", "-doh", "", "-defaultIPv6", "")
	p.startProgram("pebble", "-strict", "-config", p.writeFile("pebble.json", []byte(settings)), "-dnsserver", addrs[2])
	for _, address := range addrs[:4] {
		Await(tb, address, func() bool {
			conn, err := new(net.Dialer).DialContext(tb.Context(), "tcp", address)
			return err == nil && conn.Close() == nil
		})
	}
	return p
}

// Await polls done until it returns true, and fails the test after a minute. It is for other
// processes and timer-driven loops, which offer no event to wait for.
func Await(tb testing.TB, description string, done func() bool) {
	tb.Helper()
	for deadline := time.After(time.Minute); !done(); {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-deadline:
			tb.Fatal("still waiting for " + description)
		}
	}
}

// Settings returns the settings that order a certificate for names from p, using the DNS hook.
func (p *Pebble) Settings(names ...string) config.ACME {
	return config.ACME{
		Enabled: true, Directory: p.Directory, CAPath: p.CAPath, Names: names, Profile: "90", Hook: p.Hook,
		Resolvers: []string{p.Resolver}, DNSTimeout: time.Minute,
	}
}

// Arguments returns the equivalent of Settings as command-line arguments for a server.
func (p *Pebble) Arguments(names ...string) []string {
	const prefix = "--Security.Certificate."
	return []string{
		"--Setup.Mode=LetsEncrypt", "--AcmeUrl=" + p.Directory, "--Outgoing.AllowLoopback=true",
		prefix + "LetsEncrypt.CaPath=" + p.CAPath, prefix + "LetsEncrypt.Profile=90",
		prefix + "LetsEncrypt.Names=" + strings.Join(names, ";"),
		prefix + "Dns.Exec=" + p.Hook.Path, prefix + "Dns.Exec.Arguments=" + p.Hook.Arguments, prefix + "Dns.Resolvers=" + p.Resolver,
	}
}

// Orders returns the number of orders that Pebble has accepted.
func (p *Pebble) Orders() int { return p.count("pebble.log", "Added order") }

// HookCalls returns the number of requests to the DNS hook that contained text.
func (p *Pebble) HookCalls(text string) int { return p.count("hook.log", text) }

// Roots returns the root CAs of the certificates issued by p.
func (p *Pebble) Roots() *x509.CertPool {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(p.RootsPEM())
	return roots
}

// RootsPEM returns the certificates of Roots in PEM format.
func (p *Pebble) RootsPEM() []byte { return p.send(http.MethodGet, p.admin+"/roots/0", nil) }

// SetTXT adds a TXT record to the DNS server.
func (p *Pebble) SetTXT(name, value string) {
	p.send(http.MethodPost, p.dnsAPI+"/set-txt", map[string]string{"Host": name + ".", "Value": value})
}

// SetRenewalWindow sets the renewal window that the CA suggests for c.
func (p *Pebble) SetRenewalWindow(c *x509.Certificate, start, end time.Time) {
	window := fmt.Sprintf(`{"suggestedWindow":{"start":%q,"end":%q}}`, start.Format(time.RFC3339), end.Format(time.RFC3339))
	p.send(http.MethodPost, p.admin+"/set-renewal-info/", map[string]string{"Certificate": string(cert.PEM(c)), "ARIResponse": window})
}

func (p *Pebble) send(method, url string, body any) []byte {
	text, err := json.Marshal(body)
	must(p.tb, err)
	req, err := http.NewRequestWithContext(p.tb.Context(), method, url, bytes.NewReader(text))
	must(p.tb, err)
	resp, err := p.client.Do(req)
	must(p.tb, err)
	defer func() { _ = resp.Body.Close() }()
	if text, err = io.ReadAll(resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		p.tb.Fatalf("%s: %s %s %v", url, resp.Status, text, err)
	}
	return text
}

// startProgram starts one of Pebble's programs, which runs until the test ends. Its output goes to
// the file <name>.log.
func (p *Pebble) startProgram(name string, args ...string) {
	log, err := os.Create(filepath.Join(p.dir, name+".log"))
	must(p.tb, err)
	cmd := exec.CommandContext(p.tb.Context(), filepath.Join(os.Getenv("ROOKERY_PEBBLE"), name), args...)
	// Pebble validates without its random delays, and does not reuse authorizations, so that every
	// order needs its challenges solved. It keeps its default of rejecting one nonce in 20.
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_AUTHZREUSE=0"}, log, log
	must(p.tb, cmd.Start())
	// the canceled test context has already killed the process
	p.tb.Cleanup(func() { _, _ = cmd.Wait(), log.Close() })
}

func (p *Pebble) writeFile(name string, data []byte) string {
	file := filepath.Join(p.dir, name)
	must(p.tb, os.WriteFile(file, data, 0o700))
	return file
}

func (p *Pebble) count(file, text string) int {
	data, _ := os.ReadFile(filepath.Join(p.dir, file)) // the file may not exist yet
	return bytes.Count(data, []byte(text))
}

func freeAddresses(tb testing.TB, n int) (list []string) {
	tb.Helper()
	for range n {
		l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
		must(tb, err)
		defer func() { must(tb, l.Close()) }()
		list = append(list, l.Addr().String())
	}
	return list
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
