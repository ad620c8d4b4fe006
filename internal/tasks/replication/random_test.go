package replication_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// history generates random writes of every kind on replicas that get partitioned, restart and lose
// power. It records each action in trace.
type history struct {
	*group
	rng   *rand.Rand
	trace []string

	runsSchedules bool // also run expiration and refresh
}

func (h *history) pick(list ...string) string { return list[h.rng.IntN(len(list))] }

func (h *history) randomID() string { return fmt.Sprint("docs/", h.rng.IntN(6)) }

// randomWrite returns a random write and its description. The write may be rejected if the document
// does not exist. The two schedules are expiration and refresh. The names of attachments and
// counters include both "a" and "A", which collide because names are case-insensitive.
func (h *history) randomWrite() (string, database.Command) {
	if h.runsSchedules && h.rng.IntN(6) == 0 {
		schedule := docstore.Schedule(h.rng.IntN(2))
		return fmt.Sprint("run schedule ", schedule), scheduleCommand(schedule)
	}
	id, name := h.randomID(), h.pick("a", "b", "A")
	switch h.rng.IntN(16) {
	case 0, 1, 2, 3:
		return h.randomPut(id)
	case 4, 5:
		return "delete " + id, &database.Delete{ID: id}
	case 6:
		return "detach " + id + " " + name, &database.DeleteAttachment{DocumentID: id, Name: name}
	case 7:
		transfer := bundle.AttachmentTransfer{DocumentID: id, Name: name, ToID: h.randomID(), ToName: h.pick("a", "b", "c")}
		if h.rng.IntN(2) == 0 {
			return fmt.Sprint("copy ", transfer), &database.CopyAttachment{In: transfer}
		}
		return fmt.Sprint("move ", transfer), &database.MoveAttachment{In: transfer}
	case 8, 9:
		op := counter.Op{Kind: counter.OpKind(1 + h.rng.IntN(3)), Name: name, Value: int64(h.rng.IntN(9))}
		return fmt.Sprint("count ", id, " ", op), &database.ChangeCounters{ID: id, Ops: []counter.Op{op}}
	case 10, 11, 12:
		return h.randomSeriesChange(id)
	case 13:
		return "save " + id, &database.SaveRevision{ID: id}
	default:
		description, batch := "batch", &database.Batch{Failed: -1}
		for range 1 + h.rng.IntN(3) {
			text, put := h.randomPut(h.randomID())
			description, batch.Commands = description+", "+text, append(batch.Commands, put)
		}
		return description, batch
	}
}

func (h *history) randomPut(id string) (string, database.Command) {
	metadata := ""
	if h.rng.IntN(4) == 0 {
		metadata = `,"@expires":"2050-01-01T00:00:0` + strconv.Itoa(h.rng.IntN(9)) + `.0000000Z"`
	}
	if h.runsSchedules {
		metadata += `,"@refresh":"2050-01-01"`
	}
	text := fmt.Sprintf(`{"n":%d,"pad":%q,"@metadata":{"@collection":%q%s}}`, h.rng.IntN(5),
		strings.Repeat("x", h.rng.IntN(40)), h.pick("Docs", "Docs", "Docs", "Others"), metadata)
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		h.t.Fatal(err)
	}
	return "put " + id + " " + text, &database.Put{In: docstore.Put{ID: id, Data: doc}}
}

func (h *history) randomSeriesChange(id string) (string, database.Command) {
	change := bundle.SeriesChange{ID: id, Name: h.pick("Pulse", "pulse", "INC:Steps")}
	randomInstant := func() timeseries.Instant {
		return timeseries.InstantOf(time.Date(2030, 1, 1, 0, 0, h.rng.IntN(8), 0, time.UTC))
	}
	entry := timeseries.Entry{At: randomInstant(), Values: []float64{float64(h.rng.IntN(9))}}
	switch {
	case h.rng.IntN(3) == 0:
		a, b := randomInstant(), randomInstant()
		change.Deletes = []bundle.SeriesRange{{From: min(a, b), To: max(a, b)}}
	case change.Name == "INC:Steps":
		change.Increments = []timeseries.Entry{entry}
	default:
		change.Appends = []timeseries.Entry{entry}
	}
	return fmt.Sprint("series ", change), &database.ChangeSeries{In: change}
}

