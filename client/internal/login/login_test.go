package login

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hpke"
	"encoding/json"
	"os"
	"testing"
	"time"
)

// testVectors is one recorded login, which the server's tests use too. Request and Response are the
// messages as they are sent; RequestContent and ResponseContent are their plaintexts.
type testVectors struct {
	Key, Origin, Token                                 string
	ServerPrivate, ServerPublic, ClientPrivate         []byte
	RequestContent, Request, ResponseContent, Response []byte
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func mustPrivateKey(raw []byte) hpke.PrivateKey {
	return must(hpke.DHKEM(ecdh.X25519()).NewPrivateKey(raw))
}

// loadVectors returns the server's test vectors, and the corresponding Attempt at the point where
// its request has been sent.
func loadVectors() (v testVectors, a *Attempt) {
	err := json.Unmarshal(must(os.ReadFile("../../../internal/server/security/login/testdata/vectors.json")), &v)
	key, _ := ParseKey(v.Key)
	return must(v, err), &Attempt{Request: v.Request, key: key, ephemeral: mustPrivateKey(v.ClientPrivate)}
}

func sealResponse(a *Attempt, content []byte) []byte {
	return must(hpke.Seal(a.ephemeral.PublicKey(), hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(responseLabel), content))
}

func TestLogin_MatchesTestVectors(t *testing.T) {
	v, a := loadVectors()
	if got := a.key.requestPlaintext(a.ephemeral, v.ServerPublic, v.Origin); !bytes.Equal(got, v.RequestContent) {
		t.Errorf("requestPlaintext() = %x, want %x", got, v.RequestContent)
	}
	if token, lifetime, err := a.Finish(v.Response); token != v.Token || lifetime != 30*time.Minute {
		t.Errorf("Finish() = %s, %v, %v, want the test vector's token with a lifetime of 30m", token, lifetime, err)
	}
	fresh := must(a.key.Begin(v.ServerPublic, v.Origin))
	content := must(hpke.Open(mustPrivateKey(v.ServerPrivate), hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(requestLabel), fresh.Request[8:]))
	if !bytes.Equal(fresh.Request[:8], v.Request[:8]) || !bytes.Equal(content, a.key.requestPlaintext(fresh.ephemeral, v.ServerPublic, v.Origin)) {
		t.Errorf("decrypted request = %x, want requestPlaintext; the ciphertext must follow an 8-byte prefix of the server key's hash", content)
	}
}

// An impostor can learn the client's ephemeral public key from the request, so it can encrypt
// arbitrary content to that key. Only the MAC protects the client: Finish must reject a response
// with any byte changed, and a genuine response to another request.
func TestFinish_RefusesImpostors(t *testing.T) {
	v, a := loadVectors()
	for i := range v.ResponseContent {
		content := bytes.Clone(v.ResponseContent)
		content[i] ^= 1
		if _, _, err := a.Finish(sealResponse(a, content)); err == nil {
			t.Errorf("Finish accepted a response with byte %d changed", i)
		}
	}
	fresh := must(a.key.Begin(v.ServerPublic, v.Origin))
	if _, _, err := fresh.Finish(sealResponse(fresh, v.ResponseContent)); err == nil {
		t.Error("Finish accepted the response to an earlier request")
	}
}

// FuzzDecode uses its input as an API key, as a server's public key, and as a response before and
// after encryption. Nothing may panic, and Finish must accept no token but the genuine one.
func FuzzDecode(f *testing.F) {
	v, a := loadVectors()
	for _, seed := range [][]byte{[]byte(v.Key), v.ServerPublic, make([]byte, 32), v.Response, v.ResponseContent, v.ResponseContent[:grantBytes]} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		ParseKey(string(input))
		_, _ = a.key.Begin(input, v.Origin)
		for _, response := range [][]byte{input, sealResponse(a, input)} {
			if token, _, err := a.Finish(response); err == nil && token != v.Token {
				t.Errorf("Finish accepted the forged token %s", token)
			}
		}
	})
}
