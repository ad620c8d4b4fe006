package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// AuthorityState is the role of a CA in its life cycle.
type AuthorityState string

// The states, in the order in which a CA goes through them.
const (
	Signing AuthorityState = "Signing"
	Trusted AuthorityState = "Trusted" // no longer signs, but some nodes still have its certificates
	Retired AuthorityState = "Retired"
)

// AuthorityStatus describes a certificate authority of the cluster.
type AuthorityStatus struct {
	ID          string
	State       AuthorityState
	Certificate *x509.Certificate
}

// NodeStatus describes the certificate that a node last published in the cluster state.
type NodeStatus struct {
	Tag       string
	Authority string // ID of the issuing CA; empty if the node has not published its certificate yet
	NotAfter  time.Time
	Current   bool // whether the certificate is from the signing CA
	isVoter   bool
}

// authorityIDLength is the length of a CA's ID, which is a prefix of its key hash. The same prefix
// appears in the subject of the CA's certificate.
const authorityIDLength = 12

// Authorities returns the cluster's CAs, newest first.
func (s *Service) Authorities() (list []AuthorityStatus) {
	for name, r := range s.authorities.rows(s.state()) {
		a := AuthorityStatus{ID: name[:authorityIDLength], State: Trusted}
		if r.value.Retired {
			a.State = Retired
		} else if r.value.Sealed != nil {
			a.State = Signing
		}
		var err error
		if a.Certificate, err = x509.ParseCertificate(r.value.Certificate); err == nil {
			list = append(list, a)
		}
	}
	order := []AuthorityState{Signing, Trusted, Retired}
	slices.SortFunc(list, func(a, b AuthorityStatus) int {
		return cmp.Or(slices.Index(order, a.State)-slices.Index(order, b.State),
			b.Certificate.NotBefore.Compare(a.Certificate.NotBefore), cmp.Compare(a.ID, b.ID))
	})
	return list
}

// NodeCertificates returns the certificate status of the members, ordered by tag.
func (s *Service) NodeCertificates() []NodeStatus { return s.nodeStatuses(s.state()) }

// nodeStatuses returns the certificate status of each node in st. If a node has several admission
// records, the one that was written last counts.
func (s *Service) nodeStatuses(st *state.State) (list []NodeStatus) {
	signerName, _, _ := s.signingRecord(st)
	newest := map[uint64]row[admission]{}
	for _, r := range s.admissions.rows(st) {
		if r.etag > newest[r.value.RaftID].etag {
			newest[r.value.RaftID] = r
		}
	}
	for _, n := range st.Nodes {
		a := newest[n.ID()].value
		list = append(list, NodeStatus{
			Tag: n.Tag, Authority: a.Authority[:min(len(a.Authority), authorityIDLength)], NotAfter: a.NotAfter,
			Current: signerName != "" && a.Authority == signerName, isVoter: n.Role == state.Member,
		})
	}
	return list
}

// nodesNotRenewed returns the tags of the nodes that have no certificate from the signing CA yet,
// and how many of them are voters.
func (s *Service) nodesNotRenewed(st *state.State) (tags []string, voters int) {
	for _, n := range s.nodeStatuses(st) {
		if !n.Current {
			if tags = append(tags, n.Tag); n.isVoter {
				voters++
			}
		}
	}
	return tags, voters
}

// RotateAuthority replaces the signing CA, and waits briefly for the nodes to renew their
// certificates. The old CA is only retired once all nodes have done so, however long a node stays
// offline.
func (s *Service) RotateAuthority(ctx context.Context) error {
	if err := s.barrier(ctx); err != nil {
		return err
	}
	if tags, _ := s.nodesNotRenewed(s.state()); s.isRotating() && len(tags) > 0 {
		return fault.Errorf(fault.Invalid,
			"the last rotation still waits for node %s: start or remove it, or rotate with --now",
			strings.Join(tags, ", "))
	}
	if err := s.replaceSigner(ctx); err != nil {
		return err
	}
	if st := s.awaitRenewals(ctx); s.isRotating() {
		if tags, _ := s.nodesNotRenewed(st); len(tags) == 0 {
			return s.retireAuthorities(ctx, st)
		}
	}
	return nil
}

// RotateAuthorityNow is like RotateAuthority, for use after a compromise. It revokes all join
// tokens, and retires the old CA without waiting for offline nodes, which then have to join again.
// If the voters that have renewed are not a majority, it leaves the old CA trusted and returns an
// error.
func (s *Service) RotateAuthorityNow(ctx context.Context) error {
	if err := s.barrier(ctx); err != nil {
		return err
	}
	if err := s.replaceSigner(ctx, s.tokenRemovals(func(JoinToken) bool { return true })...); err != nil {
		return err
	}
	st := s.awaitRenewals(ctx)
	if tags, votersNotRenewed := s.nodesNotRenewed(st); 2*votersNotRenewed >= st.VoterCount() {
		return fault.Errorf(fault.Invalid,
			"the old CA is still trusted, because the cluster would lose its majority without node %s:"+
				" check its log, and rotate again",
			strings.Join(tags, ", "))
	}
	return s.retireAuthorities(ctx, st)
}

