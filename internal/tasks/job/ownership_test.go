package job_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// printer records the side effects of a test task, which prints one page per second.
type printer struct {
	mu    sync.Mutex
	pages []string // "B3" means that node B printed page 3
}

const printing = "Printing"

func (p *printer) print(tag string, page int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pages = append(p.pages, fmt.Sprint(tag, page))
}

// take returns the pages printed since the last call.
func (p *printer) take() (pages []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	pages, p.pages = p.pages, nil
	return pages
}

// wantPages checks the pages printed since the last call.
func (p *printer) want(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(p.take(), " "); got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

// startPrinting starts a task whose position is the last page printed. Node A owns it, if the
// cluster version supports assignments.
func startPrinting(g *fakeCluster) *printer {
	p := &printer{}
	if g.state().ClusterVersion() >= state.ObserverVersion {
		g.prefer(printing, "A")
	}
	g.start([]job.Job{{
		Name: printing, Placement: job.OneNode, Seek: func(_ job.Options, from string) (string, error) { return from, nil },
		Tasks: job.FromRecord("", func(o job.Options, _ []byte) (job.Plan, error) {
			return job.Plan{Interval: time.Second, Pass: func(ctx context.Context) (int64, error) {
				if err := o.Task.Confirm(ctx); err != nil {
					return 0, err
				}
				last, _ := strconv.Atoi(o.Task.Position())
				p.print(o.Cluster.Tag(), last+1)
				o.Task.Advance(strconv.Itoa(last + 1))
				return 1, nil
			}}, nil
		}),
	}}, `{}`)
	return p
}

func wantStatus(t *testing.T, m *fakeNode, want string) {
	t.Helper()
	s := m.status()
	if got := fmt.Sprintf("%s on %s (%s) at %s", s.State, s.Owner.Tag, s.Owner.Why, s.Progress.Position); got != want {
		t.Errorf("node %s reports %q, want %q", m.tag, got, want)
	}
}

// No work is repeated after a planned move or a pause.
func TestTask_IsHandedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B", "C")
		p := startPrinting(g)
		g.sleep(2 * time.Second)
		p.want(t, "A1 A2 A3")
		g.prefer(printing, "B")
		g.sleep(time.Second)
		p.want(t, "B4 B5")
		g.changeTask(printing, state.ChangeTask{Paused: new(true)})
		g.sleep(time.Minute)
		p.want(t, "")
		for _, m := range g.nodes {
			wantStatus(t, m, "Paused on B (preferred node) at 5")
		}
		g.prefer(printing, "C")
		g.changeTask(printing, state.ChangeTask{Paused: new(false)})
		p.want(t, "C6")
		if diff := cmp.Diff(g.nodes["A"].status(), g.nodes["C"].status()); diff != "" {
			t.Errorf("task status differs between nodes (-A +C):\n%s", diff)
		}
	})
}

// An owner that loses its leader stops immediately. The next owner resumes from the last save, and
// hands the task back later.
func TestTask_FailsOverWhenOwnerIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(g)
		g.sleep(7500 * time.Millisecond)
		p.want(t, "A1 A2 A3 A4 A5 A6 A7 A8")
		saved, _ := strconv.Atoi(g.nodes["B"].status().Progress.Position)
		if saved < 5 || saved > 6 { // the save and a pass were due at the same time
			t.Fatalf("saved position = %d, want 5 or 6", saved)
		}
		g.nodes["A"].connect(false, false)
		if next := g.nodes["A"].States()[0].Next; !next.IsZero() {
			t.Errorf("next pass without a leader = %v, want none scheduled", next)
		}
		g.sleep(time.Minute)
		p.want(t, "")
		g.commit(state.SetAway{Tag: "A", Away: true})
		g.sleep(time.Second)
		p.want(t, fmt.Sprintf("B%d B%d", saved+1, saved+2))
		g.nodes["A"].connect(true, true)
		p.want(t, "")
		g.commit(state.SetAway{Tag: "A"})
		p.want(t, fmt.Sprint("A", saved+3))
	})
}

