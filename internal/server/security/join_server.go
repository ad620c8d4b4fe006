package security

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/join"
	"github.com/rookerydb/rookery/internal/server/seed"
)

// JoinHooks holds the server functions that ServeJoins calls for a joining node.
type JoinHooks struct {
	// Add adds a node that has received its credentials to the cluster.
	Add   func(context.Context, cluster.NewNode) (cluster.MemberResult, error)
	Audit func(audit.Entry)
}

// ServeJoins admits nodes that present a valid join token or know the cluster secret, until l is
// closed. The listener must return *tls.Conn values.
func (s *Service) ServeJoins(l net.Listener, hooks JoinHooks) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	slots := make(chan struct{}, joinsMax)
	for l = NodeListener(l); ; {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		select {
		case slots <- struct{}{}:
			wg.Go(func() {
				s.serveJoin(ctx, conn, hooks)
				<-slots
			})
		default:
			_ = conn.Close() // the joining node will retry
		}
	}
}

func (s *Service) serveJoin(ctx context.Context, conn net.Conn, hooks JoinHooks) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	admit, via := s.admitNode, "join token"
	if conn.(nodeConn).ConnectionState().NegotiatedProtocol == seed.Protocol {
		admit, via = s.admitBySecret, "cluster secret"
	} else if !s.canSign() {
		// This node is not in a secured cluster, so it cannot admit others. If it is itself
		// joining, the peer may be the member that dials back to it (see checkReachable). That
		// member only needs the TLS handshake, and ignores the refusal.
		join.Refuse(conn, errNoAuthority())
		return
	}
	entry := audit.Entry{Action: "join the cluster", Via: via, From: addressHost(conn.RemoteAddr().String()), Outcome: audit.Succeeded}
	switch node, err := admit(ctx, conn, hooks, &entry); {
	case err == nil:
		entry.Target = "node " + node.Tag + " at " + node.URL
		hooks.Audit(entry)
		s.opts.Logger.Info("a node has joined", "via", via, "node", node.Tag, "url", node.URL)
	case !errors.Is(err, io.EOF):
		entry.Outcome, entry.Reason = audit.Refused, err.Error()
		hooks.Audit(entry)
		join.Refuse(conn, err)
		s.opts.Logger.Warn("failed to admit joining node", "from", entry.From, "err", err)
	}
}

// admitNode runs the member's side of the join exchange: it receives the request, checks the token,
// dials back to the new node, counts a use of the token, sends the credentials, and adds the node
// to the cluster once the node reports that it has stored them. It records the token's name and ID
// in entry.
func (s *Service) admitNode(ctx context.Context, conn net.Conn, hooks JoinHooks, entry *audit.Entry) (node cluster.NewNode, err error) {
	request, candidate, err := s.receiveJoinRequest(conn)
	if err != nil {
		return node, err
	}
	if err := s.barrier(ctx); err != nil { // the token may have just been created or revoked
		return node, err
	}
	if _, _, err := s.checkToken(candidate); err != nil {
		return node, s.failLogin(ctx, conn.RemoteAddr().String(), "", err)
	}
	if err := s.checkReachable(ctx, conn, request.Address, candidate.keyHash); err != nil {
		return node, err
	}
	token, err := s.useToken(ctx, candidate)
	if err != nil {
		return node, err
	}
	entry.Caller, entry.Credential = token.Name, token.ID
	return s.enroll(ctx, conn, hooks, enrollment{request: request, watcher: token.Watcher, entry: *entry})
}

// enrollment is a request to join that has passed all checks.
type enrollment struct {
	request join.Request
	watcher bool
	entry   audit.Entry // identifies the caller
}

