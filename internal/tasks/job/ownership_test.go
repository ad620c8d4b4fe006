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

const printingKind = "Printing"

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
func (p *printer) wantPages(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(p.take(), " "); got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

// startPrinting starts a task that prints a page at once, and then one every second. Its position
// is the last page printed. Node A owns it, if the cluster version supports assignments.
func startPrinting(cluster *fakeCluster) *printer {
	p := &printer{}
	if cluster.state().ClusterVersion() >= state.ObserverVersion {
		cluster.setPreferredOwner(printingKind, "A")
	}
	cluster.start([]job.Job{{
		Name: printingKind, Placement: job.OneNode, Seek: func(_ job.Options, from string) (string, error) { return from, nil },
		Definitions: job.FromRecord("", func(o job.Options, _ []byte) (job.Plan, error) {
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

// wantStatus checks the task's status as node reports it, in the form "state on owner (reason for
// that owner) at position".
func wantStatus(t *testing.T, node *fakeNode, want string) {
	t.Helper()
	s := node.status()
	if got := fmt.Sprintf("%s on %s (%s) at %s", s.State, s.Owner.Tag, s.Owner.Why, s.Progress.Position); got != want {
		t.Errorf("node %s reports %q, want %q", node.tag, got, want)
	}
}

// No work is repeated after a planned move or a pause.
func TestTask_IsHandedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B", "C")
		p := startPrinting(cluster)
		cluster.sleep(2 * time.Second)
		p.wantPages(t, "A1 A2 A3")
		cluster.setPreferredOwner(printingKind, "B")
		cluster.sleep(time.Second)
		p.wantPages(t, "B4 B5")
		cluster.changeTask(printingKind, state.ChangeTask{Paused: new(true)})
		cluster.sleep(time.Minute)
		p.wantPages(t, "")
		for _, node := range cluster.nodes {
			wantStatus(t, node, "Paused on B (preferred node) at 5")
		}
		cluster.setPreferredOwner(printingKind, "C")
		cluster.changeTask(printingKind, state.ChangeTask{Paused: new(false)})
		p.wantPages(t, "C6")
		if diff := cmp.Diff(cluster.nodes["A"].status(), cluster.nodes["C"].status()); diff != "" {
			t.Errorf("task status differs between nodes (-A +C):\n%s", diff)
		}
	})
}

// An owner that loses its leader stops immediately. The next owner resumes from the last save, and
// hands the task back later.
func TestTask_FailsOverWhenOwnerIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(cluster)
		cluster.sleep(7500 * time.Millisecond)
		p.wantPages(t, "A1 A2 A3 A4 A5 A6 A7 A8")
		saved, _ := strconv.Atoi(cluster.nodes["B"].status().Progress.Position)
		// the last automatic save, after 5 seconds, raced with the pass that printed page 6
		if saved < 5 || saved > 6 {
			t.Fatalf("saved position = %d, want 5 or 6", saved)
		}
		cluster.nodes["A"].setConnectivity(false, false)
		if next := cluster.nodes["A"].States()[0].NextRunAt; !next.IsZero() {
			t.Errorf("next pass without a leader = %v, want none scheduled", next)
		}
		cluster.sleep(time.Minute)
		p.wantPages(t, "")
		cluster.commit(state.SetAway{Tag: "A", Away: true})
		cluster.sleep(time.Second)
		p.wantPages(t, fmt.Sprintf("B%d B%d", saved+1, saved+2))
		cluster.nodes["A"].setConnectivity(true, true)
		p.wantPages(t, "")
		cluster.commit(state.SetAway{Tag: "A"})
		p.wantPages(t, fmt.Sprint("A", saved+3))
	})
}

// A node that wrongly believes it is still the owner causes no more side effects, and its progress
// is ignored.
func TestTask_FencesAFrozenOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(cluster)
		cluster.sleep(5500 * time.Millisecond)
		p.take()
		cluster.nodes["A"].setConnectivity(false, true)
		cluster.commit(state.SetAway{Tag: "A", Away: true})
		cluster.sleep(20 * time.Second)
		if got := cluster.nodes["A"].status().Task.Holder; got != "A" {
			t.Fatalf("A sees %q as the holder, want A, which has not noticed that B has claimed the task", got)
		}
		before := cluster.nodes["B"].status()
		cluster.nodes["A"].setConnectivity(true, true)
		if got := p.take(); strings.Contains(fmt.Sprint(got), "A") || len(got) != 21 {
			t.Errorf("printed %s, want 21 pages by B", got)
		}
		if diff := cmp.Diff(before, cluster.nodes["A"].status()); diff != "" {
			t.Errorf("status changed after A reconnected (-before +after):\n%s", diff)
		}
	})
}