// A node that wrongly believes it is still the owner causes no more side effects, and its progress
// is ignored.
func TestTask_FencesAFrozenOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(g)
		g.sleep(5500 * time.Millisecond)
		p.take()
		g.nodes["A"].connect(false, true)
		g.commit(state.SetAway{Tag: "A", Away: true})
		g.sleep(20 * time.Second)
		if got := g.nodes["A"].status().Task.Holder; got != "A" {
			t.Fatalf("A sees %q as the holder, want A: the test needs two holders", got)
		}
		before := g.nodes["B"].status()
		g.nodes["A"].connect(true, true)
		if got := p.take(); strings.Contains(fmt.Sprint(got), "A") || len(got) != 21 {
			t.Errorf("printed %s, want 21 pages by B", got)
		}
		if diff := cmp.Diff(before, g.nodes["A"].status()); diff != "" {
			t.Errorf("status changed after A reconnected (-before +after):\n%s", diff)
		}
	})
}

// The new owner waits only briefly for a live holder that does not release the task.
func TestTask_IsTakenFromAStuckHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(g)
		g.nodes["A"].Close()
		g.prefer(printing, "B")
		g.sleep(9 * electionTimeout)
		p.want(t, "A1")
		wantStatus(t, g.nodes["B"], "Moving on B (preferred node) at 1")
		g.sleep(electionTimeout)
		p.want(t, "B2")
	})
}

func TestTask_StaysOnPinnedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(g)
		g.changeTask(printing, state.ChangeTask{Assign: &state.Assignment{Mentor: "A", Pinned: true}})
		g.commit(state.SetAway{Tag: "A", Away: true})
		g.sleep(time.Minute)
		p.want(t, "A1")
		wantStatus(t, g.nodes["B"], "Stopped on  (pinned to A, which is away) at 1")
	})
}

func TestTask_RestartsFromAPoint(t *testing.T) {
	for _, tags := range [][]string{{"A"}, {"A", "B"}} {
		synctest.Test(t, func(t *testing.T) {
			g := newFakeCluster(t, state.ObserverVersion, tags...)
			p, last := startPrinting(g), g.nodes[tags[len(tags)-1]]
			g.sleep(time.Second)
			p.want(t, "A1 A2")
			for _, c := range [][2]string{{"40", "A41 A42"}, {job.Beginning, "A1 A2"}} {
				progress, err := last.Restart(last.status(), c[0])
				if err != nil {
					t.Fatal(err)
				}
				g.changeTask(printing, state.ChangeTask{Restart: progress})
				g.sleep(time.Second)
				p.want(t, c[1])
			}
		})
	}
}

// A single node needs no Raft command to run a task, and at the first cluster version no command is
// proposed.
func TestTask_RunsWithoutRaftLog(t *testing.T) {
	f := func(version int, proposeErr error, tags ...string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			g := newFakeCluster(t, version, tags...)
			g.proposeErr = proposeErr
			g.nodes["A"].connect(true, false)
			p := startPrinting(g)
			g.sleep(6 * time.Second)
			p.want(t, "A1 A2 A3 A4 A5 A6 A7")
			if s := g.nodes["A"].status(); s.State != job.Active || s.Progress.Position != "7" || s.Task.Term != 0 {
				t.Errorf("status = %+v, want Active at position 7 with term 0", s)
			}
		})
	}
	f(state.FirstVersion, nil, "A")
	f(state.FirstVersion, nil, "A", "B")
	f(state.ObserverVersion, errors.New("disk full"), "A")
}

// When the cluster version is raised, the task moves from the first member to its owner.
func TestTask_IsClaimedAfterAnUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.FirstVersion, "A", "B")
		p := startPrinting(g)
		g.commit(state.RaiseVersion{To: state.ObserverVersion})
		s := g.nodes["A"].status()
		if s.State != job.Active || s.Task.Holder != s.Owner.Tag {
			t.Errorf("status = %+v, want Active and held by its owner", s)
		}
		p.take()
		g.sleep(3 * time.Second)
		if pages := p.take(); len(pages) != 3 {
			t.Errorf("printed %v, want one page a second", pages)
		}
	})
}

