package membership

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// ReplaceNode removes a node that is down, and reserves its tag for an empty node that joins from
// nodeURL, or from the old URL if nodeURL is empty. The new node gets new Raft and replica IDs,
// because it knows neither the Raft votes nor the writes of the old one. The call is idempotent.
//
// The error is an *AddressError, a *state.NodeMissingError, a *state.VersionError, an error of kind
// fault.Conflict if the node is still running, or any error that RemoveNode returns.
func (s *Service) ReplaceNode(ctx context.Context, removal RemoveNodeRequest, nodeURL string) (result cluster.MemberResult, warnings []string, err error) {
	tag := removal.Tag
	if u, err := url.Parse(nodeURL); nodeURL != "" && (err != nil || u.Host == "" || u.User != nil || u.Scheme != s.scheme()) {
		return result, nil, &AddressError{URL: nodeURL, TLS: s.security != nil}
	}
	if err := s.awaitDown(ctx, tag); err != nil {
		return result, nil, err
	}
	if err := s.checkRemoval(ctx, removal); err != nil {
		return result, nil, err
	}
	reserved, err := s.node.Propose(ctx, "", state.ReserveTag{Tag: tag, URL: strings.TrimRight(nodeURL, "/")})
	if err != nil {
		return result, nil, err
	}
	st := s.cluster.State()
	if r, ok := st.Reservation(tag); ok {
		s.events.Add(eventlog.Event{
			Kind: eventlog.MembershipEvent, Severity: eventlog.Info, Node: tag,
			Text: fmt.Sprintf("The next node that joins from %s replaces node %s", r.URL, tag),
		})
	}
	if _, ok := st.Node(tag); !ok {
		return cluster.MemberResult{Index: reserved.Index, Tag: tag}, nil, nil
	}
	return s.removeNode(ctx, removal)
}

func (s *Service) scheme() string {
	if s.security != nil {
		return "https"
	}
	return "http"
}

// awaitDown waits until a node is unreachable or no longer in the cluster, and returns an error of
// kind fault.Conflict if it keeps responding. It waits because a node that has just stopped may
// still appear to be reachable. For this node's own tag, it returns the error at once.
func (s *Service) awaitDown(ctx context.Context, tag string) error {
	ctx, cancel := context.WithTimeout(ctx, s.heartbeatIdleTimeout+2*s.config.Cluster.ElectionTimeout+downDetectionDelay)
	defer cancel()
	for tag != s.cluster.Tag() {
		if _, ok := s.cluster.State().Node(tag); !ok || s.UnreachableNodes(ctx)[tag] {
			return nil
		}
		if !sleep(ctx, peerPollInterval) {
			break
		}
	}
	return fault.Errorf(fault.Conflict,
		"node %s cannot be replaced because it is running: drain it and stop it first",
		tag)
}
