package tcpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/server/security/delegation"
)

// authorize rejects a connection that lacks write permission for database, which is required
// because acknowledgments change a subscription for all its workers. If the connection loses that
// permission later, authorize calls revoke, unless the caller has called done by then.
//
// An unsecured node requires no credentials. A secured node always requires a client certificate,
// even if it also has an http address without authentication.
func (n serverNode) authorize(ctx context.Context, conn net.Conn, database string, revoke func()) (done func(), err error) {
	sec := n.Security()
	if sec == nil {
		return func() {}, nil
	}
	var tlsState tls.ConnectionState
	if tlsConn, ok := conn.(interface{ ConnectionState() tls.ConnectionState }); ok {
		tlsState = tlsConn.ConnectionState()
	}
	chain := tlsState.PeerCertificates
	check := func() (access.Caller, error) {
		if len(chain) == 0 {
			return access.Caller{}, errcode.WorkerWithoutCertificate.Errorf("this server requires authentication")
		}
		caller, err := sec.Identify(chain)
		if err == nil {
			err = caller.Check(access.WriteDatabase, database)
		}
		return caller, err
	}
	caller, err := check()
	if err == nil {
		return sec.Watch(closerFunc(revoke), func() error { _, err := check(); return err }), nil
	}
	if errcode.Of(err) == errcode.UnregisteredCertificate {
		sec.DelayUnregistered(ctx, conn.RemoteAddr().String(), chain[0])
	}
	n.Monitor().CountAuthRefusal()
	n.Audit(refusalEntry(caller, conn, database, err))
	return nil, err
}

func refusalEntry(caller access.Caller, conn net.Conn, database string, refusal error) audit.Entry {
	e := audit.Entry{
		Caller: caller.Name, Credential: caller.ID, Via: string(caller.Via), From: conn.RemoteAddr().String(),
		Action: "TCP Subscription", Target: "database=" + database, Outcome: audit.Refused, Status: http.StatusForbidden,
		Reason: refusal.Error(),
	}
	if proxy, ok := delegation.ProxyOf(conn); ok {
		e.Proxy = proxy.Thumbprint
	}
	if host, _, err := net.SplitHostPort(e.From); err == nil {
		e.From = host // the audit log groups refusals by host
	}
	if codeErr, ok := errors.AsType[*errcode.Error](refusal); ok {
		e.Reason = codeErr.Descriptor.Code + ": " + codeErr.What
	}
	return e
}

type closerFunc func()

func (c closerFunc) Close() error {
	c()
	return nil
}
