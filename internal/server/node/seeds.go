package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/seed"
)

// refusedRetryInterval is the time between attempts after a seed has refused this node. It is longer
// than joinRetryInterval, because the seed audits each attempt.
const refusedRetryInterval = 2 * time.Second

// seedJoiner makes a node a member of the cluster of its seeds.
type seedJoiner struct {
	node   *Node
	seeds  []string
	ownURL string

	nextMember     int           // selects the member through which to join
	delay          time.Duration // time from the start of this poll to the next
	reachableSince time.Time     // when the only seed first reached itself at its URL
}

// run polls the seeds and acts on their reports, until the node is a member that knows its leader,
// or ctx ends. A node that is removed afterwards does not join again until it restarts.
func (j *seedJoiner) run(ctx context.Context) {
	var previous []seed.Report
	var lastLogged string
	if j.isDone() && j.node.Server.Security().AwaitsSecondNode() {
		j.node.log.Warn("this node has its own cluster, and serves no clients until a second node joins it")
	}
	for !j.isDone() {
		j.delay = joinRetryInterval
		start := time.Now()
		current := j.poll(ctx)
		decision := j.decide(ctx, previous, current)
		previous = current
		err := decision.Reason
		switch decision.Action {
		case seed.Found:
			j.found(ctx)
			return
		case seed.Confirm:
			j.delay = 0
		case seed.Join:
			err = j.join(ctx, decision.Members)
		case seed.Wait:
		}
		if err != nil && ctx.Err() == nil && err.Error() != lastLogged {
			lastLogged = err.Error()
			j.node.log.Warn("cannot join the cluster yet", "err", err)
		}
		select {
		case <-time.After(j.delay - time.Since(start)):
		case <-ctx.Done():
			return
		}
	}
}

func (j *seedJoiner) isDone() bool {
	s := j.node.Server
	return s.Security().SeedStatus().State == seed.Member && (s.Cluster().IsSingleNode() || s.Cluster().Leadership().Leader != "")
}

// poll requests the status of all seeds concurrently.
func (j *seedJoiner) poll(ctx context.Context) []seed.Report {
	reports := make([]seed.Report, len(j.seeds))
	var wg sync.WaitGroup
	for i, url := range j.seeds {
		wg.Go(func() { reports[i] = j.node.pollSeed(ctx, url) })
	}
	wg.Wait()
	for _, r := range reports {
		if errcode.Of(r.Err) == errcode.ClusterSecretMismatch {
			j.recordRefusal(r.URL, r.Err)
		}
	}
	return reports
}

func (n *Node) pollSeed(ctx context.Context, url string) seed.Report {
	var status seed.Status
	address, err := membership.TLSAddress(url)
	if err == nil {
		status, err = n.Server.Security().FetchSeedStatus(ctx, address)
	}
	return seed.Report{Status: status, URL: url, Err: err}
}

// decide returns the next step. A node that is already in a cluster uses the seeds to find the
// current addresses of the other nodes, and joins again only to renew a retired certificate.
func (j *seedJoiner) decide(ctx context.Context, previous, current []seed.Report) seed.Decision {
	sec := j.node.Server.Security()
	self := sec.SeedStatus()
	if sec.NeedsToJoin() {
		decision := seed.Decide(self, previous, current)
		if decision.Action == seed.Found && len(j.seeds) == 1 {
			return j.decideAsSoleSeed(self)
		}
		return decision
	}
	for _, r := range current {
		if r.State != seed.Member || r.Instance == self.Instance || self.MissedRecovery(r.Status) || j.isDone() {
			continue
		}
		if mustRejoin(j.node.Server.Membership().DiscoverAddresses(ctx, r.URL)) {
			return seed.Decision{Action: seed.Join, Members: []string{r.URL}}
		}
	}
	return seed.Decision{Action: seed.Wait}
}

// decideAsSoleSeed founds a cluster unless a member polls this node within soleSeedDelay.
func (j *seedJoiner) decideAsSoleSeed(self seed.Status) seed.Decision {
	if conflict := j.node.Server.Security().SeedConflict(self); conflict.Excludes {
		err := fmt.Errorf("%s: %s", conflict.Reason, conflict.Remedy)
		j.recordRefusal(j.seeds[0], err)
		return seed.Decision{Action: seed.Wait, Reason: err}
	}
	if j.reachableSince.IsZero() {
		j.reachableSince = time.Now()
	}
	if time.Since(j.reachableSince) < soleSeedDelay {
		return seed.Decision{Action: seed.Wait}
	}
	return seed.Decision{Action: seed.Found}
}

// join makes one attempt to join through one of the members.
func (j *seedJoiner) join(ctx context.Context, members []string) error {
	url := members[j.nextMember%len(members)]
	address, err := membership.TLSAddress(url)
	if err == nil {
		err = j.node.Server.Security().JoinSeed(ctx, address, j.ownURL)
	}
	// The leader decides the same through every member. Staying with one member lets that member see
	// the repeated refusals, and raise one alert.
	if _, reachedLeader := errors.AsType[*security.NotAddedError](err); !reachedLeader {
		j.nextMember++
	}
	if err != nil && ctx.Err() == nil {
		j.recordRefusal(url, err)
	}
	return err
}

func (j *seedJoiner) recordRefusal(url string, cause error) {
	j.delay = refusedRetryInterval
	j.node.Server.Membership().RecordFailedJoin(url, cause)
}

// found creates the cluster. A failure is permanent; see security.Service.FoundCluster.
func (j *seedJoiner) found(ctx context.Context) {
	if err := j.node.Server.Security().FoundCluster(ctx); err != nil {
		j.node.joinErr <- fmt.Errorf("found the cluster: %w", err)
		return
	}
	j.node.log.Info("founded a cluster, because all seeds are empty", "cluster", j.node.Server.Cluster().State().ClusterID)
}
