package membership

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// PublishAddress informs the cluster that this node listens for other nodes at address, a host with
// a port, and that its HTTP API is at url. It passes address to the local cluster.Cluster, and then
// calls AnnounceAddresses.
func (s *Service) PublishAddress(url, address string) {
	s.cluster.SetListenAddress(address)
	s.AnnounceAddresses(url, address)
}

// NodeInfo holds the identity and the address that a node publishes for other nodes that want to
// connect to it.
type NodeInfo struct {
	NodeAddress string // host and port to which other nodes connect
	NodeTag     string
	// ServerID identifies the node's data directory, like state.Node.Instance.
	ServerID string `json:"ServerId"`
}

// AddNode adds the node whose HTTP API is at nodeURL to the cluster. If watcher is set, the node
// receives the Raft log but never votes. AddNode refuses in a secured cluster (one with TLS), which
// nodes join with a token; see ServeJoins. Other errors are a *cluster.JoinError or a
// *state.NodeExistsError, or come from cluster.ChangeMembers.
func (s *Service) AddNode(ctx context.Context, requestID, nodeURL, tag string, watcher bool) (cluster.MemberResult, error) {
	if security.HasAuthority(s.cluster.State()) || s.security != nil {
		return cluster.MemberResult{}, errcode.TokenMissing.Errorf("a node cannot be added to a secured cluster by its URL")
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	nodeURL = strings.TrimRight(nodeURL, "/")
	info, err := s.fetchNodeInfo(ctx, nodeURL)
	var result cluster.MemberResult
	if err == nil {
		result, err = s.addNode(ctx, requestID, cluster.NewNode{Address: info.NodeAddress, URL: nodeURL, Tag: tag, Watcher: watcher})
	}
	if err != nil {
		s.recordRefusedJoin(nodeURL, err.Error())
	}
	return result, err
}

// ServeJoins accepts nodes that join with a token, until l is closed. This node must be secured.
func (s *Service) ServeJoins(l net.Listener) {
	s.security.ServeJoins(l, security.JoinHooks{
		Add: func(ctx context.Context, n cluster.NewNode) (cluster.MemberResult, error) {
			return s.addNode(ctx, "", n)
		},
		Audit: func(e audit.Entry) {
			if e.Outcome == audit.Refused {
				s.recordRefusedJoin(e.From, e.Reason)
			}
			s.node.Audit(e)
		},
	})
}

func (s *Service) addNode(ctx context.Context, requestID string, n cluster.NewNode) (cluster.MemberResult, error) {
	// Tags that have a special meaning in change vectors are rejected here and not in state.Apply,
	// because older builds would apply the same command with a different result.
	if tag := unicode15.ToUpper(n.Tag); changevector.IsExternalTag(tag) || tag == changevector.RaftTag || tag == changevector.TransactionTag {
		return cluster.MemberResult{}, &state.InvalidCommandError{
			Field: "Tag", Reason: tag + " is reserved in change vectors: choose another",
		}
	}
	if err := s.checkReachableFrom(n.Address); err != nil {
		return cluster.MemberResult{}, err
	}
	return s.ChangeMembers(ctx, cluster.MemberChange{Request: requestID, Add: &n})
}

// UpdateNodeURL records that the HTTP API of the node with this tag is now at nodeURL. It returns
// an *AddressError for an invalid URL, a *cluster.JoinError if no node responds there, a
// *state.InvalidCommandError if a different node responds, or an error from cluster.SetAddress.
func (s *Service) UpdateNodeURL(ctx context.Context, requestID, tag, nodeURL string) (cluster.MemberResult, error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	nodeURL = strings.TrimRight(nodeURL, "/")
	info, err := s.fetchNodeInfo(ctx, nodeURL)
	if err != nil {
		return cluster.MemberResult{}, err
	}
	if node, ok := s.cluster.State().Node(tag); ok && (info.NodeTag != tag || node.Instance != "" && info.ServerID != node.Instance) {
		return cluster.MemberResult{}, &state.InvalidCommandError{
			Field: "URL", Reason: fmt.Sprintf("%s belongs to a node other than %s", nodeURL, tag),
		}
	}
	result, err := s.cluster.SetAddress(ctx, requestID, tag, nodeURL, info.NodeAddress)
	return cluster.MemberResult{Index: result.Index, Tag: tag}, err
}

// DiscoverAddresses learns the current addresses of the cluster's nodes through a handshake with
// the node whose HTTP API is at nodeURL. The result missedRecovery is true if that node refuses the
// handshake because the cluster has lost its majority and was recovered without this node. This
// node must then join again.
func (s *Service) DiscoverAddresses(ctx context.Context, nodeURL string) (missedRecovery bool, err error) {
	info, err := s.fetchNodeInfo(ctx, strings.TrimRight(nodeURL, "/"))
	if err == nil && s.security == nil { // on a secured node, fetchNodeInfo has done the handshake already
		_, err = s.cluster.HandshakeAddress(ctx, info.NodeAddress)
	}
	refused, ok := errors.AsType[*transport.RefusedError](err)
	return ok && refused.MissedRecovery, err
}

// ChangeMembers changes the members of the cluster. Any error comes from cluster.ChangeMembers.
func (s *Service) ChangeMembers(ctx context.Context, change cluster.MemberChange) (cluster.MemberResult, error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	return s.cluster.ChangeMembers(ctx, change)
}

// Reelect makes the leader transfer leadership to another voter, if there is one. It returns the
// same errors as ChangeMembers.
func (s *Service) Reelect(ctx context.Context) error {
	if s.cluster.State().VoterCount() == 1 {
		return nil
	}
	_, err := s.ChangeMembers(ctx, cluster.MemberChange{Reelect: true})
	return err
}

// checkReachableFrom rejects a node on another machine while this node advertises a loopback URL,
// which the other node could not reach.
func (s *Service) checkReachableFrom(address string) error {
	self, _ := s.cluster.State().Node(s.cluster.Tag())
	selfURL, err := url.Parse(self.URL)
	if err != nil || !security.IsLoopback(selfURL.Hostname()) {
		return nil
	}
	if host, _, err := net.SplitHostPort(address); err == nil && !security.IsLoopback(host) {
		return &cluster.JoinError{
			Node: address, Reason: fmt.Sprintf("it is on another machine, and would be told that this node is at %s", self.URL),
			Remedy: "set ServerUrl, or PublicServerUrl, of this node to an address that others can reach, and restart it",
		}
	}
	return nil
}

// fetchNodeInfo returns the identity of the node at nodeURL, and the address at which it listens
// for other nodes.
func (s *Service) fetchNodeInfo(ctx context.Context, nodeURL string) (NodeInfo, error) {
	if s.security == nil {
		return fetchNodeInfoHTTP(ctx, nodeURL)
	}
	address, err := TLSAddress(nodeURL)
	if err != nil {
		return NodeInfo{}, err
	}
	peer, err := s.cluster.HandshakeAddress(ctx, address)
	return NodeInfo{NodeAddress: address, NodeTag: peer.Tag, ServerID: peer.Instance}, err
}

// TLSAddress returns the host and port of a secured node, which serves other nodes on its https
// port. The error is an *AddressError.
func TLSAddress(nodeURL string) (string, error) {
	u, err := url.Parse(nodeURL)
	if err != nil || u.Host == "" || u.Scheme != "https" {
		return "", &AddressError{URL: nodeURL, TLS: true}
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")), nil
}

// fetchNodeInfoHTTP reads the NodeInfo of an unsecured node from its HTTP API.
func fetchNodeInfoHTTP(ctx context.Context, nodeURL string) (NodeInfo, error) {
	fail := func(reason, remedy string) (NodeInfo, error) {
		return NodeInfo{}, &cluster.JoinError{Node: nodeURL, Reason: reason, Remedy: remedy}
	}
	u, err := url.Parse(nodeURL)
	if err != nil || u.Host == "" || u.Scheme != "http" {
		return NodeInfo{}, &AddressError{URL: nodeURL}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, nodeURL+"/info/tcp", nil)
	if err != nil {
		return NodeInfo{}, &AddressError{URL: nodeURL}
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fail(fmt.Sprintf("no response: %v", err), "check the URL, and that the node is running")
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, nodeInfoBytesMax))
	var info NodeInfo
	if err == nil {
		err = json.Unmarshal(text, &info)
	}
	if err != nil || response.StatusCode != http.StatusOK {
		return fail(fmt.Sprintf("its response (status %d) does not come from a Rookery node", response.StatusCode), "check the URL")
	}
	host, port, err := net.SplitHostPort(info.NodeAddress)
	if err != nil {
		return fail("it does not listen for other nodes", "set ServerUrl.Tcp there")
	}
	if addr, err := netip.ParseAddr(host); security.IsLoopback(host) && !security.IsLoopback(u.Hostname()) ||
		err == nil && addr.IsUnspecified() {
		// The node advertises a loopback or unspecified address, which this node cannot connect to.
		// The host of the URL has just worked.
		host = u.Hostname()
	}
	info.NodeAddress = net.JoinHostPort(host, port)
	return info, nil
}

// AddressError reports a string that is not the URL of a node.
type AddressError struct {
	URL string
	TLS bool // the cluster is secured
}

func (e *AddressError) Kind() fault.Kind { return fault.Invalid }

func (e *AddressError) Error() string {
	scheme := "http"
	if e.TLS {
		scheme = "https"
	}
	return fmt.Sprintf("%q is not the URL of a node: expected one such as %s://10.0.0.2:8080", e.URL, scheme)
}

// TransferLeadership hands the leadership to another node before this one stops.
func (s *Service) TransferLeadership(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.config.Cluster.ElectionTimeout)
	defer cancel()
	if err := s.cluster.HandOver(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		s.log.Debug("failed to transfer leadership", "err", err)
	}
}

