package seed_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/seed"
)

func TestDecide_ChoosesActionAndExplainsWaiting(t *testing.T) {
	report := func(instance string, state seed.State, cluster string, seeds ...string) seed.Report {
		return seed.Report{URL: instance, Instance: instance, State: state, ClusterID: cluster, Seeds: seeds}
	}
	a, b := report("a", seed.Empty, ""), report("b", seed.Empty, "")
	c, d := report("c", seed.Member, "X"), report("d", seed.Member, "X")
	down := seed.Report{URL: "e", Err: errors.New("down")}
	f := func(want seed.Action, reason string, reports ...seed.Report) {
		t.Helper()
		got := seed.Decide(a.Status, reports, reports)
		if got.Action != want || want == seed.Wait && !strings.Contains(got.Reason.Error(), reason) {
			t.Errorf("got %+v, want action %d with %q", got, want, reason)
		}
	}
	f(seed.Found, "", a)
	f(seed.Found, "", a, b)
	f(seed.Join, "", a, down, c)
	f(seed.Join, "", c, d)
	f(seed.Wait, "two seeds", c, b)
	f(seed.Wait, "first seed, b", b, a)
	f(seed.Wait, "seed e: down", a, b, down)
	f(seed.Wait, "same node", a, a)
	f(seed.Wait, "another Cluster.Seeds", a, report("b", seed.Empty, "", "b", "a"))
	f(seed.Wait, "credentials of cluster X", a, report("b", seed.Enrolled, "X"))
	f(seed.Wait, "different clusters", a, c, report("d", seed.Member, "Y"))
}

const (
	modelSeeds  = 3
	modelLosses = 2
)

// volume is the durable state of a node in the model. Instance 0 is a poll without a response.
type volume struct {
	instance, cluster int8
	isMember          bool
}

func (v volume) report() seed.Report {
	if v.instance == 0 {
		return seed.Report{Err: errors.ErrUnsupported}
	}
	status := seed.Status{Instance: strconv.Itoa(int(v.instance)), State: seed.Empty}
	if v.cluster != 0 {
		status.State, status.ClusterID = seed.Enrolled, strconv.Itoa(int(v.cluster))
	}
	if v.isMember {
		status.State = seed.Member
	}
	return seed.Report{URL: status.Instance, Status: status}
}

type poll [modelSeeds]volume

func (p poll) reports() []seed.Report {
	return []seed.Report{p[0].report(), p[1].report(), p[2].report()}
}

// founder is the memory of the first seed, which a crash erases.
type founder struct {
	previous, current poll
	hasDecided        bool
}

// world is one state of the model. The first seed polls one seed at a time, and may give up on any.
// Deciding, founding, storing credentials and becoming a member are separate steps, so that every
// other event can happen between them.
type world struct {
	volumes poll
	founder founder
	losses  int8
}

type decideFunc func(self seed.Status, previous, current []seed.Report) seed.Decision

func (w world) successors(decide decideFunc) (next []world) {
	step := func(change func(*world)) {
		next = append(next, w)
		change(&next[len(next)-1])
	}
	found := func(w *world, i int) { w.volumes[i].cluster, w.volumes[i].isMember = w.volumes[i].instance, true }
	all := w.volumes.reports()
	for i, v := range w.volumes {
		if w.losses < modelLosses {
			step(func(w *world) {
				w.losses++
				w.volumes[i] = volume{instance: modelSeeds + w.losses}
				if i == 0 {
					w.founder = founder{}
				}
			})
		}
		if v.isMember {
			continue
		}
		action := decide(all[i].Status, all, all).Action
		if action == seed.Found && i > 0 {
			step(func(w *world) { found(w, i) })
		}
		for _, other := range w.volumes {
			if action == seed.Join && other.isMember && (i > 0 || w.founder == founder{}) {
				step(func(w *world) { w.volumes[i] = volume{v.instance, other.cluster, v.cluster == other.cluster} })
			}
		}
	}
	step(func(w *world) { w.founder = founder{} })
	switch {
	case w.founder.hasDecided:
		step(func(w *world) { found(w, 0); w.founder = founder{} })
	case !w.volumes[0].isMember:
		for i, v := range w.volumes {
			step(func(w *world) { w.founder.current[i] = v })
		}
		action := decide(all[0].Status, w.founder.previous.reports(), w.founder.current.reports()).Action
		step(func(w *world) { w.founder = founder{previous: w.founder.current, hasDecided: action == seed.Found} })
	}
	return next
}

// explore visits every reachable state, and returns one with two clusters, if there is any.
func explore(decide decideFunc) (split *world, formed bool) {
	queue := []world{{volumes: poll{{instance: 1}, {instance: 2}, {instance: 3}}}}
	seen := map[world]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		w := queue[0]
		formed = formed || w.volumes[0].isMember && w.volumes[1].isMember && w.volumes[2].isMember
		for i, a := range w.volumes {
			if b := w.volumes[(i+1)%modelSeeds]; a.cluster != 0 && b.cluster != 0 && a.cluster != b.cluster {
				return &w, formed
			}
		}
		for _, next := range w.successors(decide) {
			if !seen[next] {
				seen[next] = true
				queue = append(queue, next)
			}
		}
	}
	return nil, formed
}

func TestDecide_ModelNeverHasTwoClusters(t *testing.T) {
	tiertest.Medium(t)
	if split, formed := explore(seed.Decide); split != nil || !formed {
		t.Errorf("state with two clusters = %+v, cluster formed = %t", split, formed)
	}
}

func TestDecide_ModelShowsThatOnePollIsUnsafe(t *testing.T) {
	tiertest.Medium(t)
	split, _ := explore(func(self seed.Status, _, current []seed.Report) seed.Decision {
		return seed.Decide(self, current, current)
	})
	if split == nil {
		t.Error("the model did not find the race")
	}
}
