package snmp

import (
	"bytes"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"
)

const testValue = "a confidential value"

type (
	packet     = gosnmp.SnmpPacket
	parameters = gosnmp.UsmSecurityParameters
)

// newTestAgent returns an agent that has run for 1,000 seconds, with variables from 1.3.0 to 1.3.299.
func newTestAgent(tb testing.TB) *Agent {
	tb.Helper()
	var tree Tree
	for i := range uint32(300) {
		tree = append(tree, Variable{OID: OID{1, 3, i}, Value: String(testValue)})
	}
	var now time.Time
	a, err := NewAgent(Options{
		Access: Access{
			V2c: true, Community: "community", V3: true, User: "monitor",
			AuthProtocol: "sha256", AuthPassword: "auth-password", PrivacyProtocol: "aes", PrivacyPassword: "priv-password",
		},
		EngineID: []byte("engine"), Boots: 3, Tree: func() Tree { return tree }, Now: func() time.Time { return now },
	})
	if err != nil {
		tb.Fatal(err)
	}
	now = now.Add(1000 * time.Second)
	return a
}

func nulls(oids ...string) (list []gosnmp.SnmpPDU) {
	for _, oid := range oids {
		list = append(list, gosnmp.SnmpPDU{Name: oid, Type: gosnmp.Null})
	}
	return list
}

// newRequest encodes a valid SNMPv3 request after change has modified it.
func newRequest(tb testing.TB, change func(*packet, *parameters)) []byte {
	tb.Helper()
	u := &parameters{
		AuthoritativeEngineID: "engine", AuthoritativeEngineBoots: 3, AuthoritativeEngineTime: 1000,
		UserName: "monitor", AuthenticationProtocol: gosnmp.SHA256, AuthenticationPassphrase: "auth-password",
		PrivacyProtocol: gosnmp.AES, PrivacyPassphrase: "priv-password", PrivacyParameters: []byte("saltsalt"),
	}
	p := &packet{
		Version: gosnmp.Version3, Community: "community", MsgFlags: gosnmp.AuthPriv | gosnmp.Reportable,
		SecurityModel: gosnmp.UserSecurityModel, SecurityParameters: u,
		PDUType: gosnmp.GetRequest, Variables: nulls("1.3.1"),
	}
	change(p, u)
	if err := u.InitSecurityKeys(); err != nil {
		tb.Fatal(err)
	}
	if p.Version != gosnmp.Version3 {
		p.MsgFlags = 0
	}
	message, err := p.MarshalMsg()
	if err != nil {
		tb.Fatal(err)
	}
	return message
}

