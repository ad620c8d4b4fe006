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
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/dial"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// linkDetails is stored as JSON in the progress of a task that connects to another cluster, so that
// every node can report the task's status, and its next owner can reuse the known addresses.
type linkDetails struct {
	Of string // a hash of the URLs and the database from which Known was learned
	// Known holds the addresses of the other cluster that the dialer has learned.
	Known dial.Topology `json:",omitzero"`

	// The remaining fields are set only while the task is connected to the URL in Known.Last.
	From, To string       `json:",omitempty"` // the tags of the local and the remote node
	Mode     repldef.Mode `json:",omitzero"`  // the mode that the hub has granted
}

func parseLinkDetails(text string) (details linkDetails) {
	_ = json.Unmarshal([]byte(text), &details) // without the details, the task discovers the addresses again
	return details
}

// outgoingLink holds the state of an external replication or a sink for one run of its job.
type outgoingLink struct {
	boundTask
	handle *job.Task
	target connection.String
	// query holds the URL parameters with which a sink requests its hub and mode. It is nil for an
	// external replication.
	query url.Values
	// newSession returns the session for a new connection. granted is the mode that the hub has
	// granted; an external replication ignores it.
	newSession func(granted repldef.Mode) (replication.Session, error)

	dialer *dial.Dialer
	// targetHash identifies the destination; see linkDetails.Of.
	targetHash string
}

func runExternalReplication(ctx context.Context, bound boundTask, handle *job.Task) error {
	definition, err := repldef.ParseExternal(bound.def.Definition)
	if err != nil {
		return err
	}
	l := outgoingLink{boundTask: bound, handle: handle, newSession: func(repldef.Mode) (replication.Session, error) {
		return replication.Session{Send: &replication.Flow{}, Delay: definition.Delay.Duration()}, nil
	}}
	return l.reconnectLoop(ctx, "")
}

func runSink(ctx context.Context, bound boundTask, handle *job.Task) error {
	definition, err := repldef.ParseSink(bound.def.Definition)
	if err != nil {
		return err
	}
	var certPEM []byte
	if definition.Certificate != "" {
		pair, err := bound.sinkCertificate()
		if err == nil {
			certPEM, err = pair.PEM()
		}
		if err != nil {
			return err
		}
	}
	l := outgoingLink{boundTask: bound, handle: handle, query: url.Values{"hub": {definition.HubName}, "mode": {definition.Mode.String()}}}
	l.newSession = func(granted repldef.Mode) (replication.Session, error) {
		receive, receiveErr := allowedFlow(definition.Mode&granted, repldef.HubToSink, definition.HubToSink)
		send, sendErr := allowedFlow(definition.Mode&granted, repldef.SinkToHub, definition.SinkToHub)
		return replication.Session{Send: send, Receive: receive}, cmp.Or(receiveErr, sendErr)
	}
	return l.reconnectLoop(ctx, string(certPEM))
}

// reconnectLoop runs sessions until ctx ends, and reconnects with a backoff after each.
// certificate, if not empty, replaces the credentials of the connection string.
func (l *outgoingLink) reconnectLoop(ctx context.Context, certificate string) error {
	if err := l.prepare(certificate); err != nil {
		return err
	}
	defer l.dialer.Close()
	defer l.replica.external.nextAttempt.Delete(l.def.Key)
	jitter, failingSince, lastLogged := l.service.node.NewRand(), time.Now(), ""
	for {
		duration, err := l.runSession(ctx)
		if l.setDetails(linkDetails{}); ctx.Err() != nil {
			return nil
		}
		if duration >= backoffResetAfter {
			failingSince, lastLogged = time.Now(), ""
		}
		// After errTermsChanged, this run of the job is about to be canceled, so there is nothing
		// to report.
		if err = l.target.Redact(err); !errors.Is(err, errTermsChanged) {
			if l.handle.Report(err); err.Error() != lastLogged {
				lastLogged = err.Error()
				l.service.log.Warn("replication with another cluster failed, retrying", "db", l.record.Name, "task", l.def.Name,
					"err", withhold.For(l.record).ErrorText(err))
				l.publishStatus(ctx)
			}
		}
		backoff := reconnectBackoff(time.Since(failingSince), jitter.Float64())
		l.replica.external.nextAttempt.Store(l.def.Key, l.service.now().Add(backoff))
		select {
		case <-time.After(backoff):
		case <-ctx.Done():
			return nil
		}
	}
}