// The new owner waits only briefly for a live holder that does not release the task: 10 election
// timeouts (handOverTimeouts). Closing A's Set makes A such a holder.
func TestTask_IsTakenFromAStuckHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(cluster)
		cluster.nodes["A"].Close()
		cluster.setPreferredOwner(printingKind, "B")
		cluster.sleep(9 * electionTimeout)
		p.wantPages(t, "A1")
		wantStatus(t, cluster.nodes["B"], "Moving on B (preferred node) at 1")
		cluster.sleep(electionTimeout)
		p.wantPages(t, "B2")
	})
}

func TestTask_StaysOnPinnedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
		p := startPrinting(cluster)
		cluster.changeTask(printingKind, state.ChangeTask{Assign: &state.Assignment{Mentor: "A", Pinned: true}})
		cluster.commit(state.SetAway{Tag: "A", Away: true})
		cluster.sleep(time.Minute)
		p.wantPages(t, "A1")
		wantStatus(t, cluster.nodes["B"], "Stopped on  (pinned to A, which is away) at 1")
	})
}

// Each case is a starting point, and the pages that are printed in the second after the restart.
// With two nodes, the restart is requested on the node that does not own the task.
func TestTask_RestartsFromStartingPoint(t *testing.T) {
	for _, tags := range [][]string{{"A"}, {"A", "B"}} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster(t, state.ObserverVersion, tags...)
			p, lastNode := startPrinting(cluster), cluster.nodes[tags[len(tags)-1]]
			cluster.sleep(time.Second)
			p.wantPages(t, "A1 A2")
			for _, c := range [][2]string{{"40", "A41 A42"}, {job.Beginning, "A1 A2"}} {
				progress, err := lastNode.ProgressForRestart(lastNode.status(), c[0])
				if err != nil {
					t.Fatal(err)
				}
				cluster.changeTask(printingKind, state.ChangeTask{Restart: progress})
				cluster.sleep(time.Second)
				p.wantPages(t, c[1])
			}
		})
	}
}

// A single node needs no Raft command to run a task, and at the first cluster version no command is
// proposed. Each case is a cluster version, the error with which all proposals fail, if any, and
// the nodes. In all cases node A has no leader.
func TestTask_RunsWithoutRaftLog(t *testing.T) {
	check := func(version int, proposeErr error, tags ...string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster(t, version, tags...)
			cluster.proposeErr = proposeErr
			cluster.nodes["A"].setConnectivity(true, false)
			p := startPrinting(cluster)
			cluster.sleep(6 * time.Second)
			p.wantPages(t, "A1 A2 A3 A4 A5 A6 A7")
			if s := cluster.nodes["A"].status(); s.State != job.Active || s.Progress.Position != "7" || s.Task.Term != 0 {
				t.Errorf("status = %+v, want Active at position 7 with term 0", s)
			}
		})
	}
	check(state.FirstVersion, nil, "A")
	check(state.FirstVersion, nil, "A", "B")
	check(state.ObserverVersion, errors.New("disk full"), "A")
}