func decodeResponse(t *testing.T, a *Agent, message []byte) *packet {
	t.Helper()
	manager := &gosnmp.GoSNMP{
		Version: gosnmp.Version3, SecurityModel: gosnmp.UserSecurityModel, SecurityParameters: a.user.Copy(),
	}
	p, err := manager.SnmpDecodePacket(slices.Clone(message))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func unchanged(*packet, *parameters) {}

func version2c(p *packet, _ *parameters) { p.Version = gosnmp.Version2c }

func discovery(p *packet, u *parameters) {
	p.MsgFlags, p.Variables = gosnmp.Reportable, nil
	u.AuthoritativeEngineID, u.UserName = "", ""
}

func TestRespond_ChecksAccess(t *testing.T) {
	a := newTestAgent(t)
	const granted, dropped = "1.3.1", ""
	f := func(name, wantOID string, change func(*packet, *parameters)) {
		t.Helper()
		got := dropped
		if response := a.Respond(newRequest(t, change)); response != nil {
			got = decodeResponse(t, a, response).Variables[0].Name[1:]
		}
		if got != wantOID {
			t.Errorf("%s: got %q, want %q", name, got, wantOID)
		}
	}
	f("v3", granted, unchanged)
	f("v2c", granted, version2c)
	f("v1", dropped, func(p *packet, _ *parameters) { p.Version = gosnmp.Version1 })
	f("community", dropped, func(p *packet, _ *parameters) { p.Version, p.Community = gosnmp.Version2c, "comm" })
	f("user", dropped, func(_ *packet, u *parameters) { u.UserName = "other" })
	f("password", dropped, func(_ *packet, u *parameters) { u.AuthenticationPassphrase = "wrong-password" })
	f("privacy password", dropped, func(_ *packet, u *parameters) { u.PrivacyPassphrase = "wrong-password" })
	f("authNoPriv", dropped, func(p *packet, _ *parameters) { p.MsgFlags = gosnmp.AuthNoPriv })
	f("noAuthNoPriv", dropped, func(p *packet, _ *parameters) { p.MsgFlags = gosnmp.NoAuthNoPriv })
	f("model", dropped, func(p *packet, u *parameters) { p.SecurityModel, u.AuthenticationPassphrase = 2, "wrong" })
	f("context", dropped, func(p *packet, _ *parameters) { p.ContextName = "other" })
	f("response", dropped, func(p *packet, _ *parameters) { p.PDUType = gosnmp.GetResponse })
	f("discovery", unknownEngineIDs, discovery)
	f("engine", unknownEngineIDs, func(_ *packet, u *parameters) { u.AuthoritativeEngineID = "other" })
	f("oldest", granted, func(_ *packet, u *parameters) { u.AuthoritativeEngineTime -= 150 })
	f("too old", notInTimeWindows, func(_ *packet, u *parameters) { u.AuthoritativeEngineTime -= 151 })
	f("too new", notInTimeWindows, func(_ *packet, u *parameters) { u.AuthoritativeEngineTime += 151 })
	f("earlier boot", notInTimeWindows, func(_ *packet, u *parameters) { u.AuthoritativeEngineBoots-- })
	a.opts.Access.SkipTimeWindow = true
	f("no time window", granted, func(_ *packet, u *parameters) { u.AuthoritativeEngineBoots-- })
	a.opts.Access.V2c, a.opts.Access.V3 = false, false
	f("v2c disabled", dropped, version2c)
	f("v3 disabled", dropped, unchanged)
}

func TestRespond_EncryptsWithNewSalts(t *testing.T) {
	a := newTestAgent(t)
	first, second := a.Respond(newRequest(t, unchanged)), a.Respond(newRequest(t, unchanged))
	if bytes.Equal(first, second) || bytes.Contains(first, []byte(testValue)) {
		t.Errorf("got %q and %q, want different ciphertexts", first, second)
	}
}

func TestRespond_Operations(t *testing.T) {
	a := newTestAgent(t)
	f := func(pdu gosnmp.PDUType, oids []string, want string) {
		t.Helper()
		p := decodeResponse(t, a, a.Respond(newRequest(t, func(p *packet, _ *parameters) {
			p.PDUType, p.Variables = pdu, nulls(oids...)
			p.NonRepeaters, p.MaxRepetitions = 1, math.MaxInt32
		})))
		got := p.Error.String()
		for _, v := range p.Variables {
			got += " " + v.Name
			if v.Type != gosnmp.OctetString {
				got += "=" + v.Type.String()
			}
		}
		if got != want {
			t.Errorf("%v: got %s, want %s", pdu, got, want)
		}
	}
	f(gosnmp.GetRequest, []string{"1.3.7", "1.3"}, "NoError .1.3.7 .1.3=NoSuchObject")
	f(gosnmp.GetNextRequest, []string{"1.3", "1.3.9", "1.4"}, "NoError .1.3.0 .1.3.10 .1.4=EndOfMibView")
	f(gosnmp.GetBulkRequest, []string{"1.3.1", "1.3.297"}, "NoError .1.3.2 .1.3.298 .1.3.299 .1.3.299=EndOfMibView")
	f(gosnmp.GetBulkRequest, nil, "NoError")
	f(gosnmp.SetRequest, []string{"1.3.1"}, "NoAccess .1.3.1=Null")
	f(gosnmp.GetRequest, slices.Repeat([]string{"1.3.1"}, 100), "TooBig")
	f(gosnmp.GetRequest, slices.Repeat([]string{"1.4"}, variablesMax+1), "TooBig")
}

func TestRespond_FillsBulkResponsesUpToTheLimit(t *testing.T) {
	a := newTestAgent(t)
	for requested, want := range map[uint32]int{1: responseBytesMin, 800: 800, 65000: responseBytesMax} {
		got := len(a.Respond(newRequest(t, func(p *packet, _ *parameters) {
			p.PDUType, p.MaxRepetitions, p.MsgMaxSize = gosnmp.GetBulkRequest, math.MaxInt32, requested
		})))
		if got > want || got < want-2*len(testValue) {
			t.Errorf("maximum %d: got %d bytes, want almost %d", requested, got, want)
		}
	}
}

// Only a message with the community, or the one correctly signed message, may reach the variables.
func FuzzRespond(f *testing.F) {
	a := newTestAgent(f)
	tree := a.opts.Tree()
	signed := newRequest(f, unchanged)
	f.Add(signed)
	f.Add(newRequest(f, version2c))
	f.Add(newRequest(f, discovery))
	f.Add(newRequest(f, func(p *packet, _ *parameters) { p.MsgFlags = gosnmp.AuthNoPriv }))
	f.Add(newRequest(f, func(p *packet, _ *parameters) {
		p.Version, p.PDUType, p.MaxRepetitions = gosnmp.Version2c, gosnmp.GetBulkRequest, 100
	}))
	f.Fuzz(func(t *testing.T, message []byte) {
		a.opts.Tree = func() Tree {
			if !bytes.Equal(message, signed) && !bytes.Contains(message, []byte("community")) {
				t.Error("a message without credentials was authorized")
			}
			return tree
		}
		if got := len(a.Respond(slices.Clone(message))); got > responseBytesMax {
			t.Errorf("the response has %d bytes", got)
		}
	})
}
