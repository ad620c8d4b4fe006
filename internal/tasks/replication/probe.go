package replication

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// A census covers only documents. Before a returning replica confirms the last part of a census, it
// therefore asks whether the source still has the replica's counters and time series entries; see
// bundle.Probe. Probes and their responses use the message kinds of the census. The source
// announces that it answers probes, so they can be used without waiting for all nodes of the
// cluster to be upgraded.

// censusPart is a message that carries one part of a census. AnswersProbes is false if the source
// runs an older build.
type censusPart struct {
	bundle.Census
	AnswersProbes bool `json:",omitempty"`
}

// censusReply is the receiver's reply to a censusPart or to a probe response. Without a Probe it
// confirms the part, and Deleted is the number of documents that the part made the receiver delete.
type censusReply struct {
	Deleted int
	Probe   *bundle.Probe `json:",omitempty"` // if set, the source must respond to it, and then gets another reply
}

// sendCensusPart sends a part, and answers probes until the receiver confirms it.
func (l *link) sendCensusPart(conn *sealedConn, part bundle.Census) error {
	db := l.set.opts.DB
	var message any = censusPart{Census: part, AnswersProbes: true}
	for {
		var reply censusReply
		if err := roundTrip(conn, censusKind, message, censusReplyKind, &reply); err != nil || reply.Probe == nil {
			return err
		}
		err := db.View(func(tx *storage.ReadTx) (err error) {
			message, err = db.Store().FindMissing(tx, *reply.Probe)
			return err
		})
		if err != nil {
			return err
		}
	}
}

// probeExtensions removes the settled counter parts and time series entries that the source has
// deleted. A counter part is the share of a counter that one replica has contributed.
func (r *receiver) probeExtensions(ctx context.Context, conn *sealedConn, settled changevector.Vector) error {
	store := r.set.opts.DB.Store()
	err := r.sendProbes(ctx, conn, func(tx storage.Tx, from []byte) (bundle.Probe, []byte, error) {
		return store.NextCounterProbe(tx, from, probeGroupsMax, settled)
	})
	if err != nil {
		return err
	}
	return r.sendProbes(ctx, conn, func(tx storage.Tx, from []byte) (bundle.Probe, []byte, error) {
		return store.NextSeriesProbe(tx, from, probeSegmentsMax, settled)
	})
}

// probeReader returns the probe that starts at a key, and the key of the next one, or nil at the
// end.
type probeReader func(tx storage.Tx, from []byte) (probe bundle.Probe, next []byte, err error)

// sendProbes sends all probes that read returns, and removes the data that the source lacks. It
// sends empty probes too, which show the source that the receiver is making progress.
func (r *receiver) sendProbes(ctx context.Context, conn *sealedConn, read probeReader) error {
	db := r.set.opts.DB
	var next []byte
	for {
		var probe bundle.Probe
		err := db.View(func(tx *storage.ReadTx) (err error) {
			probe, next, err = read(tx, next)
			return err
		})
		if err != nil {
			return err
		}
		cmd := &database.RemoveMissing{}
		if err := roundTrip(conn, censusReplyKind, censusReply{Probe: &probe}, censusKind, &cmd.Missing); err != nil {
			return err
		}
		if len(cmd.Missing.Counters) > 0 || len(cmd.Missing.Segments) > 0 {
			if err := db.Do(ctx, cmd); err != nil {
				return err
			}
		}
		if next == nil {
			return nil
		}
	}
}
