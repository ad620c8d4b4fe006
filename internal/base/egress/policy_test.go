package egress_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/egress"
)

// fakeNetwork is a resolver and a dialer that use no sockets.
type fakeNetwork struct {
	answers []string // the results of successive lookups, each a list of addresses separated by spaces
	dialed  []string
}

var errNoRoute = errors.New("no route")

// attach returns p with n as its resolver and dialer. The dialer records each address in n.dialed
// and fails with errNoRoute, so that error shows that the policy allowed the destination.
func (n *fakeNetwork) attach(p egress.Policy) egress.Policy {
	p.Resolve = func(context.Context, string) (addrs []netip.Addr, _ error) {
		for text := range strings.FieldsSeq(n.answers[0]) {
			addrs = append(addrs, netip.MustParseAddr(text))
		}
		n.answers = n.answers[1:]
		return addrs, nil
	}
	p.Connect = func(_ context.Context, _, address string) (net.Conn, error) {
		n.dialed = append(n.dialed, address)
		return nil, errNoRoute
	}
	return p
}

// wantDial dials port 443 of host, which resolves to the space-separated addrs. If refusal is
// empty, a connection must be attempted. Otherwise the dial must be refused with an error that
// contains refusal.
func wantDial(t *testing.T, p egress.Policy, host, addrs, refusal string) {
	t.Helper()
	n := &fakeNetwork{answers: []string{addrs}}
	_, err := n.attach(p).Dial(t.Context(), "tcp", net.JoinHostPort(host, "443"))
	_, refused := errors.AsType[*egress.RefusedError](err)
	if refusal == "" && !errors.Is(err, errNoRoute) || refusal != "" && (!refused || len(n.dialed) > 0 || !strings.Contains(err.Error(), refusal)) {
		t.Errorf("%s (%s): got %v after dialing %q, want the refusal %q (if empty, a connection attempt)", host, addrs, err, n.dialed, refusal)
	}
}

// check takes a part of the expected refusal ("" for none) and a list of addresses. It dials each
// address directly, as the second address of a host name, and with AllowLoopback set. That option
// must lift only the refusal whose message suggests "AllowLoopback".
func TestDial_ChecksEveryAddress(t *testing.T) {
	check := func(refusal, addrs string) {
		t.Helper()
		for addr := range strings.FieldsSeq(addrs) {
			wantDial(t, egress.Policy{}, addr, "", refusal)
			wantDial(t, egress.Policy{}, "host.test", "192.0.2.1 "+addr, refusal)
			if refusal == "AllowLoopback" {
				wantDial(t, egress.Policy{AllowLoopback: true}, addr, "", "")
			} else {
				wantDial(t, egress.Policy{AllowLoopback: true}, addr, "", refusal)
			}
		}
	}
	check("", "192.0.2.7 10.0.0.1 192.168.1.1 100.64.0.1 2001:db8::1 fd00::1 ::ffff:10.0.0.1 64:ff9b::192.0.2.7 2002:c000:207::1")
	check("AllowLoopback", "127.0.0.1 127.9.9.9 ::1 ::1%lo ::ffff:127.0.0.1 64:ff9b::127.0.0.1 2002:7f00:1::")
	check("link-local", "169.254.169.254 169.254.0.1 fe80::1 fe80::1%eth0 ::ffff:169.254.169.254 64:ff9b::a9fe:a9fe 64:ff9b:1::a9fe:a9fe 2002:a9fe:a9fe::1 ::169.254.169.254")
	check("metadata", "fd00:ec2::254 fd00:ec2::254%eth0 100.100.100.200 168.63.129.16 ::ffff:168.63.129.16 64:ff9b::100.100.100.200")
	check("single host", "0.0.0.0 0.1.2.3 :: ::ffff:0.0.0.0 224.0.0.1 ff02::1 255.255.255.255")
}