// When the cluster version is raised, the task moves from the first member to its owner.
func TestTask_IsClaimedAfterAnUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.FirstVersion, "A", "B")
		p := startPrinting(cluster)
		cluster.commit(state.RaiseVersion{To: state.ObserverVersion})
		s := cluster.nodes["A"].status()
		if s.State != job.Active || s.Task.Holder != s.Owner.Tag {
			t.Errorf("status = %+v, want Active and held by its owner", s)
		}
		p.take()
		cluster.sleep(3 * time.Second)
		if pages := p.take(); len(pages) != 3 {
			t.Errorf("printed %v, want 3 pages in 3 seconds", pages)
		}
	})
}

// Work covered by a successful Save is never repeated, a new owner gets a higher term, and a Save
// by the old owner is rejected.
func TestTask_SavesOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
		cluster.setPreferredOwner(printingKind, "A")
		tasks := make(chan *job.Task, 1)
		cluster.start([]job.Job{{Name: printingKind, Placement: job.OneNode, Definitions: job.FromRecord("", func(o job.Options, _ []byte) (job.Plan, error) {
			return job.Plan{Pass: func(ctx context.Context) (int64, error) { tasks <- o.Task; <-ctx.Done(); return 0, nil }}, nil
		})}}, `{}`)
		oldOwner := <-tasks
		oldTerm, err := oldOwner.Term(t.Context())
		for _, position := range []string{"1", "2", "3"} {
			oldOwner.Advance(position)
			err = errors.Join(err, oldOwner.Save(t.Context()))
		}
		if err != nil {
			t.Fatal(err)
		}
		cluster.nodes["A"].setConnectivity(false, true)
		cluster.commit(state.SetAway{Tag: "A", Away: true})
		newOwner := <-tasks
		if term, err := newOwner.Term(t.Context()); err != nil || term <= oldTerm || newOwner.Position() != "3" {
			t.Errorf("new owner has term %d at position %q, error %v; want a term above %d at position 3", term, newOwner.Position(), err, oldTerm)
		}
		cluster.nodes["A"].setConnectivity(true, true)
		oldOwner.Advance("4")
		if _, fenced := errors.AsType[*job.FencedError](oldOwner.Save(t.Context())); !fenced {
			t.Error("Save() by the old owner did not return a *FencedError")
		}
	})
}

// A single node claims a task only when a caller needs a term. Concurrent callers wait for that
// claim, but can be canceled.
func TestTerm_CanBeCanceledWhileAnotherClaimIsPending(t *testing.T) {
	tiertest.MediumUnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A")
		tasks := make(chan *job.Task, 1)
		cluster.start([]job.Job{{Name: printingKind, Placement: job.OneNode, Definitions: job.FromRecord("", func(o job.Options, _ []byte) (job.Plan, error) {
			return job.Plan{Pass: func(ctx context.Context) (int64, error) { tasks <- o.Task; <-ctx.Done(); return 0, nil }}, nil
		})}}, `{}`)
		task := <-tasks
		cluster.nodes["A"].setConnectivity(false, true)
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
		cluster.nodes["A"].setConnectivity(true, true)
		if term1, term2 := <-terms, <-terms; term1 == 0 || term1 != term2 {
			t.Errorf("concurrent Term() calls = %d and %d, want the same nonzero term", term1, term2)
		}
	})
}