// replaceSigner creates the next CA and deletes the private key of the current one, atomically with
// the changes in extra.
func (s *Service) replaceSigner(ctx context.Context, extra ...state.SecurityChange) error {
	name, old, _ := s.signingRecord(s.state())
	// If the signing CA has changed since old was read, the etag condition below rejects the
	// change.
	ca, err := s.signer()
	if err != nil {
		return err
	}
	next, err := cert.NewAuthority(s.opts.Now())
	if err != nil {
		return err
	}
	crossSigned, err := ca.SignSuccessor(next.Leaf)
	if err != nil {
		return err
	}
	chain := slices.Concat([][]byte{crossSigned.Raw}, old.value.Chain)
	signerChange, err := s.putSigner(next, chain[:min(len(chain), crossSignedMax)])
	if err != nil {
		return err
	}
	return s.applyChanges(ctx, "",
		append(extra, signerChange, s.authorities.put(name, authority{Certificate: old.value.Certificate}).IfEtag(old.etag))...)
}

// awaitRenewals waits until all nodes that this node can reach have renewed their certificates, or
// for renewAllTimeout, and returns the cluster state at that point.
func (s *Service) awaitRenewals(ctx context.Context) *state.State {
	ctx, cancel := context.WithTimeout(ctx, renewAllTimeout)
	defer cancel()
	for {
		st := s.state()
		tags, _ := s.nodesNotRenewed(st)
		for _, peer := range s.opts.Cluster.Peers(ctx) {
			tags = slices.DeleteFunc(tags, func(tag string) bool { return tag == peer.Tag && peer.IsDown() })
		}
		if len(tags) == 0 || !s.waitForChange(ctx, st, time.After(recheckInterval)) {
			return st
		}
	}
}

// warnIfAuthorityExpiring logs a warning if the signing CA expires soon, and reports whether it
// did. Rotation is left to an operator, because clients must get the new CA before the old one
// expires.
func (s *Service) warnIfAuthorityExpiring() bool {
	all := s.Authorities()
	if len(all) == 0 || all[0].Certificate.NotAfter.Sub(s.opts.Now()) > authorityWarnBefore {
		return false
	}
	s.opts.Logger.Warn("the cluster's certificate authority expires soon: run rookery cert rotate-authority, and give clients the new ca.pem",
		"expires", all[0].Certificate.NotAfter)
	return true
}

// isRotating reports whether a rotation is in progress: some CA no longer signs, but is not retired
// yet.
func (s *Service) isRotating() bool {
	for _, r := range s.authorities.rows(s.state()) {
		if r.value.Sealed == nil && !r.value.Retired {
			return true
		}
	}
	return false
}

// finishRotation retires the old CA once no node needs it anymore. Only the leader does this.
func (s *Service) finishRotation(ctx context.Context) error {
	st := s.state()
	if tags, _ := s.nodesNotRenewed(st); len(tags) > 0 || s.opts.Cluster.Leadership().Role != raft.Leader {
		return nil
	}
	return s.retireAuthorities(ctx, st)
}

// retireAuthorities marks all CAs in st except the signing one as retired, so that they are no
// longer trusted. Of the CAs that were retired earlier, it removes all but the last
// retiredAuthoritiesMax.
func (s *Service) retireAuthorities(ctx context.Context, st *state.State) error {
	var changes []state.SecurityChange
	var retiredEtags []uint64
	rows := s.authorities.rows(st)
	for name, r := range rows {
		if r.value.Retired {
			retiredEtags = append(retiredEtags, r.etag)
		} else if r.value.Sealed == nil {
			changes = append(changes, s.authorities.put(name, authority{Certificate: r.value.Certificate, Retired: true}).IfEtag(r.etag))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	slices.Sort(retiredEtags)
	for name, r := range rows {
		if r.value.Retired && len(retiredEtags) > retiredAuthoritiesMax && r.etag < retiredEtags[len(retiredEtags)-retiredAuthoritiesMax] {
			changes = append(changes, s.authorities.remove(name))
		}
	}
	err := s.applyChanges(ctx, "", changes...)
	if _, conflict := errors.AsType[*state.SecurityConflictError](err); conflict {
		return s.barrier(ctx) // another node has retired them first
	}
	return err
}