// step performs one random action on a random replica.
func (h *history) step() {
	replica := h.replicas[h.rng.IntN(len(h.replicas))]
	switch n := h.rng.IntN(40); {
	case n < 4:
		pause := time.Duration(h.rng.IntN(4000)) * time.Millisecond
		h.logf("", "pause %s", pause)
		time.Sleep(pause) //nolint:forbidigo // virtual time
	case n == 4:
		h.logf(replica.tag, "cut")
		h.network.Cut(replica.tag)
	case n < 7:
		h.logf(replica.tag, "heal")
		h.network.Heal(replica.tag)
	case n == 7:
		h.logf(replica.tag, "restart")
		h.stop(replica)
		h.start(replica)
	case n == 8:
		h.logf(replica.tag, "power cut")
		// Let the replica become idle first. It keeps running after its files are copied for the
		// power cut, and must not write or send anything in that time, as a real replica could not.
		synctest.Wait()
		crashedFS := replica.fs.AfterCrash(memfs.CrashModes()[h.rng.IntN(len(memfs.CrashModes()))], h.rng.Uint64())
		h.stop(replica)
		replica.fs = crashedFS
		h.start(replica)
	case n < 12:
		id, name, text := h.randomID(), h.pick("a", "b"), strings.Repeat(h.pick("x", "y"), h.rng.IntN(3000))
		h.logf(replica.tag, "attach %s %s, %d bytes", id, name, len(text))
		h.checkWriteError(replica.attach(h.t, id, name, text))
	default:
		description, cmd := h.randomWrite()
		h.logf(replica.tag, "%s", description)
		h.checkWriteError(replica.db.Do(h.t.Context(), cmd))
	}
}

func (h *history) logf(tag, format string, args ...any) {
	h.trace = append(h.trace, fmt.Sprintf("%s %s "+format, append([]any{time.Now().Format("05.000"), tag}, args...)...))
}

// checkWriteError fails the test unless err is nil or a legitimate rejection of the write.
func (h *history) checkWriteError(err error) {
	h.t.Helper()
	if err == nil {
		return
	}
	switch fault.Of(err) {
	case fault.NotFound, fault.Conflict, fault.Invalid:
	default:
		h.t.Fatal(err)
	}
	h.trace = append(h.trace, "    "+err.Error())
}

// Replicas converge after any history. ROOKERY_REPLICATION_RUNS sets the number of histories, and
// ROOKERY_REPLICATION_SEED the first seed.
func TestSet_RandomHistories(t *testing.T) {
	tiertest.Medium(t)
	runs, firstSeed := envUint("ROOKERY_REPLICATION_RUNS", 40), envUint("ROOKERY_REPLICATION_SEED", 1)
	for seed := firstSeed; seed < firstSeed+runs; seed++ {
		t.Run(fmt.Sprint("ROOKERY_REPLICATION_SEED=", seed), func(t *testing.T) { runHistory(t, seed) })
	}
}

// runHistory runs one random history on two or three replicas, and checks that they converge. The
// seed also selects the settings for revisions, compression, origins and conflicts.
func runHistory(t *testing.T, seed uint64) {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 1))
	keep := int64(1 + rng.IntN(4))
	policies, keepsConflicts := &docpolicy.RevisionConfig{}, seed%3 == 0
	if rng.IntN(2) == 0 {
		policies.Default = &docpolicy.Revisions{Keep: &keep}
	}
	configure := func(s *docstore.Store) {
		s.Configure(func(cfg *docpolicy.Config) {
			cfg.StoresOrigins = usesOrigins(seed)
			cfg.ReplicatesRetention = seed%5 > 1 // as from cluster version 10 on
			cfg.Revisions = policies
			cfg.Compression = &docpolicy.Compression{All: seed%2 == 0, Revisions: true}
		})
		if keepsConflicts {
			s.Configure(func(cfg *docpolicy.Config) { cfg.KeptConflicts = &docpolicy.KeptConflicts{All: true} })
		}
	}
	withConfiguredGroup(t, 2+rng.IntN(2), configure, func(g *group) {
		h := &history{group: g, rng: rng, runsSchedules: usesOrigins(seed)}
		g.t.Cleanup(func() {
			if g.t.Failed() {
				g.t.Logf("revision limit %d, revisions enabled: %v\n%s", keep, policies.Default != nil, strings.Join(h.trace, "\n"))
			}
		})
		for range 10 + rng.IntN(60) {
			h.step()
		}
		for _, replica := range g.replicas {
			g.network.Heal(replica.tag)
		}
		if g.wantSame(); !keepsConflicts {
			return
		}
		resolver := g.replicas[rng.IntN(len(g.replicas))]
		if _, err := (&resolution.Resolver{DB: resolver.db, Config: &resolution.Configuration{}}).Pass(g.t.Context()); err != nil {
			g.t.Fatal(err)
		}
		if strings.Contains(g.wantSame(), " version ") {
			g.t.Error("conflicts remain after a resolution pass")
		}
	})
}

// usesOrigins reports whether the replicas store origins for a seed, as they do from cluster
// version 6 on. The other seeds simulate earlier versions.
func usesOrigins(seed uint64) bool { return seed%5 != 1 }

// envUint returns the value of an environment variable, or fallback if it is not set to a number.
func envUint(variable string, fallback uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(variable), 10, 64); err == nil {
		return n
	} else if !errors.Is(err, strconv.ErrSyntax) {
		panic(err)
	}
	return fallback
}