// Expiration runs on one node, every node reports its lag, and it adds no Raft entries while it is
// idle. An owner that is cut off from the leader deletes nothing.
func TestExpiration_RunsAsTaskOnOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
		cluster.setPreferredOwner("Expiration", "B")
		cluster.start(nil, `{"Expiration":{"DeleteFrequencyInSec":10}}`)
		due := time.Now().UTC()
		for _, node := range cluster.nodes {
			node.db.MustPut("a", fmt.Sprintf(`{"@metadata":{"@expires":%q}}`, due.Format(time.RFC3339)))
		}
		cluster.sleep(16 * time.Second)
		// There is no replication in this test, so A still has the document that B has deleted.
		for tag, want := range map[string]job.Lag{"A": {Items: 1, Since: due}, "B": {}} {
			s := cluster.nodes[tag].status()
			if diff := cmp.Diff(&want, s.Lag); diff != "" || s.Progress.Processed != 1 {
				t.Errorf("node %s reports %+v, want 1 item processed; lag (-want +got):\n%s", tag, s, diff)
			}
		}
		before := cluster.state().Index
		cluster.sleep(10 * time.Minute)
		if got := cluster.state().Index - before; got != 0 {
			t.Errorf("an idle task added %d Raft entries, want 0", got)
		}
		cluster.nodes["B"].db.MustPut("b", fmt.Sprintf(`{"@metadata":{"@expires":%q}}`, due.Format(time.RFC3339)))
		cluster.nodes["B"].setConnectivity(false, true)
		cluster.sleep(time.Minute)
		if got := cluster.nodes["B"].status().Lag.Items; got != 1 {
			t.Error("a document was deleted by a node that cannot confirm its ownership")
		}
	})
}

// Every node reports the last error. It is stored encrypted for an encrypted database, and a
// repeated error is saved only once.
func TestTask_ReportsLastError(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster(t, state.ObserverVersion, "A", "B")
			if encrypted {
				cluster.keys = func() *crypt.ExternalKeys { return crypt.NewExternalKeys(&[crypt.KeyBytes]byte{1}, databaseID) }
			}
			cluster.setPreferredOwner("Counting", "A")
			startTime := time.Now().UTC()
			cluster.start([]job.Job{countingJob(func(context.Context) (int64, error) { return 0, errors.New("patients/7 is broken") })}, `{"Count":1}`)
			before := cluster.state().Index
			cluster.sleep(time.Minute)
			s := cluster.nodes["B"].status()
			if diff := cmp.Diff(job.Failure{At: startTime, Node: "A", Message: "patients/7 is broken"}, s.Progress.LastError); diff != "" || s.State != job.Failing {
				t.Errorf("state = %s, want Failing; last error (-want +got):\n%s", s.State, diff)
			}
			if readable := bytes.Contains(s.Task.Progress, []byte("patients")); readable == encrypted {
				t.Errorf("encrypted = %t: stored progress = %q, want plaintext only without encryption", encrypted, s.Task.Progress)
			}
			if got := cluster.state().Index - before; got != 0 {
				t.Errorf("a repeated error added %d Raft entries, want 0", got)
			}
		})
	}
}

// Tasks of one kind are spread over the nodes, each runs on exactly one, and only the tasks of a
// lost node move.
func TestTasks_SpreadOverTheNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.ObserverVersion, "A", "B", "C")
		var mu sync.Mutex
		// for each task name, the tags of all nodes that are running the task, concatenated
		running := map[string]string{}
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
		cluster.start([]job.Job{{
			Name: "Feed", Placement: job.OneNode,
			Definitions: func(d *state.Database) iter.Seq[job.Definition] {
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
		cluster.commit(state.SetAway{Tag: "B", Away: true})
		after := owners()
		if len(before) != len(names) || len(after) != len(names) || strings.Count(before, "B") < 4 {
			t.Fatalf("owners = %s, and %s without B; want one owner per task, and at least 4 tasks on B at first", before, after)
		}
		for i := range names {
			if moved := before[i] != after[i]; moved != (before[i] == 'B') {
				t.Fatalf("owners = %s, and %s without B; want exactly the tasks of B to move", before, after)
			}
		}
		for _, node := range cluster.nodes {
			node.Reconcile(record{"Feeds": "a"}.database())
		}
		synctest.Wait()
		if got := owners(); got != after[:1] {
			t.Errorf("owners with one task left = %s, want only that task's previous owner", got)
		}
	})
}