// Work covered by a successful Save is never repeated, and terms increase.
func TestTask_SavesOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B")
		g.prefer(printing, "A")
		held := make(chan *job.Task, 1)
		g.start([]job.Job{{Name: printing, Placement: job.OneNode, Tasks: job.FromRecord("", func(o job.Options, _ []byte) (job.Plan, error) {
			return job.Plan{Pass: func(ctx context.Context) (int64, error) { held <- o.Task; <-ctx.Done(); return 0, nil }}, nil
		})}}, `{}`)
		first := <-held
		old, err := first.Term(t.Context())
		for _, position := range []string{"1", "2", "3"} {
			first.Advance(position)
			err = errors.Join(err, first.Save(t.Context()))
		}
		if err != nil {
			t.Fatal(err)
		}
		g.nodes["A"].connect(false, true)
		g.commit(state.SetAway{Tag: "A", Away: true})
		second := <-held
		if term, err := second.Term(t.Context()); err != nil || term <= old || second.Position() != "3" {
			t.Errorf("new owner has term %d at position %q, error %v; want a term above %d at position 3", term, second.Position(), err, old)
		}
		g.nodes["A"].connect(true, true)
		first.Advance("4")
		if _, fenced := errors.AsType[*job.FencedError](first.Save(t.Context())); !fenced {
			t.Error("Save() by the old owner did not return a *FencedError")
		}
	})
}

// A single node claims a task only when a caller needs a term. Concurrent callers wait for that
// claim, but can be canceled.
func TestTerm_CanBeCanceledWhileAnotherClaimIsPending(t *testing.T) {
	tiertest.MediumUnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A")
		held := make(chan *job.Task, 1)
		g.start([]job.Job{{Name: printing, Placement: job.OneNode, Tasks: job.FromRecord("", func(o job.Options, _ []byte) (job.Plan, error) {
			return job.Plan{Pass: func(ctx context.Context) (int64, error) { held <- o.Task; <-ctx.Done(); return 0, nil }}, nil
		})}}, `{}`)
		task := <-held
		g.nodes["A"].connect(false, true)
		terms := make(chan uint64, 2)
		for range cap(terms) {
			go func() {
				term, err := task.Term(t.Context())
				if err != nil {
					t.Error(err)
				}
				terms <- term
			}()
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), electionTimeout/2)
		defer cancel()
		if _, err := task.Term(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Term() = %v, want context.DeadlineExceeded", err)
		}
		g.nodes["A"].connect(true, true)
		if one, other := <-terms, <-terms; one == 0 || one != other {
			t.Errorf("concurrent Term() calls = %d and %d, want the same nonzero term", one, other)
		}
	})
}

// Expiration runs on one node, every node reports its lag, and it adds no Raft entries while it is
// idle.
func TestExpiration_IsATask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B")
		g.prefer("Expiration", "B")
		g.start(nil, `{"Expiration":{"DeleteFrequencyInSec":10}}`)
		due := time.Now().UTC()
		for _, m := range g.nodes {
			m.db.MustPut("a", fmt.Sprintf(`{"@metadata":{"@expires":%q}}`, due.Format(time.RFC3339)))
		}
		g.sleep(16 * time.Second)
		// there is no replication in this test
		for tag, want := range map[string]job.Lag{"A": {Items: 1, Since: due}, "B": {}} {
			s := g.nodes[tag].status()
			if diff := cmp.Diff(&want, s.Lag); diff != "" || s.Progress.Processed != 1 {
				t.Errorf("node %s reports %+v (-want +got):\n%s", tag, s, diff)
			}
		}
		before := g.state().Index
		g.sleep(10 * time.Minute)
		if got := g.state().Index - before; got != 0 {
			t.Errorf("an idle task added %d Raft entries, want 0", got)
		}
		g.nodes["B"].db.MustPut("b", fmt.Sprintf(`{"@metadata":{"@expires":%q}}`, due.Format(time.RFC3339)))
		g.nodes["B"].connect(false, true)
		g.sleep(time.Minute)
		if got := g.nodes["B"].status().Lag.Items; got != 1 {
			t.Error("a document was deleted by a node that cannot confirm its ownership")
		}
	})
}

