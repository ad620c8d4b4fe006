package security

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

const (
	// keyUseEvery is how often a node tells the cluster which keys it has seen. Each time costs one log entry, if there were any.
	keyUseEvery = time.Minute
	// keyUsesMax bounds that entry. The others follow a minute later.
	keyUsesMax = 2000
)

// openKey is the decrypted secrets of a key, so that a request costs one HMAC and no decryption.
type openKey struct {
	tokenSecret, proof []byte
	lastUse            atomic.Int64 // on this node, in seconds since 1970
}

func (s *Service) open(r *keyRecord) (*openKey, error) {
	known, ok := s.keys.opened.Load(r.ID)
	if !ok {
		secrets, err := s.unseal("API key "+r.ID, r.Sealed)
		if err != nil {
			return nil, &keysUnavailableError{err}
		}
		known, _ = s.keys.opened.LoadOrStore(r.ID, &openKey{tokenSecret: secrets[:tokenSecretBytes], proof: secrets[tokenSecretBytes:]})
	}
	return known.(*openKey), nil
}

// lastUse is exact for this node, and up to keyUseEvery behind for the others.
func (s *Service) lastUse(id string) time.Time {
	last := s.keys.uses.in(s.state())[id].value
	if known, ok := s.keys.opened.Load(id); ok {
		if here := known.(*openKey).lastUse.Load(); here > max(last.Unix(), 0) {
			return time.Unix(here, 0).UTC()
		}
	}
	return last
}

// RunKeyUse calls ShareKeyUse regularly, until ctx ends. It is apart from Run, which must not wait for a majority.
func (s *Service) RunKeyUse(ctx context.Context) {
	tick := time.NewTicker(keyUseEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if err := s.ShareKeyUse(ctx); err != nil {
				s.o.Logger.Debug("last use of API keys not stored", "err", err) // the next tick tries again
			}
		case <-ctx.Done():
			return
		}
	}
}

// ShareKeyUse stores when this node has last seen each key, and forgets the keys that were revoked.
func (s *Service) ShareKeyUse(ctx context.Context) error {
	now := s.state()
	records, uses := s.keys.records.in(now), s.keys.uses.in(now)
	var changes []state.SecurityChange
	for id := range uses {
		if _, ok := records[id]; !ok { // it was revoked while its first use was on the way
			changes = append(changes, s.keys.uses.remove(id))
		}
	}
	for name := range s.keys.opened.Range {
		id := name.(string)
		if _, ok := records[id]; !ok {
			s.keys.opened.Delete(id)
		} else if last := s.lastUse(id); last.After(uses[id].value) {
			changes = append(changes, s.keys.uses.put(id, last).If(uses[id].etag))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return s.change(ctx, "", changes[:min(len(changes), keyUsesMax)]...)
}

// keysUnavailableError reports a node that cannot tell whether a key is valid. Clients ask another one.
type keysUnavailableError struct{ cause error }

func (e *keysUnavailableError) Kind() fault.Kind { return fault.Unavailable }

func (e *keysUnavailableError) Error() string {
	return fmt.Sprintf("this node cannot check the API key now (%v): try another node", e.cause)
}