// enroll sends a new node its credentials, and adds it to the cluster once it has stored them.
func (s *Service) enroll(ctx context.Context, conn net.Conn, hooks JoinHooks, e enrollment) (node cluster.NewNode, err error) {
	request := e.request
	// Sending the credentials is audited separately, because a node that disconnects right
	// afterwards has the keys without becoming a member.
	credentialsEntry := e.entry
	credentialsEntry.Action, credentialsEntry.Target = "receive node credentials", request.URL
	hooks.Audit(credentialsEntry)
	if err := s.sendCredentials(conn, request); err != nil {
		return node, err
	}
	if err := join.Receive(conn, &join.Ready{}); err != nil {
		return node, err
	}
	node = cluster.NewNode{Address: request.Address, URL: request.URL, Watcher: e.watcher}
	result, err := hooks.Add(ctx, node)
	if node.Tag = result.Tag; err != nil {
		return node, err
	}
	return node, join.Send(conn, join.Joined{Tag: node.Tag})
}

// receiveJoinRequest sends the join.Hello from which the new node verifies this cluster, and then
// reads the node's request within preAuthTimeout. It parses the token, but does not check it.
func (s *Service) receiveJoinRequest(conn net.Conn) (request join.Request, candidate joinCandidate, err error) {
	hello := join.Hello{Now: s.opts.Now()}
	for _, r := range s.authorities.rows(s.state()) {
		hello.Authorities = append(hello.Authorities, r.value.Certificate)
	}
	if err := errors.Join(conn.SetReadDeadline(time.Now().Add(preAuthTimeout)), join.Send(conn, hello)); err != nil {
		return request, candidate, err
	}
	if err := join.Receive(conn, &request); err != nil {
		return request, candidate, err
	}
	chain := peerChain(conn)
	if len(chain) == 0 {
		return request, candidate, errcode.NotANode.Errorf("the new node has no certificate")
	}
	candidate = joinCandidate{instance: request.Instance, keyHash: cert.KeyHash(chain[0])}
	if candidate.token, err = join.ParseToken(request.Token); err != nil {
		return request, candidate, err
	}
	return request, candidate, conn.SetReadDeadline(time.Time{})
}

// checkReachable dials back to the new node's advertised address, and checks that the server there
// presents the key with the hash keyHash, as the new node did on joinConn. It runs before the join
// consumes a use of the token.
func (s *Service) checkReachable(ctx context.Context, joinConn net.Conn, address, keyHash string) error {
	if IsLoopback(addressHost(address)) && !IsLoopback(addressHost(joinConn.RemoteAddr().String())) {
		return errcode.UnreachableFromCluster.Errorf("the new node is on another machine, and announces %.100s", address)
	}
	ctx, cancel := context.WithTimeout(ctx, dialBackTimeout)
	defer cancel()
	conn, err := s.dial(ctx, address, join.Protocol)
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return errcode.UnreachableFromCluster.Errorf("the cluster cannot connect back to the new node (%s)", e.What)
	} else if err != nil {
		return errcode.UnreachableFromCluster.Errorf("the cluster cannot connect back to the new node at %.100s (%v)", address, err)
	}
	defer func() { _ = conn.Close() }()
	if cert.KeyHash(peerChain(conn)[0]) != keyHash {
		return errcode.UnreachableFromCluster.Errorf("the new node announces %.100s, and another server is there", address)
	}
	return nil
}

// sendCredentials issues a node certificate for the key that the new node has presented, and sends
// it together with the cluster's CAs and the cluster key.
func (s *Service) sendCredentials(conn net.Conn, request join.Request) error {
	node := cert.Node{ClusterID: s.state().ClusterID, Instance: request.Instance, Admission: rand.Text(), Hosts: request.Hosts}
	chain, err := s.issueNode(node, peerChain(conn)[0].PublicKey)
	if err != nil {
		return err
	}
	clusterKey := s.clusterKey.Load()
	keyBytes := slices.Clone(clusterKey.Open()[:])
	clusterKey.Close()
	defer clear(keyBytes)
	return join.Send(conn, join.Admitted{
		Chain: rawCertificates(chain), Authorities: rawCertificates(s.currentTrust().authorities), ClusterKey: keyBytes,
	})
}

func addressHost(address string) string {
	host, _, _ := net.SplitHostPort(address) // empty if address is malformed
	return host
}

// IsLoopback reports whether a host name or IP address refers to the local machine.
func IsLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && addr.Unmap().IsLoopback()
}
