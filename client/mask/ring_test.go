package mask_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/client/mask"
)

const alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

// testKey returns a deterministic key for the given version.
func testKey(version uint32) mask.Key {
	secret := make([]byte, mask.SecretBytes)
	random := rand.NewChaCha8([32]byte{byte(version), byte(version >> 8)})
	_, _ = random.Read(secret)
	return mask.Key{Version: version, Secret: secret}
}

func newTestRing(tb testing.TB, versions ...uint32) *mask.Ring {
	tb.Helper()
	var keys []mask.Key
	for _, v := range versions {
		keys = append(keys, testKey(v))
	}
	r, err := mask.NewRing(keys...)
	if err != nil {
		tb.Fatal(err)
	}
	return r
}

func mustMask(tb testing.TB, r *mask.Ring, id string) string {
	tb.Helper()
	text, err := r.Mask(id)
	if err != nil {
		tb.Fatal(err)
	}
	return text
}

func TestRing_RoundTrip(t *testing.T) {
	r := newTestRing(t, 1)
	rapid.Check(t, func(t *rapid.T) {
		id := string(rapid.SliceOfN(rapid.Byte(), 1, 512).Draw(t, "id"))
		text, err := r.Mask(id)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Trim(text, alphabet) != "" {
			t.Fatalf("Mask() = %q, want only Base58 characters", text)
		}
		if again, _ := r.Mask(id); again != text {
			t.Fatalf("masking one ID twice gave %q and %q, want equal strings", text, again)
		}
		sealedBytes := 16 + 16*((len(id)+1+15)/16)
		if want := int(math.Ceil(float64(sealedBytes*8) / math.Log2(58))); len(text) != want {
			t.Fatalf("Mask() returned %d characters for %d bytes, want %d", len(text), len(id), want)
		}
		unmasked, version, err := r.Unmask(text)
		if unmasked != id || version != 1 || err != nil {
			t.Fatalf("Unmask(Mask(id)) = %q, %d, %v, want the ID, 1, nil", unmasked, version, err)
		}
	})
}

func TestUnmask_RefusesEveryChangedCharacter(t *testing.T) {
	r := newTestRing(t, 1)
	for _, id := range []string{"users/1-A", "orders/830-A", strings.Repeat("long/", 5)} {
		text := mustMask(t, r, id)
		tampered := []string{"", text[1:], text[:len(text)-1], text + "1", "1" + text, text + text, text + " ", " " + text, strings.ToUpper(text)}
		for i := range text {
			for _, c := range []byte(alphabet + "0OIl-/\x00\xff") {
				if c != text[i] {
					tampered = append(tampered, text[:i]+string([]byte{c})+text[i+1:])
				}
			}
			if i > 0 && text[i] != text[i-1] {
				tampered = append(tampered, text[:i-1]+string([]byte{text[i], text[i-1]})+text[i+1:])
			}
		}
		for _, bad := range tampered {
			if got, _, err := r.Unmask(bad); !errors.Is(err, mask.ErrInvalid) || got != "" {
				t.Fatalf("Unmask(%q), tampered from %q, = %q, %v, want ErrInvalid", bad, text, got, err)
			}
		}
	}
}

// For 20,000 consecutive IDs, the masked strings ascend about as often as they descend, the first
// character is independent of the position in the sequence, and neighbors share no more characters
// than random strings would.
func TestMask_HidesOrder(t *testing.T) {
	const n = 20_000
	r := newTestRing(t, 1)
	ascents, shared := 0, 0
	previous := mustMask(t, r, "orders/0-A")
	countsByHalf := map[byte][2]int{}
	for i := range n {
		text := mustMask(t, r, fmt.Sprintf("orders/%d-A", i+1))
		if text > previous {
			ascents++
		}
		for j := 2; j < len(text); j++ {
			if text[j] == previous[j] {
				shared++
			}
		}
		h := countsByHalf[text[0]]
		h[i*2/n]++
		countsByHalf[text[0]] = h
		previous = text
	}
	// In a random order, the number of ascents has mean n/2 and variance n/12, and each character
	// matches with probability 1/58. Only the last 42 of the 44 characters are compared, because
	// the leading digits are not uniformly distributed. The test allows six standard deviations,
	// and is deterministic because the key is fixed.
	if d := math.Abs(float64(ascents) - n/2); d > 6*math.Sqrt(n/12.0) {
		t.Errorf("%d of %d neighbors ascend, want about half", ascents, n)
	}
	positions := float64(n * 42)
	if d := math.Abs(float64(shared) - positions/58); d > 6*math.Sqrt(positions/58) {
		t.Errorf("neighbors share %d of %.0f characters, want about %.0f", shared, positions, positions/58)
	}
	for c, h := range countsByHalf {
		if total := float64(h[0] + h[1]); math.Abs(float64(h[0]-h[1])) > 6*math.Sqrt(total) {
			t.Errorf("first character %q: %d times in the first half, %d in the second, want similar counts", c, h[0], h[1])
		}
	}
}