// RecordFailedJoin adds an event with the reason that this node cannot join a cluster. The
// parameter seed is the URL of the node through which it has tried to join.
func (s *Service) RecordFailedJoin(seed string, cause error) {
	s.addJoinRefusal(eventlog.Event{
		Kind: eventlog.RefusalEvent, Severity: eventlog.Warning,
		Text: redactPassword(seed, fmt.Sprintf("This node cannot join the cluster at %s: %v", seed, cause)),
	})
}

// RecordSeedConflict adds an event about a seed that is in another cluster.
func (s *Service) RecordSeedConflict(reason string) {
	s.addJoinRefusal(eventlog.Event{Kind: eventlog.RefusalEvent, Severity: eventlog.Warning, Text: "A seed cannot join, because " + reason})
}

func (s *Service) recordRefusedJoin(from, reason string) {
	s.addJoinRefusal(eventlog.Event{
		Kind: eventlog.RefusalEvent, Severity: eventlog.Warning,
		Text: redactPassword(from, fmt.Sprintf("The node at %s was not added: %s", from, reason)),
	})
}

func (s *Service) addJoinRefusal(e eventlog.Event) {
	s.events.AddRepeated(e)
	e.At = s.now()
	s.lastJoinRefusal.Store(&e)
}

// LastJoinRefusal returns the latest event about a node that could not join, which may be this
// node. It returns nil if there was none.
func (s *Service) LastJoinRefusal() *eventlog.Event { return s.lastJoinRefusal.Load() }

// redactPassword returns text with the password masked in every occurrence of rawURL.
func redactPassword(rawURL, text string) string {
	if u, err := url.Parse(rawURL); err == nil && u.User != nil {
		return strings.ReplaceAll(text, rawURL, u.Redacted())
	}
	return text
}
