package membership

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// AnnounceAddresses stores this node's addresses in the cluster's state if they have changed. The
// parameter url is the URL of the HTTP API; if it is empty, AnnounceAddresses does nothing. Other
// nodes connect to address; an empty address keeps the current one.
//
// AnnounceAddresses retries in the background until the change is committed, because the nodes may
// need each other's new addresses to elect a leader. On a single node, which commits at once, it
// waits for the first attempt.
func (s *Service) AnnounceAddresses(url, address string) {
	st := s.cluster.State()
	if node, _ := st.Node(s.cluster.Tag()); url == "" || node.URL == url && (address == "" || node.Address == address) {
		return
	}
	firstAttemptDone := make(chan struct{})
	s.node.Go(func(ctx context.Context) {
		retry := time.NewTicker(announceRetryInterval)
		defer retry.Stop()
		err := s.proposeAddresses(ctx, url, address)
		close(firstAttemptDone)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("failed to announce the address of this node, retrying", "url", url, "err", err)
		}
		for err != nil {
			select {
			case <-retry.C:
				err = s.proposeAddresses(ctx, url, address)
			case <-ctx.Done():
				return
			}
		}
	})
	if s.cluster.IsSingleNode() {
		<-firstAttemptDone
	}
}

func (s *Service) proposeAddresses(ctx context.Context, url, address string) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	_, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.SetNodeURL{Tag: s.cluster.Tag(), URL: url, Address: address}})
	return err
}
