package security

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

const (
	// keyUseInterval is how often a node publishes when its API keys were last used. That costs one
	// Raft log entry, unless no key was used.
	keyUseInterval = time.Minute
	// keyUsesMax limits the number of keys in that entry. The remaining keys are published in the
	// next interval.
	keyUsesMax = 2000
)

// unsealedKey caches the decrypted secrets of a key, so that a request costs one HMAC and no
// decryption.
type unsealedKey struct {
	tokenSecret, proof []byte
	lastUse            atomic.Int64 // last use on this node, as Unix time in seconds
}

func (s *Service) unsealKey(r *keyRecord) (*unsealedKey, error) {
	cached, ok := s.keys.unsealed.Load(r.ID)
	if !ok {
		secrets, err := s.unseal("API key "+r.ID, r.Sealed)
		if err != nil {
			return nil, keysUnavailable(err)
		}
		cached, _ = s.keys.unsealed.LoadOrStore(r.ID, &unsealedKey{
			tokenSecret: secrets[:tokenSecretBytes], proof: secrets[tokenSecretBytes:],
		})
	}
	return cached.(*unsealedKey), nil
}

// lastUse returns when the key id was last used. That is exact for uses on this node, and lags by
// up to keyUseInterval for uses on other nodes.
func (s *Service) lastUse(id string) time.Time {
	last := s.keys.lastUses.rows(s.state())[id].value
	if cached, ok := s.keys.unsealed.Load(id); ok {
		if local := cached.(*unsealedKey).lastUse.Load(); local > max(last.Unix(), 0) {
			return time.Unix(local, 0).UTC()
		}
	}
	return last
}

// RunKeyUsePublisher calls PublishKeyUse periodically until ctx is canceled. It is separate from
// the loop in Run, which rechecks permissions and so must not be delayed by waiting for a quorum.
func (s *Service) RunKeyUsePublisher(ctx context.Context) {
	ticker := time.NewTicker(keyUseInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if err := s.PublishKeyUse(ctx); err != nil {
				s.opts.Logger.Debug("failed to store last use of API keys", "err", err) // retried at the next tick
			}
		case <-ctx.Done():
			return
		}
	}
}

// PublishKeyUse stores in the cluster state when this node last saw each key, and discards the
// state of revoked keys.
func (s *Service) PublishKeyUse(ctx context.Context) error {
	st := s.state()
	records, uses := s.keys.records.rows(st), s.keys.lastUses.rows(st)
	var changes []state.SecurityChange
	for id := range uses {
		if _, ok := records[id]; !ok { // the key was revoked while its first use was being published
			changes = append(changes, s.keys.lastUses.remove(id))
		}
	}
	for name := range s.keys.unsealed.Range {
		id := name.(string)
		if _, ok := records[id]; !ok {
			s.keys.unsealed.Delete(id)
		} else if last := s.lastUse(id); last.After(uses[id].value) {
			changes = append(changes, s.keys.lastUses.put(id, last).IfEtag(uses[id].etag))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return s.applyChanges(ctx, "", changes[:min(len(changes), keyUsesMax)]...)
}

// keysUnavailable returns the error for an API key that this node cannot check now.
func keysUnavailable(cause error) error {
	return fault.Errorf(fault.Unavailable, "this node cannot check the API key now (%v): try another node", cause)
}
