package cluster_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// withEncryptionKey returns o with one encryption key for all databases, which consists of the byte
// n repeated.
func withEncryptionKey(t failer, o cluster.Options, n byte) cluster.Options {
	t.Helper()
	random := rand.NewChaCha8([32]byte{n})
	sealed, err := secret.Seal((*[secret.KeyBytes]byte)(bytes.Repeat([]byte{n}, secret.KeyBytes)), random, secret.Options{})
	if err != nil {
		t.Fatal(err)
	}
	o.Encryption = values.Encryption{Key: func(*state.Database) (*secret.Sealed, error) { return sealed, nil }, Random: random}
	return o
}

func openWithEncryptedDatabase(t *testing.T, fs vfs.FS) *cluster.Cluster {
	t.Helper()
	c := mustOpen(t, withEncryptionKey(t, testOptions(fs), 1))
	propose(t, c, state.CreateDatabase{Name: "db", Encrypted: true})
	return c
}

// The names (compare-exchange keys, document IDs and identities) and the values in commands for an
// encrypted database are sealed, that is, encrypted. No command or result leaves plaintext on the
// disk. With the encryption key, everything is readable, before and after a restart.
//
// The test expects these errors:
//   - A conflict is a *values.TransactionConflictError with the document ID or compare-exchange key
//     in plaintext.
//   - A listing with the wrong encryption key fails with the kind fault.Corrupt, and says "another
//     key".
//   - A proposal without an encryption key fails, and says that the database is encrypted.
//
// All names and values contain the constant marker, which the test searches for on the disk. Names
// recur with different capitalization, because sealed names must still match case-insensitively.
func TestSealed_NoPlaintextOnDisk(t *testing.T) {
	t.Parallel()
	const marker = "superman"
	disk := memfs.New()
	c := openWithEncryptedDatabase(t, disk)
	submit := func(cmd state.Command) (cluster.Result, error) {
		return c.Propose(t.Context(), cluster.Proposal{Command: cmd, RequestID: fmt.Sprint(rand.Uint64())})
	}
	value := json.RawMessage(`{"Object":"` + marker + `"}`)
	first := propose(t, c, values.Transaction{
		Name: "db", Exchanges: []values.ExchangeWrite{{Key: marker + "/K", Value: value}},
		Documents: []values.DocumentWrite{documentWrite(marker+"/D", 0), {ID: marker + "/gone"}},
	})
	_, err := submit(values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite(marker+"/d", 0)}})
	if conflict, ok := errors.AsType[*values.TransactionConflictError](err); !ok || conflict.ID != marker+"/d" || conflict.Actual != first.Index {
		t.Errorf("err = %v, want a TransactionConflictError with ID %q and Actual %d", err, marker+"/d", first.Index)
	}
	_, err = submit(values.Transaction{Name: "db", Exchanges: []values.ExchangeWrite{{Key: marker + "/k"}}})
	if conflict, ok := errors.AsType[*values.TransactionConflictError](err); !ok || conflict.Key != marker+"/k" {
		t.Errorf("err = %v, want a TransactionConflictError with Key %q", err, marker+"/k")
	}
	result, err := submit(values.PutCompareExchange{Name: "db", Key: marker + "/k", Value: value})
	if err != nil || result.Exchange.Successful || result.Exchange.Index != first.Index || string(result.Exchange.Value) != string(value) {
		t.Errorf("PutCompareExchange = %+v, %v, want an unsuccessful exchange with index %d and value %s", result.Exchange, err, first.Index, value)
	}
	if result, err = submit(values.DeleteCompareExchange{Name: "db", Key: marker + "/K", Index: first.Index}); err != nil || string(result.Exchange.Value) != string(value) {
		t.Errorf("DeleteCompareExchange = %+v, %v, want value %s and no error", result.Exchange, err, value)
	}
	put(t, c, marker+"/Second", 0, "2", `{"a":"`+marker+`"}`)
	propose(t, c, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: marker + "|", Count: 7}}})
	propose(t, c, values.SeedIdentity{Name: "db", Identity: strings.ToUpper(marker) + "|", Value: 9})
	_, err = submit(values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: marker + "|", Count: 0}}})
	if !strings.Contains(fmt.Sprint(err), "Count") {
		t.Errorf("the command was not validated before it was sealed: %v", err)
	}

	want := fmt.Sprintf("rvn-atomic/superman/d %d {\"Object\":{\"Id\":\"superman/d\"}}\nsuperman/Second %d {\"Object\":2,\"@metadata\":{\"a\":\"superman\"}}\nsuperman| 9\n",
		// The put of "/Second" is the fifth command after the first transaction.
		first.Index, first.Index+5)
	pending := fmt.Sprintf("%d: superman/D{\"of\":\"superman/D\"} superman/gone\n", first.Index)
	for range 2 {
		if got := formatValues(t, c, "db"); got != want {
			t.Errorf("values =\n%swant\n%s", got, want)
		}
		if got := formatPending(t, c, "db", 0); got != pending {
			t.Errorf("pending transactions =\n%swant\n%s", got, pending)
		}
		checkValues(t, c)
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
		wantNotOnDisk(t, disk, marker)
		c = mustOpen(t, withEncryptionKey(t, testOptions(disk), 1))
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}

	c = mustOpen(t, withEncryptionKey(t, testOptions(disk), 2)) // the wrong encryption key
	err = c.ViewValues("db", func(v *values.View) error {
		if n, err := v.Counts(); err != nil || n.CompareExchange != 2 {
			t.Errorf("Counts = %+v, %v; want 2 compare-exchange values, even with the wrong encryption key", n, err)
		}
		for _, err := range v.List("") {
			return err
		}
		return nil
	})
	if fault.Of(err) != fault.Corrupt || !strings.Contains(err.Error(), "another key") {
		t.Errorf(`err = %v, want a Corrupt fault containing "another key"`, err)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = mustOpen(t, testOptions(disk)) // no encryption key
	_, err = c.Propose(t.Context(), cluster.Proposal{Command: newPut(t, "a", 0, "1", "")})
	if !strings.Contains(fmt.Sprint(err), `"db" is encrypted`) {
		t.Errorf("err = %v, want an error containing %q", err, `"db" is encrypted`)
	}
}

