package node

import (
	"errors"

	"github.com/rookerydb/rookery/internal/server/playground"
)

// startPlayground starts a node that serves only HTTP, within the limits of a playground.
func startPlayground(o Options) (*Node, error) {
	p, cfg, err := playground.Open(playground.Options{Config: o.Config, FS: o.FS, Now: o.Now, Logger: o.Logger})
	if err != nil {
		return nil, errors.Join(err, CloseAll(o.Listeners))
	}
	o.Config = cfg
	o.ListenNodes = nil // The protocols of nodes and TCP workers would bypass the limits.
	o.Network = nil
	n, err := start(o, p)
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	if err := p.Start(n.api.ResetPlayground); err != nil {
		return nil, errors.Join(err, n.Kill())
	}
	return n, nil
}
