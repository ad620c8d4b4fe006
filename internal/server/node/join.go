package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/membership"
)

const (
	// joinRetryInterval is the time between attempts to join. The seed node, through which this
	// node joins the cluster, may not be running yet.
	joinRetryInterval = 500 * time.Millisecond
	// joinTimeout is how long the seed node may take to add this node.
	joinTimeout = 20 * time.Second
	// joinResponseBytesMax limits how much of the seed node's response is read.
	joinResponseBytesMax = 64 << 10
)

// join asks the seed node to add this node, reachable at ownURL, to its cluster. It retries until
// it succeeds, fails permanently, or ctx is canceled.
//
// A node that is already in a cluster with other nodes only uses the seed to find them. It joins
// again only if the cluster has lost its majority and was recovered without this node.
func (n *Node) join(ctx context.Context, seed, ownURL string) {
	lastLogged := ""
	for {
		isDone, err := n.tryJoin(ctx, seed, ownURL)
		if isDone || ctx.Err() != nil {
			return
		}
		if isPermanent(err) {
			n.abortJoin(seed, err)
			return
		}
		if err != nil && err.Error() != lastLogged {
			lastLogged = err.Error()
			n.log.Warn("cannot join the cluster yet", "seed", seed, "err", err)
			n.Server.Membership().RecordFailedJoin(seed, err)
		}
		timer := time.NewTimer(joinRetryInterval)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}

// tryJoin makes one attempt to join, and reports whether there is nothing more to do. That is the
// case once this node is in a cluster with other nodes, and has either completed a handshake with
// the seed or knows a leader.
func (n *Node) tryJoin(ctx context.Context, seed, ownURL string) (isDone bool, err error) {
	nodeCluster := n.Server.Cluster()
	switch {
	case n.Server.Security() != nil:
		return n.tryJoinSecured(ctx, seed, ownURL)
	case len(nodeCluster.State().Nodes) == 1:
		// Even if the request succeeds, the join is not done until the seed's Raft log arrives.
		// Before that, the seed may itself join another cluster and drop this node, which must then
		// ask again.
		return false, requestJoin(ctx, seed, ownURL)
	case nodeCluster.IsForming():
		// Other nodes have been added to this node's cluster, but none of them votes yet. Until one
		// does, this node may still remove them and move to the seed's cluster, so the join is not
		// done.
		return false, nil
	}
	missedRecovery, err := n.Server.Membership().DiscoverAddresses(ctx, seed)
	if missedRecovery {
		return false, requestJoin(ctx, seed, ownURL)
	}
	return err == nil || nodeCluster.Leadership().Leader != "", err
}

// tryJoinSecured is like tryJoin, but joins with the join token from the settings. A node that is
// already part of a secured cluster only uses the token if the other nodes reject its certificate
// because its CA was retired, or if the cluster was recovered without it.
func (n *Node) tryJoinSecured(ctx context.Context, seed, ownURL string) (isDone bool, err error) {
	nodeCluster, sec := n.Server.Cluster(), n.Server.Security()
	if !sec.NeedsToJoin() {
		if nodeCluster.IsSingleNode() || nodeCluster.Leadership().Leader != "" {
			return true, nil
		}
		missedRecovery, err := n.Server.Membership().DiscoverAddresses(ctx, seed)
		if !mustRejoin(missedRecovery, err) {
			return false, err // not done yet: this node may still learn that it was removed
		}
	}
	address, err := membership.TLSAddress(seed)
	if err == nil {
		err = sec.Join(ctx, address, ownURL)
	}
	return false, err
}

// mustRejoin reports whether the results of membership.Service.DiscoverAddresses mean that a member
// of a secured cluster has to join again.
func mustRejoin(missedRecovery bool, err error) bool {
	// The other node's refusal arrives as plain text, so search the text for the code.
	return missedRecovery || err != nil && strings.Contains(err.Error(), errcode.NodeAuthorityRetired.Code)
}

// isPermanent reports whether err means that retrying with the same join token cannot succeed.
func isPermanent(err error) bool {
	code := errcode.Of(err)
	return code != nil && slices.Contains([]*errcode.Descriptor{
		errcode.TokenMissing, errcode.TokenMalformed, errcode.TokenUnknown, errcode.TokenExpired, errcode.TokenUsedUp,
		errcode.TokenClusterMismatch,
	},
		code)
}

// abortJoin reports a permanent failure to join. If the node has nothing to serve without joining,
// the error is also sent on the channel returned by JoinFailed. A node that is already part of a
// secured cluster keeps running.
func (n *Node) abortJoin(seed string, cause error) {
	n.log.Error("cannot join the cluster", "seed", seed, "err", cause)
	n.Server.Membership().RecordFailedJoin(seed, cause)
	if n.Server.Security().NeedsToJoin() {
		n.joinErr <- fmt.Errorf("join %s: %w", seed, cause)
	}
}

// requestJoin sends one HTTP request that asks the node at seed to add the node at ownURL to its
// cluster.
func requestJoin(ctx context.Context, seed, ownURL string) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPut,
		strings.TrimRight(seed, "/")+"/admin/cluster/node?url="+url.QueryEscape(ownURL), nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, joinResponseBytesMax))
	if err != nil || response.StatusCode == http.StatusOK {
		return err
	}
	var failure struct{ Message string }
	if json.Unmarshal(body, &failure) != nil || failure.Message == "" {
		return fmt.Errorf("the response has status %d, and does not come from a Rookery node", response.StatusCode)
	}
	return errors.New(failure.Message)
}

// startJoin starts joining the cluster that the settings name, if any, in the background.
func (n *Node) startJoin(settings config.Cluster, ownURL string) {
	if settings.JoinURL == "" && len(settings.Seeds) == 0 {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if settings.JoinURL != "" {
			n.join(ctx, settings.JoinURL, ownURL)
			return
		}
		var wg sync.WaitGroup
		defer wg.Wait()
		monitor := seedMonitor{node: n}
		wg.Go(func() { monitor.run(ctx, settings.Seeds) })
		joiner := seedJoiner{node: n, seeds: settings.Seeds, ownURL: ownURL}
		joiner.run(ctx)
	}()
	n.stopJoin = func() { cancel(); <-done }
	n.log.Info("joining a cluster", "seed", cmp.Or(settings.JoinURL, strings.Join(settings.Seeds, ";")))
}
