package cluster_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// valueModel is a model of the value store, built from maps.
type valueModel struct {
	values     map[string]modelValue // by lower-case key
	identities map[string]modelIdentity
	results    map[string]string // by request ID
	// In an encrypted database, keys have the case of their last put, and identities are in lower
	// case. Otherwise both keep the case in which they were created.
	encrypted bool
}

type modelValue struct {
	key       string
	index     uint64
	valueJSON string
	expires   time.Time
}

type modelIdentity struct {
	name string
	last int64
}

func newValueModel() *valueModel {
	return &valueModel{values: map[string]modelValue{}, identities: map[string]modelIdentity{}, results: map[string]string{}}
}

// contents returns the text that formatValues should return for a database that matches the model.
func (m *valueModel) contents() string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(m.values)) {
		v := m.values[key]
		fmt.Fprintf(&b, "%s %d %s\n", v.key, v.index, v.valueJSON)
	}
	for _, name := range slices.Sorted(maps.Keys(m.identities)) {
		fmt.Fprintf(&b, "%s %d\n", m.identities[name].name, m.identities[name].last)
	}
	return b.String()
}

// apply applies cmd, which must not be a retry, as the log entry with the given index and time. It
// returns the expected result in the form of resultText. A put or delete that fails reports the
// index of the current value or, if there is none, the index of its own entry.
func (m *valueModel) apply(cmd state.Command, index uint64, at time.Time) string {
	switch c := cmd.(type) {
	case values.PutCompareExchange:
		key := strings.ToLower(c.Key)
		current := m.values[key]
		if c.Index != current.index {
			return fmt.Sprint(false, cmp.Or(current.index, index))
		}
		if m.encrypted {
			current.key = ""
		}
		m.values[key] = modelValue{key: cmp.Or(current.key, c.Key), index: index, valueJSON: string(c.Value), expires: c.Expires}
		return fmt.Sprint(true, index)
	case values.DeleteCompareExchange:
		key := strings.ToLower(c.Key)
		current, exists := m.values[key]
		if !exists || c.Index != current.index {
			return fmt.Sprint(false, cmp.Or(current.index, index))
		}
		delete(m.values, key)
		return fmt.Sprint(true, index)
	case values.ExpireCompareExchange:
		n := len(m.values)
		maps.DeleteFunc(m.values, func(_ string, v modelValue) bool { return !v.expires.IsZero() && !v.expires.After(at) })
		return fmt.Sprint([]int64{int64(n - len(m.values))})
	case values.NextIdentities:
		var out []int64
		for _, take := range c.Takes {
			current := m.identity(take.Identity)
			current.last += take.Count
			m.identities[strings.ToLower(take.Identity)] = current
			out = append(out, current.last)
		}
		return fmt.Sprint(out)
	case values.SeedIdentity:
		current := m.identity(c.Identity)
		if current.last = max(current.last, c.Value); c.Force {
			current.last = c.Value
		}
		m.identities[strings.ToLower(c.Identity)] = current
		return fmt.Sprint([]int64{current.last})
	}
	panic("BUG: unknown command in the model")
}

func (m *valueModel) identity(name string) modelIdentity {
	if current, ok := m.identities[strings.ToLower(name)]; ok {
		return current
	}
	if m.encrypted {
		name = strings.ToLower(name)
	}
	return modelIdentity{name: name}
}

func drawValueCommand(t *rapid.T, m *valueModel) state.Command {
	key := rapid.SampledFrom([]string{"a", "A", "b/1", "b/2", "ß", "c|"}).Draw(t, "key")
	index := uint64(0)
	if rapid.Bool().Draw(t, "use the current index") {
		index = m.values[strings.ToLower(key)].index
	}
	identity := rapid.SampledFrom([]string{"users|", "Users|", "b|"}).Draw(t, "identity")
	switch rapid.IntRange(0, 9).Draw(t, "command") {
	case 0, 1, 2, 3:
		cmd := values.PutCompareExchange{Name: "db", Key: key, Index: index, Value: json.RawMessage(fmt.Sprintf(`{"Object":%d}`, rapid.Int().Draw(t, "value")))}
		if rapid.Bool().Draw(t, "expires") {
			cmd.Expires = noon.Add(time.Duration(rapid.IntRange(-3, 3).Draw(t, "hours until expiration")) * time.Hour)
		}
		return cmd
	case 4, 5:
		return values.DeleteCompareExchange{Name: "db", Key: key, Index: index}
	case 6:
		return values.ExpireCompareExchange{Name: "db"}
	case 7:
		return values.SeedIdentity{Name: "db", Identity: identity, Value: rapid.Int64Range(0, 50).Draw(t, "seed"), Force: rapid.Bool().Draw(t, "force")}
	default:
		return values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: identity, Count: 2}, {Identity: "users|", Count: 1}}}
	}
}

// resultText formats the success and index of a compare-exchange put or delete, and the numbers
// that any other command returns.
func resultText(r cluster.Result) string {
	if r.Exchange != nil {
		return fmt.Sprint(r.Exchange.Successful, r.Exchange.Index)
	}
	return fmt.Sprint(r.Numbers)
}