// Every node reports the last error. It is stored encrypted for an encrypted database, and a
// repeated error is saved only once.
func TestTask_ReportsLastError(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			g := newFakeCluster(t, state.ObserverVersion, "A", "B")
			if encrypted {
				g.keys = func() *crypt.ExternalKeys { return crypt.NewExternalKeys(&[crypt.KeyBytes]byte{1}, groupID) }
			}
			g.prefer("Counting", "A")
			began := time.Now().UTC()
			g.start([]job.Job{counting(func(context.Context) (int64, error) { return 0, errors.New("patients/7 is broken") })}, `{"Count":1}`)
			before := g.state().Index
			g.sleep(time.Minute)
			s := g.nodes["B"].status()
			if diff := cmp.Diff(job.Failure{At: began, Node: "A", Message: "patients/7 is broken"}, s.Progress.LastError); diff != "" || s.State != job.Failing {
				t.Errorf("state = %s, want Failing; last error (-want +got):\n%s", s.State, diff)
			}
			if readable := bytes.Contains(s.Task.Progress, []byte("patients")); readable == encrypted {
				t.Errorf("encrypted = %t: stored progress = %q, want plaintext only without encryption", encrypted, s.Task.Progress)
			}
			if got := g.state().Index - before; got != 0 {
				t.Errorf("a repeated error added %d Raft entries, want 0", got)
			}
		})
	}
}

// Tasks of one kind are spread over the nodes, each runs on exactly one, and only the tasks of a
// lost node move.
func TestTasks_SpreadOverTheNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.ObserverVersion, "A", "B", "C")
		var mu sync.Mutex
		running := map[string]string{} // node tags by task name
		names := strings.Split("abcdefghijklmnopqrstuvwxyz", "")
		plan := func(o job.Options, name string) job.Plan {
			return job.Plan{Pass: func(ctx context.Context) (int64, error) {
				tag := o.Cluster.Tag()
				mu.Lock()
				running[name] += tag
				mu.Unlock()
				<-ctx.Done()
				mu.Lock()
				defer mu.Unlock()
				running[name] = strings.Replace(running[name], tag, "", 1)
				return 0, nil
			}}
		}
		g.start([]job.Job{{
			Name: "Feed", Placement: job.OneNode,
			Tasks: func(d *state.Database) iter.Seq[job.Definition] {
				var all []job.Definition
				for name := range strings.FieldsSeq(strings.Trim(string(d.Field("Feeds")), `"`)) {
					all = append(all, job.Definition{Name: name, Plan: func(o job.Options) (job.Plan, error) { return plan(o, name), nil }})
				}
				return job.SortedByName(all)
			},
		}}, fmt.Sprintf(`{"Feeds":%q}`, strings.Join(names, " ")))
		owners := func() (all string) {
			mu.Lock()
			defer mu.Unlock()
			for _, name := range names {
				all += running[name]
			}
			return all
		}
		before := owners()
		g.commit(state.SetAway{Tag: "B", Away: true})
		after := owners()
		if len(before) != len(names) || len(after) != len(names) || strings.Count(before, "B") < 4 {
			t.Fatalf("owners = %s, and %s without B; want one owner per task, and at least 4 tasks on B at first", before, after)
		}
		for i := range names {
			if moved := before[i] != after[i]; moved != (before[i] == 'B') {
				t.Fatalf("owners = %s, and %s without B; want exactly the tasks of B to move", before, after)
			}
		}
		for _, m := range g.nodes {
			m.Reconcile(record{"Feeds": "a"}.database())
		}
		synctest.Wait()
		if got := owners(); got != after[:1] {
			t.Errorf("owners with one task left = %s, want only that task's previous owner", got)
		}
	})
}
