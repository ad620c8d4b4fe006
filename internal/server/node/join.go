package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

const (
	// joinEvery is the pause between two requests to join; the other node may not be running yet.
	joinEvery = 500 * time.Millisecond
	// joinTimeout is how long a node may take to let this one in.
	joinTimeout = 20 * time.Second
	// joinAnswerBytes is how much of its answer is read.
	joinAnswerBytes = 64 << 10
)

// join asks the node at seed to take this one, at own, into its cluster, until it has or ctx ends. A node that is in a cluster with others finds them by way of seed, and joins
// again only if they have gone on without it.
func (n *Node) join(ctx context.Context, seed, own string) {
	said := ""
	for {
		isDone, err := n.tryJoin(ctx, seed, own)
		if isDone || ctx.Err() != nil {
			return
		}
		if isFinal(err) {
			n.giveUp(seed, err)
			return
		}
		if err != nil && err.Error() != said {
			said = err.Error()
			n.log.Warn("cannot join the cluster yet", "seed", seed, "err", err)
			n.Server.Membership().RecordFailedJoin(seed, err)
		}
		timer := time.NewTimer(joinEvery)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}

// tryJoin reports whether there is nothing more to do.
func (n *Node) tryJoin(ctx context.Context, seed, own string) (isDone bool, err error) {
	c := n.Server.Cluster()
	switch {
	case n.Server.Security() != nil:
		return n.tryJoinSecured(ctx, seed, own)
	case len(c.State().Nodes) == 1:
		return false, requestJoin(ctx, seed, own) // done when the log has come: who took this node in may join another cluster before
	case c.IsForming():
		return false, nil // another node wants to join this one, which may be about to join a third
	}
	isBehind, err := n.Server.Membership().Discover(ctx, seed)
	if isBehind {
		return false, requestJoin(ctx, seed, own)
	}
	return err == nil || c.Leadership().Leader != "", err
}

// tryJoinSecured is tryJoin with a token. A member uses that only if the others refuse its certificate, or have gone on without it.
func (n *Node) tryJoinSecured(ctx context.Context, seed, own string) (isDone bool, err error) {
	c, sec := n.Server.Cluster(), n.Server.Security()
	if !sec.NeedsToJoin() {
		if c.IsAlone() || c.Leadership().Leader != "" {
			return true, nil
		}
		isBehind, err := n.Server.Membership().Discover(ctx, seed)
		if !isBehind && (err == nil || !strings.Contains(err.Error(), mistake.NodeRetired.Code)) { // the other node's refusal comes as text
			return false, err // it may yet hear that it was removed
		}
	}
	address, err := membership.TLSAddressOf(seed)
	if err == nil {
		err = sec.Join(ctx, address, own)
	}
	return false, err
}

// isFinal tells whether asking again with the same token is of no use.
func isFinal(err error) bool {
	m := mistake.Of(err)
	return m != nil && slices.Contains([]*mistake.Mistake{mistake.TokenMissing, mistake.TokenTypo, mistake.TokenUnknown, mistake.TokenExpired, mistake.TokenUsedUp, mistake.TokenForeign}, m)
}

// giveUp ends a node that has nothing to serve. One that has data goes on.
func (n *Node) giveUp(seed string, why error) {
	n.log.Error("cannot join the cluster", "seed", seed, "err", why)
	n.Server.Membership().RecordFailedJoin(seed, why)
	if n.Server.Security().NeedsToJoin() {
		n.failed <- fmt.Errorf("join %s: %w", seed, why)
	}
}

func requestJoin(ctx context.Context, seed, own string) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, strings.TrimRight(seed, "/")+"/admin/cluster/node?url="+url.QueryEscape(own), nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, joinAnswerBytes))
	if err != nil || response.StatusCode == http.StatusOK {
		return err
	}
	var failure struct{ Message string }
	if json.Unmarshal(text, &failure) != nil || failure.Message == "" {
		return fmt.Errorf("the answer has status %d, and is not that of a node", response.StatusCode)
	}
	return errors.New(failure.Message)
}

// startJoin begins to join the cluster that the settings name, if they do.
func (n *Node) startJoin(seed, own string) {
	if seed == "" {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.join(ctx, seed, own)
	}()
	n.stopJoin = func() { cancel(); <-done }
	n.log.Info("joining a cluster", "seed", seed)
}
