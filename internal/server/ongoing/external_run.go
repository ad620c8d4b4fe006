package ongoing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
	"github.com/rookerydb/rookery/internal/tasks/replication/dial"
)

// linkDetails is what a task that connects to another cluster keeps in its progress, for all nodes to tell and for its next owner.
type linkDetails struct {
	Of    string     // a hash of the addresses and the database that Known was learned from
	Known dial.Known `json:",omitzero"`

	// While it is connected to Known.Last:
	From, To string          `json:",omitempty"` // the tags of both nodes
	Mode     definition.Mode `json:",omitzero"`  // that a hub has granted
}

func parseLinkDetails(text string) (details linkDetails) {
	_ = json.Unmarshal([]byte(text), &details) // without them, the task learns it all again
	return details
}

// outgoingLink is the pass of an external replication or a sink.
type outgoingLink struct {
	boundTask
	hold    *job.Task
	to      connection.String
	query   url.Values
	session func(granted definition.Mode) (replication.Session, error)

	dialer *dial.Dialer
	of     string
}

func runExternal(ctx context.Context, o boundTask, hold *job.Task) error {
	def, err := definition.ParseExternal(o.def.Definition)
	if err != nil {
		return err
	}
	l := outgoingLink{boundTask: o, hold: hold, session: func(definition.Mode) (replication.Session, error) {
		return replication.Session{Send: &replication.Flow{}, Delay: def.Delay.Duration()}, nil
	}}
	return l.keepUp(ctx, "")
}

func runSink(ctx context.Context, o boundTask, hold *job.Task) error {
	def, err := definition.ParseSink(o.def.Definition)
	if err != nil {
		return err
	}
	var own []byte
	if def.Certificate != "" {
		pair, err := o.sinkCertificate()
		if err == nil {
			own, err = pair.PEM()
		}
		if err != nil {
			return err
		}
	}
	l := outgoingLink{boundTask: o, hold: hold, query: url.Values{"hub": {def.HubName}, "mode": {def.Mode.String()}}}
	l.session = func(granted definition.Mode) (replication.Session, error) {
		receive, err1 := flowOf(def.Mode&granted, definition.HubToSink, def.HubToSink)
		send, err2 := flowOf(def.Mode&granted, definition.SinkToHub, def.SinkToHub)
		return replication.Session{Send: send, Receive: receive}, cmp.Or(err1, err2)
	}
	return l.keepUp(ctx, string(own))
}

// keepUp connects again and again until ctx ends. certificate, if there is one, takes the place of the connection string's credentials.
func (l *outgoingLink) keepUp(ctx context.Context, certificate string) error {
	if err := l.prepare(certificate); err != nil {
		return err
	}
	defer l.dialer.Close()
	defer l.replica.external.nextTry.Delete(l.def.Key)
	jitter, failingSince, told := l.s.node.NewRand(), time.Now(), ""
	for {
		lasted, err := l.once(ctx)
		if l.note(linkDetails{}); ctx.Err() != nil {
			return nil
		}
		if lasted >= linkSettledAfter {
			failingSince, told = time.Now(), ""
		}
		if err = l.to.Redact(err); !errors.Is(err, errTermsChanged) { // the pass is about to end
			if l.hold.Report(err); err.Error() != told {
				told = err.Error()
				l.s.log.Warn("replication with another cluster failed, and is retried", "db", l.d.Name, "task", l.def.Name, "err", err)
				l.publish(ctx)
			}
		}
		pause := linkPause(time.Since(failingSince), jitter.Float64())
		l.replica.external.nextTry.Store(l.def.Key, l.s.now().Add(pause))
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
	}
}

// linkPause is about a tenth of the time for which a task has been failing, so an outage lasts little longer than its cause. chance, from 0 to 1, spreads the sinks of one hub.
func linkPause(failingFor time.Duration, chance float64) time.Duration {
	pause := min(max(failingFor/10, linkPauseMin), linkPauseMax)
	return pause - time.Duration(chance*float64(pause)/4)
}

func (l *outgoingLink) prepare(certificate string) error {
	to, node, err := l.connect()
	if err != nil {
		return err
	}
	settings := to.RavenSettings
	if node.RequireTLS = l.d.Encrypted; certificate != "" { // the exception that ETL has is none here
		settings.APIKey, settings.Certificate = "", certificate
	}
	if l.dialer, err = dial.New(settings, node); err != nil {
		return err
	}
	sum := sha256.Sum256(state.MustMarshal([]any{to.Database, to.URLs}))
	l.to, l.of = to, hex.EncodeToString(sum[:8])
	if saved := parseLinkDetails(l.hold.Details()); saved.Of == l.of { // else the addresses are those of another destination
		l.dialer.Known = saved.Known
	}
	l.note(linkDetails{})
	return nil
}

// once makes one connection, and returns when that ends. The error is never nil.
func (l *outgoingLink) once(ctx context.Context) (lasted time.Duration, err error) {
	if err := l.hold.Confirm(ctx); err != nil {
		return 0, err
	}
	conn, err := l.dialer.Connect(ctx, l.query)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }() // if the session does not begin
	session, err := l.session(conn.Mode)
	if err != nil {
		return 0, err
	}
	established := make(chan struct{})
	session.Link, session.Address, session.Established = linkName(l.def), conn.URL, func() { close(established) }
	ended := make(chan error, 1)
	go func() {
		ended <- l.replica.external.run(ctx, l.s, l.check, func(ctx context.Context) error { return l.replica.Links.Exchange(ctx, conn, session) })
	}()
	select {
	case <-established:
		since := time.Now()
		l.note(linkDetails{From: l.s.cluster.Tag(), To: conn.NodeTag, Mode: conn.Mode})
		l.hold.Connected()
		l.publish(ctx)
		err = <-ended
		lasted = time.Since(since)
	case err = <-ended:
	}
	if op, ok := errors.AsType[*net.OpError](err); ok { // without the local port, which differs each time
		err = op.Err
	} else if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the other side has closed it")
	}
	return lasted, fmt.Errorf("the connection to %s has ended: %w", conn.URL, err)
}

// check ends a session at once, where the end of the pass comes a moment later.
func (l *outgoingLink) check(now *state.State) error {
	if d, ok := now.Database(l.d.Name); ok {
		if def, ok := d.OngoingByKey(l.def.Key); ok && def.Etag == l.def.Etag && !d.Task(def.Task()).Paused {
			return nil
		}
	}
	return errTermsChanged
}

func (l *outgoingLink) note(details linkDetails) {
	details.Of, details.Known = l.of, l.dialer.Known
	l.hold.SetDetails(string(state.MustMarshal(details)))
}

// publish lets all nodes tell the status now, and not in some seconds.
func (l *outgoingLink) publish(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	_ = l.hold.Save(ctx) // it is saved later then
}