// Policy.Allowed holds the rules of the setting Outgoing.AllowedHosts. A destination must match a
// rule, but a match does not allow a loopback or link-local address. The test also checks that
// ParseRule rejects malformed rules.
func TestDial_AllowedHostsRestrictButNeverExtendAccess(t *testing.T) {
	var p egress.Policy
	for text := range strings.FieldsSeq("Backup.test *.hooks.test 10.0.0.0/8 2001:db8::1 169.254.0.0/16") {
		rule, ok := egress.ParseRule(text)
		if !ok {
			t.Fatal(text)
		}
		p.Allowed = append(p.Allowed, rule)
	}
	wantDial(t, p, "backup.TEST.", "192.0.2.1", "")
	wantDial(t, p, "a.b.hooks.test", "192.0.2.1", "")
	wantDial(t, p, "other.test", "::ffff:10.1.1.1 2001:db8::1", "")
	wantDial(t, p, "other.test", "10.1.1.1 192.0.2.1", "AllowedHosts")
	wantDial(t, p, "myhooks.test", "192.0.2.1", "AllowedHosts")
	wantDial(t, p, "a.backup.test", "192.0.2.1", "AllowedHosts")
	wantDial(t, p, "backup.test", "127.0.0.1", "AllowLoopback")
	wantDial(t, p, "169.254.169.254", "", "link-local")
	for _, text := range []string{"", "*", "*.", ".test", "a*.test", "https://a.test", "a.test:443", "10.0.0.0/33"} {
		if _, ok := egress.ParseRule(text); ok {
			t.Errorf("ParseRule(%q) succeeded, want false", text)
		}
	}
}

// The host resolves differently at each lookup, as in a DNS rebinding attack: to two public
// addresses, then to a link-local address, and then to none. Only the two public addresses may be
// dialed. All three calls fail, because the fake dialer never connects.
func TestDial_ConnectsOnlyToCheckedAddresses(t *testing.T) {
	n := &fakeNetwork{answers: []string{"192.0.2.1 2001:db8::1", "169.254.169.254", ""}}
	p := n.attach(egress.Policy{})
	for range 3 {
		if _, err := p.Dial(t.Context(), "tcp", "changing.test:80"); err == nil {
			t.Error("Dial succeeded, want an error")
		}
	}
	if got, want := strings.Join(n.dialed, " "), "192.0.2.1:80 [2001:db8::1]:80"; got != want {
		t.Errorf("dialed %s, want %s", got, want)
	}
}

func TestTransport_ChecksRedirects(t *testing.T) {
	p := (&fakeNetwork{answers: []string{"192.0.2.1", "127.0.0.1"}}).attach(egress.Policy{})
	p.Connect = func(context.Context, string, string) (net.Conn, error) {
		clientEnd, serverEnd := net.Pipe()
		go func() {
			defer serverEnd.Close()
			if _, err := http.ReadRequest(bufio.NewReader(serverEnd)); err == nil {
				fmt.Fprint(serverEnd, "HTTP/1.1 302 Found\r\nLocation: http://inner.test/\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
			}
		}()
		return clientEnd, nil
	}
	_, err := (&http.Client{Transport: p.Transport(nil)}).Get("http://outer.test/") //nolint:bodyclose // there is no response
	if refusal, ok := errors.AsType[*egress.RefusedError](err); !ok || refusal.Host != "inner.test" {
		t.Errorf("got %v, want a refusal of inner.test", err)
	}
}

func TestDial_AllowsListedNodesWithoutAllowLoopback(t *testing.T) {
	policyWithNode := func(text string) egress.Policy {
		return egress.Policy{Nodes: []netip.AddrPort{netip.MustParseAddrPort(text)}}
	}
	n := &fakeNetwork{answers: []string{"::1 127.0.0.1"}}
	if _, _ = n.attach(policyWithNode("127.0.0.1:443")).Dial(t.Context(), "tcp", "localhost:443"); fmt.Sprint(n.dialed) != "[127.0.0.1:443]" {
		t.Errorf("dialed %v, want only the node's address", n.dialed)
	}
	wantDial(t, policyWithNode("127.0.0.1:444"), "localhost", "127.0.0.1", "AllowLoopback")
	wantDial(t, policyWithNode("127.0.0.2:443"), "localhost", "127.0.0.1", "AllowLoopback")
	restricted := policyWithNode("127.0.0.1:443")
	rule, _ := egress.ParseRule("example.com")
	restricted.Allowed = []egress.Rule{rule}
	wantDial(t, restricted, "localhost", "127.0.0.1", "AllowedHosts")
}