// Masked IDs of different collections have the same length, and no prefix that reveals the
// collection.
func TestMask_HidesCollection(t *testing.T) {
	r := newTestRing(t, 1)
	for _, idFormat := range []string{"users/%d-A", "companies/%d-A", "o/%d", "Carts/%d-BC"} {
		charCounts := map[byte]int{}
		for i := range 1000 {
			text := mustMask(t, r, fmt.Sprintf(idFormat, i))
			if len(text) != 44 {
				t.Fatalf("%q: %d characters, want 44", text, len(text))
			}
			// Sample index 3, because the leading digits are not uniformly distributed.
			charCounts[text[3]]++
		}
		if len(charCounts) != 58 {
			t.Errorf("%s: %d different characters at index 3, want all 58", idFormat, len(charCounts))
		}
	}
}

func TestRing_MasksWithNewestKeyAndUnmasksWithAny(t *testing.T) {
	oldRing, mixedRing, newRing := newTestRing(t, 1), newTestRing(t, 2, 1), newTestRing(t, 2)
	text := mustMask(t, oldRing, "users/1-A")
	id, version, err := mixedRing.Unmask(text)
	if id != "users/1-A" || version != 1 || err != nil {
		t.Errorf("Unmask(string masked with the old key) = %q, %d, %v, want users/1-A, 1, nil", id, version, err)
	}
	fresh := mustMask(t, mixedRing, "users/1-A")
	if fresh == text || fresh != mustMask(t, newRing, "users/1-A") || fresh != mustMask(t, newTestRing(t, 1, 2), "users/1-A") {
		t.Error("Mask did not use the newest key")
	}
	if _, _, err := newRing.Unmask(text); !errors.Is(err, mask.ErrInvalid) {
		t.Errorf("Unmask() after the key was removed = %v, want ErrInvalid", err)
	}
	// The version is authenticated, so the same secret with another version is a different key.
	renumbered := testKey(1)
	renumbered.Version = 3
	r, err := mask.NewRing(renumbered)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.Unmask(text); !errors.Is(err, mask.ErrInvalid) {
		t.Errorf("Unmask() with the same secret under another version = %v, want ErrInvalid", err)
	}
}

// A ring has 1 to 64 keys with different versions, whose secrets have the full length and are not
// all zeros. An ID has 1 to 512 bytes.
func TestRing_RefusesBadKeysAndIDs(t *testing.T) {
	short := mask.Key{Version: 1, Secret: make([]byte, 32)}
	zeros := mask.Key{Version: 1, Secret: make([]byte, mask.SecretBytes)}
	for _, keys := range [][]mask.Key{nil, {short}, {zeros}, {testKey(1), testKey(1)}, make([]mask.Key, 65)} {
		if _, err := mask.NewRing(keys...); !errors.As(err, new(*mask.KeyError)) {
			t.Errorf("NewRing(%d keys) = %v, want a KeyError", len(keys), err)
		}
	}
	for _, id := range []string{"", strings.Repeat("x", 513)} {
		if _, err := newTestRing(t, 1).Mask(id); !errors.As(err, new(*mask.IDError)) {
			t.Errorf("Mask(%d bytes) = %v, want an IDError", len(id), err)
		}
	}
	if a, b := mask.NewSecret(), mask.NewSecret(); len(a) != mask.SecretBytes || bytes.Equal(a, b) {
		t.Error("NewSecret() returned a repeated secret or one of the wrong length")
	}
}

// Unmask accepts only the exact string that Mask produces for an ID. Such a string has version 2,
// because the ring masks with its newest key, and the fuzzer cannot forge a string for key 1.
func FuzzUnmask(f *testing.F) {
	r := newTestRing(f, 1, 2)
	f.Add(mustMask(f, r, "users/1-A"))
	f.Add("")
	f.Add(strings.Repeat("z", 44))
	f.Fuzz(func(t *testing.T, text string) {
		id, version, err := r.Unmask(text)
		if err != nil {
			return
		}
		if version != 2 || mustMask(t, r, id) != text {
			t.Errorf("Unmask(%q) = %q with key version %d, want an error unless Mask returns that string for the ID, with version 2", text, id, version)
		}
	})
}

func BenchmarkMask(b *testing.B) {
	r := newTestRing(b, 1)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := r.Mask("orders/830-A"); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkUnmask(b *testing.B) {
	r := newTestRing(b, 1)
	text := mustMask(b, r, "orders/830-A")
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := r.Unmask(text); err != nil {
			b.Fatal(err)
		}
	}
}
