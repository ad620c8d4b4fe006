package backups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// pinnedBackups returns the backups that restores on any node are reading, which retention must not
// delete. It fails if a node does not respond, because that node may be in the middle of a restore,
// unless the node has been unreachable for longer than pinUnreachableMax. See ADR 0112.
func (s *Service) pinnedBackups(ctx context.Context) ([]archive.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, pinWaitMax+noderpc.StatusTimeout)
	defer cancel()
	nodes := s.cluster.State().Nodes
	pinned, failures := make([][]archive.ID, len(nodes)), make([]error, len(nodes))
	var requests sync.WaitGroup
	for i, node := range nodes {
		if node.IsAway() && s.now().Sub(node.AwaySince) > pinUnreachableMax {
			continue
		}
		requests.Go(func() {
			switch resp, err := s.sendRequest(ctx, node.Tag, &state.Database{}, backupRequest{Ask: requestPins}); {
			case resp.Error != nil: // An older build does not know this request, and has no pins.
			case err != nil:
				failures[i] = fmt.Errorf("node %s does not respond", node.Tag)
			case resp.PinsPending:
				failures[i] = fmt.Errorf("a restore on node %s is still choosing its backup", node.Tag)
			default:
				pinned[i] = resp.Pins
			}
		})
	}
	requests.Wait()
	return slices.Concat(pinned...), errors.Join(failures...)
}