// wantNotOnDisk checks that no file on disk contains any of words, ignoring case.
func wantNotOnDisk(t *testing.T, disk *memfs.FS, words ...string) {
	t.Helper()
	for _, name := range disk.Files() {
		data, err := vfs.ReadFile(disk, name)
		if err != nil {
			t.Fatal(err)
		}
		for _, word := range words {
			if bytes.Contains(bytes.ToLower(data), bytes.ToLower([]byte(word))) {
				t.Errorf("file %s contains the plaintext %q", name, word)
			}
		}
	}
}

// A command that was sealed for a database has no effect on a database that was recreated under the
// same name. A plaintext command has no effect on an encrypted database either. In both cases, the
// database stays without values.
func TestSealed_RejectsCommandForAnotherDatabase(t *testing.T) {
	t.Parallel()
	c := openWithEncryptedDatabase(t, memfs.New())
	old, _ := c.State().Database("db")
	propose(t, c, state.DeleteDatabases{Names: []string{"db"}})
	propose(t, c, state.ConfirmDeletion{Name: "db", DatabaseID: old.ID, Tag: "A"})
	for _, encrypted := range []bool{true, false} {
		propose(t, c, state.CreateDatabase{Name: "db", Encrypted: encrypted})
		for _, sealedFor := range []string{old.ID, ""} {
			if sealedFor == "" && !encrypted {
				continue // a valid combination
			}
			_, err := c.ProposeRaw(t.Context(), cluster.Proposal{Command: newPut(t, "a", 0, "1", ""), SealedFor: sealedFor})
			if _, ok := errors.AsType[*state.DatabaseMissingError](err); !ok {
				t.Errorf("encrypted %v, sealed for %q: got %v, want *state.DatabaseMissingError", encrypted, sealedFor, err)
			}
		}
		if got := formatValues(t, c, "db"); got != "" {
			t.Errorf("values of the database = %s, want none", got)
		}
		current, _ := c.State().Database("db")
		propose(t, c, state.DeleteDatabases{Names: []string{"db"}})
		propose(t, c, state.ConfirmDeletion{Name: "db", DatabaseID: current.ID, Tag: "A"})
	}
}

// Sealed names are not stored in the order of their plaintext, so List sorts them,
// values.SealedNamesMax names in each pass. A listing that needs several passes returns every name
// once, in order.
func TestSealed_ListsInOrderAcrossSortPasses(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	tiertest.SkipUnderRace(t)
	c := openWithEncryptedDatabase(t, memfs.New(memfs.WithoutCrashTracking()))
	const n = values.SealedNamesMax*2 + 100
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("key/%d", i)
	}
	for chunk := range slices.Chunk(all, 8192) {
		tx := values.Transaction{Name: "db"}
		for _, key := range chunk {
			tx.Exchanges = append(tx.Exchanges, values.ExchangeWrite{Key: key, Value: json.RawMessage(`{"Object":1}`)})
		}
		propose(t, c, tx)
	}
	slices.Sort(all)
	var got []string
	err := c.ViewValues("db", func(v *values.View) error {
		for value, err := range v.List("KEY/") {
			if err != nil {
				return err
			}
			got = append(got, value.Key)
		}
		return nil
	})
	if err != nil || !slices.Equal(got, all) {
		t.Errorf("List returned %d of %d keys and error %v, want all keys in order", len(got), len(all), err)
	}
}

