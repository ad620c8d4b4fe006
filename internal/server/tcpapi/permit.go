package tcpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// permit refuses a connection that may not write to a database: acknowledgements change a subscription for all of its workers. Until done is called, revoke is
// called when it may not any more.
//
// An unsecured node asks nobody for credentials. A secured one always wants a certificate, also if it has an http address that is open to all.
func (n serving) permit(ctx context.Context, conn net.Conn, database string, revoke func()) (done func(), err error) {
	sec := n.Security()
	if sec == nil {
		return func() {}, nil
	}
	var session tls.ConnectionState
	if secured, ok := conn.(interface{ ConnectionState() tls.ConnectionState }); ok {
		session = secured.ConnectionState()
	}
	chain := session.PeerCertificates
	check := func() (access.Caller, error) {
		if len(chain) == 0 {
			return access.Caller{}, mistake.WorkerWithoutCertificate.Errorf("this server requires authentication")
		}
		caller, err := sec.Identify(chain)
		if err == nil {
			err = caller.Check(access.WriteDatabase, database)
		}
		return caller, err
	}
	caller, err := check()
	if err == nil {
		return sec.Watch(closer(revoke), func() error { _, err := check(); return err }), nil
	}
	if mistake.Of(err) == mistake.Unregistered {
		sec.DelayUnknown(ctx, conn.RemoteAddr().String(), chain[0])
	}
	n.Audit(refusalEntry(caller, conn, database, err))
	return nil, err
}

func refusalEntry(caller access.Caller, conn net.Conn, database string, refusal error) audit.Entry {
	e := audit.Entry{
		Caller: caller.Name, Credential: caller.ID, Via: string(caller.Via), From: conn.RemoteAddr().String(),
		Action: "TCP Subscription", Target: "database=" + database, Outcome: audit.Refused, Status: http.StatusForbidden, Reason: refusal.Error(),
	}
	if host, _, err := net.SplitHostPort(e.From); err == nil {
		e.From = host // the log counts refusals by it
	}
	if m, ok := errors.AsType[*mistake.Error](refusal); ok {
		e.Reason = m.Mistake.Code + ": " + m.What
	}
	return e
}

type closer func()

func (c closer) Close() error {
	c()
	return nil
}
