package membership

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// announce tells the cluster where this node is reached, when that has changed. It tries until it is decided, behind the caller's
// back: among several nodes there may be no leader yet, and they may need each other's new addresses to have one. A node alone decides at once,
// so its caller waits for the first try.
// address is where other nodes connect to it; empty: as before.
func (s *Service) Announce(url, address string) {
	nodes := s.cluster.State()
	if node, _ := nodes.Node(s.cluster.Tag()); url == "" || node.URL == url && (address == "" || node.Address == address) {
		return
	}
	tried := make(chan struct{})
	s.node.Go(func(ctx context.Context) {
		retry := time.NewTicker(retryEvery)
		defer retry.Stop()
		err := s.proposeURL(ctx, url, address)
		close(tried)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("the cluster does not know the address of this node yet", "url", url, "err", err)
		}
		for err != nil {
			select {
			case <-retry.C:
				err = s.proposeURL(ctx, url, address)
			case <-ctx.Done():
				return
			}
		}
	})
	if s.cluster.IsAlone() {
		<-tried
	}
}

func (s *Service) proposeURL(ctx context.Context, url, address string) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	_, err := s.cluster.Propose(ctx, cluster.Proposal{Command: state.SetNodeURL{Tag: s.cluster.Tag(), URL: url, Address: address}})
	return err
}