// The longest valid compare-exchange keys, document IDs and identities are also accepted when
// sealed, although sealing makes them longer, and the database then lists all three. A longer
// compare-exchange key is still rejected, with a *values.CompareExchangeKeyTooLongError.
func TestSealed_AcceptsLongestNames(t *testing.T) {
	t.Parallel()
	c := openWithEncryptedDatabase(t, memfs.New())
	key, id := strings.Repeat("k", values.CompareExchangeKeyBytesMax), strings.Repeat("d", values.CompareExchangeKeyBytesMax-len(values.GuardPrefix))
	propose(t, c, values.Transaction{
		Name: "db", Documents: []values.DocumentWrite{documentWrite(id, 0)},
		Exchanges: []values.ExchangeWrite{{Key: key, Value: json.RawMessage(`{"Object":1}`), Expires: noon}},
	})
	propose(t, c, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: key[1:] + "|", Count: 1}}})
	if got := formatValues(t, c, "db"); !strings.Contains(got, id) || !strings.Contains(got, key) || !strings.Contains(got, key[1:]+"|") {
		t.Errorf("values of the database = %s, want them to contain ID %q, key %q and identity %q", got, id, key, key[1:]+"|")
	}
	checkValues(t, c)
	_, err := c.Propose(t.Context(), cluster.Proposal{Command: values.DeleteCompareExchange{Name: "db", Key: key + "k"}})
	if _, ok := errors.AsType[*values.CompareExchangeKeyTooLongError](err); !ok {
		t.Errorf("err = %v, want a CompareExchangeKeyTooLongError", err)
	}
}

// A sealed value can be decrypted only as the value of the compare-exchange key that it was sealed
// for, and a sealed document cannot be decrypted as a compare-exchange value. An attacker with
// write access to the log's files therefore cannot swap values.
func TestSealed_ValueIsBoundToItsCompareExchangeKey(t *testing.T) {
	t.Parallel()
	c := openWithEncryptedDatabase(t, memfs.New())
	d := mustDatabase(t, c, "db")
	seal := func(cmd values.Transaction) values.Transaction {
		t.Helper()
		sealed, err := c.SealCommand(cmd)
		if err != nil {
			t.Fatal(err)
		}
		return sealed.(values.Transaction)
	}
	value := json.RawMessage(`{"Object":1}`)
	sealed := seal(values.Transaction{
		Name: "db", Exchanges: []values.ExchangeWrite{{Key: "a", Value: value}, {Key: "b", Value: value}},
		Documents: []values.DocumentWrite{{ID: "a", Document: value}},
	})
	a, b, doc := sealed.Exchanges[0], sealed.Exchanges[1], sealed.Documents[0]
	const noncePrefixBytes = 1 + 24*4/3 // the opening quote and the 24-byte nonce in base64
	if a.Key != doc.ID || string(a.Value[:noncePrefixBytes]) == string(b.Value[:noncePrefixBytes]) {
		t.Fatalf("want deterministic names and distinct nonces for values: %+v", sealed)
	}
	writeAndList := func(x values.ExchangeWrite) error {
		t.Helper()
		if _, err := c.ProposeRaw(t.Context(), cluster.Proposal{
			SealedFor: d.ID, Command: values.Transaction{Name: "db", Exchanges: []values.ExchangeWrite{x}},
		}); err != nil {
			t.Fatal(err)
		}
		return c.ViewValues("db", func(v *values.View) error {
			for _, err := range v.List("") {
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := writeAndList(a); err != nil {
		t.Error(err)
	}
	if err := writeAndList(values.ExchangeWrite{Key: b.Key, Value: a.Value}); fault.Of(err) != fault.Corrupt {
		t.Errorf("reading a value that was sealed for another compare-exchange key = %v, want kind Corrupt", err)
	}
	c = openWithEncryptedDatabase(t, memfs.New())
	d = mustDatabase(t, c, "db")
	sealed = seal(values.Transaction{Name: "db", Documents: []values.DocumentWrite{{ID: "a", Document: value}}})
	if err := writeAndList(values.ExchangeWrite{Key: sealed.Documents[0].ID, Value: sealed.Documents[0].Document}); fault.Of(err) != fault.Corrupt {
		t.Errorf("reading a sealed document as a value = %v, want kind Corrupt", err)
	}
}

// If the source of randomness fails, the command is not sealed and does not enter the log. Propose
// returns the source's error, which is io.EOF here.
func TestSealed_FailsWithoutRandomness(t *testing.T) {
	t.Parallel()
	o := withEncryptionKey(t, testOptions(memfs.New()), 1)
	o.Encryption.Random = strings.NewReader("")
	c := mustOpen(t, o)
	propose(t, c, state.CreateDatabase{Name: "db", Encrypted: true})
	if _, err := c.Propose(t.Context(), cluster.Proposal{Command: newPut(t, "a", 0, "1", "")}); !errors.Is(err, io.EOF) {
		t.Errorf("Propose() error = %v, want io.EOF", err)
	}
}