// The value store matches the model under random commands, retried requests, restarts, frequent
// snapshots and recreated databases.
func TestValues_MatchMapBasedReference(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		encrypted := rapid.Bool().Draw(t, "encrypted")
		fs := memfs.New(memfs.WithoutCrashTracking())
		var hours atomic.Int64 // atomic, because the storage environment's goroutines read it too
		clock := func() time.Time { return noon.Add(time.Duration(hours.Load()) * time.Hour) }
		reopen := func() *cluster.Cluster {
			o := withEncryptionKey(t, testOptions(fs), 1)
			o.SnapshotEvery, o.Now = 4, clock
			c, err := cluster.Open(o)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		c, m := reopen(), newValueModel()
		m.encrypted = encrypted
		defer func() { _ = c.Close() }()
		submit := func(id string, cmd state.Command) cluster.Result {
			r, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd, RequestID: id})
			if err != nil {
				t.Fatalf("%+v: %v", cmd, err)
			}
			return r
		}
		submit("", state.CreateDatabase{Name: "db", Encrypted: encrypted})
		t.Repeat(map[string]func(*rapid.T){
			"command": func(t *rapid.T) {
				id := rapid.SampledFrom([]string{"", "r1", "r2", "r3"}).Draw(t, "request")
				cmd := drawValueCommand(t, m)
				if rapid.Bool().Draw(t, "advance the clock") {
					hours.Add(1)
				}
				r := submit(id, cmd)
				if _, repeated := m.results[id]; repeated && id != "" {
					// A repeated request ID has no effect, even if it first came with another
					// command. The model stays as it is. The action with the empty name, which
					// rapid runs after every other action, verifies that the store does too.
					return
				}
				if got, want := resultText(r), m.apply(cmd, r.Index, clock()); got != want {
					t.Fatalf("%+v: got %s, want %s", cmd, got, want)
				}
				m.results[id] = resultText(r)
			},
			"reopen": func(t *rapid.T) {
				if err := c.Close(); err != nil {
					t.Fatal(err)
				}
				c = reopen()
			},
			"recreate": func(t *rapid.T) {
				d, _ := c.State().Database("db")
				submit("", state.DeleteDatabases{Names: []string{"db"}})
				submit("", state.ConfirmDeletion{Name: "db", DatabaseID: d.ID, Tag: "A"})
				submit("", state.CreateDatabase{Name: "db", Encrypted: encrypted})
				results := m.results
				m = newValueModel()
				m.results, m.encrypted = results, encrypted
			},
			"": func(t *rapid.T) {
				if got, want := formatValues(t, c, "db"), m.contents(); got != want {
					t.Fatalf("got\n%swant\n%s", got, want)
				}
				for err := range c.CheckValues() {
					t.Fatal(err)
				}
			},
		})
	})
}

// After a power cut at any operation, every acknowledged change of a value has been applied, and a
// client that retries its last requests does not get any of them applied twice.
func TestValues_SurvivePowerCuts(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	command := func(i int) state.Command {
		switch i % 3 {
		case 0:
			return newPut(t, fmt.Sprint("key", i), 0, fmt.Sprint(i), "")
		case 1:
			return values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}
		default:
			return state.SetNodeURL{Tag: "A", URL: fmt.Sprint("http://", i)}
		}
	}
	const commands = 9
	propose := func(c *cluster.Cluster, i int) error {
		_, err := c.Propose(t.Context(), cluster.Proposal{Command: command(i), RequestID: fmt.Sprint("request", i)})
		return err
	}
	// runWorkload returns the number of acknowledged commands, or -1 if the database was not
	// created.
	runWorkload := func(fs vfs.FS) int {
		o := testOptions(fs)
		o.SnapshotEvery = 4
		c, err := cluster.Open(o)
		if err != nil {
			return -1
		}
		defer func() { _ = c.Close() }()
		if _, err := c.Propose(t.Context(), cluster.Proposal{Command: state.CreateDatabase{Name: "db"}}); err != nil {
			return -1
		}
		for i := range commands {
			if err := propose(c, i); err != nil {
				return i
			}
		}
		return commands
	}
	const wantContents = "key0 3 {\"Object\":0}\nkey3 6 {\"Object\":3}\nkey6 9 {\"Object\":6}\nusers| 3\n"
	referenceDisk := memfs.New()
	if n := runWorkload(referenceDisk); n != commands {
		t.Fatalf("the run without a power cut stopped after %d commands, want all of them acknowledged", n)
	}
	step := 1
	if testing.Short() {
		step = 3
	}
	crashImages := 0
	for op := 0; op < referenceDisk.OpCount(); op += step {
		disk := memfs.New(memfs.DieAtOp(op))
		acked := runWorkload(disk)
		if acked < 0 {
			continue
		}
		for _, mode := range memfs.CrashModes() {
			crashImages++
			c := mustOpen(t, testOptions(disk.AfterCrash(mode, uint64(op))))
			// Retry the last acknowledged command and the interrupted command, and then run the
			// rest.
			for i := max(acked-1, 0); i < commands; i++ {
				if err := propose(c, i); err != nil {
					t.Fatalf("op %d, %v, command %d: %v", op, mode, i, err)
				}
			}
			if got := withoutIndexes(formatValues(t, c, "db")); got != withoutIndexes(wantContents) {
				t.Errorf("op %d, %v, %d acknowledged: values = %s, want each command applied exactly once", op, mode, acked, got)
			}
			checkValues(t, c)
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}
	}
	t.Logf("%d crash images", crashImages)
}

// withoutIndexes removes the log indexes, which each new leader's first entry shifts.
func withoutIndexes(text string) string {
	var out []string
	for line := range strings.Lines(text) {
		if parts := strings.Fields(line); len(parts) == 3 {
			line = parts[0] + " " + parts[2] + "\n"
		}
		out = append(out, line)
	}
	return strings.Join(out, "")
}