// reconnectBackoff returns about a tenth of the time for which a task has been failing, so that the
// task reconnects soon after a short outage, and tries rarely during a long one. jitter, from 0 to
// 1, shortens the result by up to a quarter, so that the sinks of one hub do not reconnect at the
// same time.
func reconnectBackoff(failingFor time.Duration, jitter float64) time.Duration {
	backoff := min(max(failingFor/10, reconnectBackoffMin), reconnectBackoffMax)
	return backoff - time.Duration(jitter*float64(backoff)/4)
}

// prepare resolves the connection string, and sets l.dialer, l.target and l.targetHash. It does not
// connect. See reconnectLoop for certificate.
func (l *outgoingLink) prepare(certificate string) error {
	target, resources, err := l.resolveConnection()
	if err != nil {
		return err
	}
	settings := target.RavenSettings
	// Overwrite RequireTLS, because resolveConnection honors AllowEtlOnNonEncryptedChannel, which
	// does not apply to replication.
	if resources.RequireTLS = l.record.Encrypted; certificate != "" {
		settings.APIKey, settings.Certificate = "", certificate
	}
	if l.dialer, err = dial.New(settings, resources); err != nil {
		return err
	}
	sum := sha256.Sum256(state.MustMarshal([]any{target.Database, target.URLs}))
	l.target, l.targetHash = target, hex.EncodeToString(sum[:8])
	// Reuse the saved addresses only if they were learned for the same destination.
	if saved := parseLinkDetails(l.handle.Details()); saved.Of == l.targetHash {
		l.dialer.KnownTopology = saved.Known
	}
	l.setDetails(linkDetails{})
	return nil
}

// runSession checks that this node still owns the task, connects once, and returns when the
// connection ends. duration is how long the session was established. The error is never nil.
func (l *outgoingLink) runSession(ctx context.Context) (duration time.Duration, err error) {
	if err := l.handle.Confirm(ctx); err != nil {
		return 0, err
	}
	if self, ok := l.service.cluster.State().Node(l.service.cluster.Tag()); ok && l.query.Has("hub") {
		l.query.Set("url", self.URL)
	}
	conn, err := l.dialer.Connect(ctx, l.query)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }() // in case the session does not start
	session, err := l.newSession(conn.Mode)
	if err != nil {
		return 0, err
	}
	established := make(chan struct{})
	session.Link, session.Address, session.OnEstablished = linkName(l.def), conn.URL, func() { close(established) }
	result := make(chan error, 1)
	go func() {
		result <- l.replica.external.run(ctx, l.service, l.checkUnchanged,
			func(ctx context.Context) error { return l.replica.Links.Exchange(ctx, conn, session) })
	}()
	select {
	case <-established:
		since := time.Now()
		l.setDetails(linkDetails{From: l.service.cluster.Tag(), To: conn.NodeTag, Mode: conn.Mode})
		l.handle.Connected()
		l.publishStatus(ctx)
		err = <-result
		duration = time.Since(since)
	case err = <-result:
	}
	// Drop the addresses from the error: the local port differs for each connection, so a repeated
	// failure would be logged as a new one.
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	} else if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the other side has closed it")
	}
	return duration, fmt.Errorf("the connection to %s has ended: %w", conn.URL, err)
}

// checkUnchanged returns errTermsChanged if the task was changed, paused or deleted. That ends the
// session at once, whereas the job's context is canceled a moment later.
func (l *outgoingLink) checkUnchanged(st *state.State) error {
	if d, ok := st.Database(l.record.Name); ok {
		if def, ok := d.OngoingTaskByKey(l.def.Key); ok && def.Etag == l.def.Etag && !d.Task(def.Task()).Paused {
			return nil
		}
	}
	return errTermsChanged
}

// setDetails stores details in the task's progress, together with the addresses that the dialer
// knows. The zero linkDetails means that the task is not connected.
func (l *outgoingLink) setDetails(details linkDetails) {
	details.Of, details.Known = l.targetHash, l.dialer.KnownTopology
	l.handle.SetDetails(string(state.MustMarshal(details)))
}

// publishStatus saves the task's progress, so that all nodes report the new status at once and not
// after a few seconds.
func (l *outgoingLink) publishStatus(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	_ = l.handle.Save(ctx) // on failure, a later save includes the status
}
