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

	"github.com/rookerydb/rookery/internal/base/program"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/config"
)

// hook passes a request on to the DNS server, whose fields have other names, and notes it in a file.
const hook = `#!/bin/sh
read -r request
echo "$request" >>"$0.log"
case $request in *SetTxt*) verb=set ;; *) verb=clear ;; esac
echo "$request" | sed 's/"Name":"\([^"]*\)"/"Host":"\1."/' | curl -fsS --noproxy '*' -d @- "$1/$verb-txt"
`

// Pebble is a running authority. For it, every name has the address 127.0.0.1. Its profiles are "6", "45" and "90", by days.
type Pebble struct {
	Directory, CAPath string
	Resolver          string
	HTTPAddress       string // where it asks for HTTP-01
	Hook              program.Program

	tb                 testing.TB
	dir, admin, dnsAPI string
	client             *http.Client
}

// Start starts an authority that ends with the test. It skips the test unless ROOKERY_PEBBLE names the directory with the programs.
func Start(tb testing.TB) *Pebble {
	tb.Helper()
	if os.Getenv("ROOKERY_PEBBLE") == "" {
		tb.Skip("needs Pebble: run make acme")
	}
	at := freeAddresses(tb, 6)
	p := &Pebble{tb: tb, dir: tb.TempDir(), Directory: "https://" + at[0] + "/dir", admin: "https://" + at[1], Resolver: at[2], dnsAPI: "http://" + at[3], HTTPAddress: at[4]}
	p.Hook = program.Program{Path: p.write("hook", []byte(hook)), Arguments: p.dnsAPI, Timeout: time.Minute}
	ca, err := cert.NewAuthority(time.Now())
	must(tb, err)
	own := &cert.Pair{}
	own.Key, err = cert.NewKey()
	must(tb, err)
	own.Leaf, err = ca.IssueNode(cert.Node{ClusterID: "pebble", Hosts: []string{"127.0.0.1"}}, own.Key.Public(), time.Now())
	must(tb, err)
	text, err := own.PEM()
	must(tb, err)
	p.CAPath = p.write("ca.pem", cert.PEM(ca.Leaf))
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	p.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}

	port := func(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }
	settings := fmt.Sprintf(`{"pebble":{"listenAddress":%q,"managementListenAddress":%q,"certificate":%[3]q,"privateKey":%[3]q,"httpPort":%s,"tlsPort":%s,"keyAlgorithm":"ecdsa",
		"caaIdentities":["pebble.test"],"domainBlocklist":["blocked.test"],"profiles":{"6":{"validityPeriod":518400},"45":{"validityPeriod":3888000},"90":{"validityPeriod":7776000}}}}`,
		at[0], at[1], p.write("own.pem", text), port(at[4]), port(at[5]))
	p.run("pebble-challtestsrv", "-management", at[3], "-dnsserver", at[2], "-http01", "", "-https01", "", "-tlsalpn01", "", "-doh", "", "-defaultIPv6", "")
	p.run("pebble", "-strict", "-config", p.write("pebble.json", []byte(settings)), "-dnsserver", at[2])
	for _, address := range at[:4] {
		Await(tb, address, func() bool {
			conn, err := new(net.Dialer).DialContext(tb.Context(), "tcp", address)
			return err == nil && conn.Close() == nil
		})
	}
	return p
}

// Await returns when done says so: other processes and loops on a timer tell nobody when they are ready.
func Await(tb testing.TB, what string, done func() bool) {
	tb.Helper()
	for limit := time.After(time.Minute); !done(); {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-limit:
			tb.Fatal("still waiting for " + what)
		}
	}
}

// Settings order names with the DNS hook.
func (p *Pebble) Settings(names ...string) config.ACME {
	return config.ACME{Enabled: true, Directory: p.Directory, CAPath: p.CAPath, Names: names, Profile: "90", Hook: p.Hook, Resolvers: []string{p.Resolver}, DNSTimeout: time.Minute}
}

// Arguments are Settings for the command line of a server.
func (p *Pebble) Arguments(names ...string) []string {
	const prefix = "--Security.Certificate."
	return []string{
		"--Setup.Mode=LetsEncrypt", "--AcmeUrl=" + p.Directory, "--Outgoing.AllowLoopback=true",
		prefix + "LetsEncrypt.CaPath=" + p.CAPath, prefix + "LetsEncrypt.Profile=90", prefix + "LetsEncrypt.Names=" + strings.Join(names, ";"),
		prefix + "Dns.Exec=" + p.Hook.Path, prefix + "Dns.Exec.Arguments=" + p.Hook.Arguments, prefix + "Dns.Resolvers=" + p.Resolver,
	}
}

// Orders counts the orders that Pebble has accepted.
func (p *Pebble) Orders() int { return p.count("pebble.log", "Added order") }

// HookCalls counts the calls of the hook that contain text.
func (p *Pebble) HookCalls(text string) int { return p.count("hook.log", text) }

// Roots returns what clients have to trust.
func (p *Pebble) Roots() *x509.CertPool {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(p.send(http.MethodGet, p.admin+"/roots/0", nil))
	return roots
}

// SetTXT adds a record.
func (p *Pebble) SetTXT(name, value string) {
	p.send(http.MethodPost, p.dnsAPI+"/set-txt", map[string]string{"Host": name + ".", "Value": value})
}

// SetWindow changes when the authority wants a certificate renewed.
func (p *Pebble) SetWindow(c *x509.Certificate, start, end time.Time) {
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

func (p *Pebble) run(name string, args ...string) {
	log, err := os.Create(filepath.Join(p.dir, name+".log"))
	must(p.tb, err)
	cmd := exec.CommandContext(p.tb.Context(), filepath.Join(os.Getenv("ROOKERY_PEBBLE"), name), args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_AUTHZREUSE=0"}, log, log // it goes on rejecting one nonce in 20
	must(p.tb, cmd.Start())
	p.tb.Cleanup(func() { _, _ = cmd.Wait(), log.Close() }) // the test's context has killed it
}

func (p *Pebble) write(name string, data []byte) string {
	file := filepath.Join(p.dir, name)
	must(p.tb, os.WriteFile(file, data, 0o700))
	return file
}

func (p *Pebble) count(file, text string) int {
	data, _ := os.ReadFile(filepath.Join(p.dir, file)) // it may not exist yet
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
