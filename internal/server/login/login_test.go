package login

import (
	"bytes"
	"crypto/hpke"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/login/logintest"
)

var now = time.Unix(1_799_998_200, 0)

// vectors is one login, computed by testdata/vectors.mjs.
type vectors struct {
	Key, Origin, Token                                              string
	Public, Proof, ServerPrivate, ServerPublic, ClientPrivate       []byte
	RequestContent, Request, TokenSecret, ResponseContent, Response []byte
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func known() (v vectors) {
	err := json.Unmarshal(must(os.ReadFile("testdata/vectors.json")), &v)
	return must(v, err)
}

func (v vectors) server() *Server {
	return &Server{pair: newPair(must(kem.NewPrivateKey(v.ServerPrivate)), now)}
}

func (v vectors) accepts(s *Server, message []byte, origin string) bool {
	r, err := s.Open(now, message, origin)
	return err == nil && r.Accept(v.Public)
}

func TestLogin_MatchesKnownAnswers(t *testing.T) {
	v := known()
	key, ok := ParseKey(v.Key)
	if !ok || !bytes.Equal(key.Public(), v.Public) || !bytes.Equal(key.Proof(), v.Proof) {
		t.Fatal("the key differs")
	}
	token, ok := ParseToken(v.Token)
	if !ok || token.Key() != key.ID || !token.Expires().Equal(now.Add(30*time.Minute)) || !token.Verify(Bearer, v.TokenSecret) {
		t.Fatal("the token differs")
	}
	r := must(v.server().Open(now, v.Request, v.Origin))
	if r.Key != key.ID || !r.Accept(v.Public) {
		t.Fatal("the request is refused")
	}
	response := must(r.Respond(token, 30*time.Minute, v.Proof))
	got := must(hpke.Open(must(kem.NewPrivateKey(v.ClientPrivate)), hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(responseLabel), response))
	if !bytes.Equal(got, v.ResponseContent) {
		t.Errorf("the response has %x, want %x", got, v.ResponseContent)
	}
}

func TestLogin_MessagesHaveOneSizeAndNoSecret(t *testing.T) {
	var s Server
	logins := 1000
	if testing.Short() {
		logins = 50
	}
	for i := range logins {
		key, origin := NewKey(), "https://"+strings.Repeat("a", i%200)
		request, open := logintest.Request(t, key.Text(), must(s.PublicKey(now)), origin)
		token := NewToken(Bearer, key.ID, now, key.Proof())
		response := must(must(s.Open(now, request, origin)).Respond(token, time.Duration(i)*time.Hour, key.Proof()))
		if len(request) != 168 || len(response) != 160 || ResponseBytes != 160 || open(response) != token.Text() {
			t.Fatalf("the messages have %d and %d bytes", len(request), len(response))
		}
		for _, secret := range [][]byte{key.ID[:], key.seed[:], key.Proof(), token.Nonce()} {
			if bytes.Contains(request, secret) || bytes.Contains(response, secret) {
				t.Fatal("a listener can read a part of the key or the token")
			}
		}
	}
}

func TestLogin_RefusesReplaysAndChanges(t *testing.T) {
	tiertest.SkipUnderRace(t)
	v := known()
	s := v.server()
	for i := range v.Request {
		changed := bytes.Clone(v.Request)
		if changed[i] ^= 1; v.accepts(s, changed, v.Origin) {
			t.Errorf("accepted with byte %d changed", i)
		}
	}
	if v.accepts(s, v.Request, "https://relay.example") {
		t.Error("accepted for another origin")
	}
	if must(s.Open(now, v.Request, v.Origin)).Accept(NewKey().Public()) {
		t.Error("accepted for another key")
	}
	if !v.accepts(s, v.Request, v.Origin) {
		t.Error("refused requests have used up the real one")
	}
	if v.accepts(s, v.Request, v.Origin) || v.accepts(s, logintest.Seal(t, v.ServerPublic, v.RequestContent), v.Origin) {
		t.Error("accepted twice")
	}
}

// A false server shows its own public key, so it can decrypt the request and encrypt it again.
func TestLogin_IsUselessToAFalseServer(t *testing.T) {
	v := known()
	var other Server
	if v.accepts(&other, logintest.Seal(t, must(other.PublicKey(now)), v.RequestContent), v.Origin) {
		t.Error("a signature for one server is accepted by another")
	}
	content := bytes.Clone(v.RequestContent)
	copy(content[len(ID{}):], must(other.PublicKey(now)))
	if v.accepts(v.server(), logintest.Seal(t, v.ServerPublic, content), v.Origin) {
		t.Error("the response can be redirected to another key")
	}
}

func TestServer_ForgetsLoginsOnlyWithItsKey(t *testing.T) {
	v := known()
	if _, err := v.server().Open(now.Add(pairLifetime), v.Request, v.Origin); !errors.Is(err, ErrStale) {
		t.Errorf("after a day: %v", err)
	}
	s := v.server()
	for i := range uint64(loginsMax) {
		var nonce [16]byte
		binary.BigEndian.PutUint64(nonce[:], i)
		s.pair.logins[nonce] = struct{}{}
	}
	if _, err := s.Open(now, v.Request, v.Origin); !errors.Is(err, ErrStale) || len(s.pair.logins) > 0 {
		t.Errorf("when full: %v, %d logins", err, len(s.pair.logins))
	}
}

func TestToken_RefusesChangesAndOtherUses(t *testing.T) {
	v := known()
	token, _ := ParseToken(v.Token)
	if token.Verify(Session, v.TokenSecret) || token.Verify(Bearer, v.Proof) {
		t.Error("valid for another use or secret")
	}
	for i := range token {
		changed := token
		if changed[i] ^= 1; changed.Verify(Bearer, v.TokenSecret) {
			t.Errorf("valid with byte %d changed", i)
		}
	}
}

func TestKey_FindsTyposAndHidesItsSecret(t *testing.T) {
	text := known().Key
	for i := range len(text) {
		if _, ok := ParseKey(text[:i] + string(text[i]^1) + text[i+1:]); ok {
			t.Errorf("a typo at %d is not found", i)
		}
	}
	a, b := NewKey(), NewKey()
	if a.ID == b.ID || a.seed == b.seed || strings.Contains(fmt.Sprintf("%v %+v", a, &a), strings.Split(a.Text(), "-")[2]) {
		t.Error("keys repeat, or print their secret")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(known().Key)
	f.Add(known().Token)
	f.Add(tokenPrefix + strings.Repeat("\n", 96))
	f.Fuzz(func(t *testing.T, text string) {
		if key, ok := ParseKey(text); ok && key.Text() != text {
			t.Errorf("read as %s", key.Text())
		}
		if token, ok := ParseToken(text); ok && token.Text() != text {
			t.Errorf("read as %s", token.Text())
		}
		if id, ok := ParseID(text); ok && !strings.EqualFold(id.String(), text) {
			t.Errorf("read as %s", id)
		}
	})
}

// The input is tried as a message, and as the content of one: anybody can encrypt to the server.
func FuzzOpen(f *testing.F) {
	v := known()
	f.Add(v.Request)
	f.Add(v.RequestContent)
	f.Add(make([]byte, len(v.RequestContent)))
	f.Fuzz(func(t *testing.T, input []byte) {
		for _, message := range [][]byte{input, logintest.Seal(t, v.ServerPublic, input)} {
			r, err := v.server().Open(now, message, v.Origin)
			if err != nil {
				continue
			}
			if r.Accept(v.Public) && !bytes.Equal(input, v.Request) && !bytes.Equal(input, v.RequestContent) {
				t.Error("accepted")
			}
			_, _ = r.Respond(Token{}, 0, v.Proof)
		}
	})
}
