package tcpapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// The protocol versions, named after the feature that each one added. versionNone in a reply means
// that the server offers no version to fall back to.
const (
	versionBase        = 40
	versionIncludes    = 41_400
	versionCounters    = 50_000
	versionTimeSeries  = 51_000
	versionCompression = 53_000
	versionNone        = -1
)

// versions lists the supported versions, newest first.
var versions = []int{versionCompression, versionTimeSeries, versionCounters, versionIncludes, versionBase}

// headerReply is the response to a header. It always declines compression.
type headerReply struct {
	Status           string
	Message          *string
	Version          int
	LicensedFeatures struct{ DataCompression bool }
}

// errHandshakeFailed ends a connection whose client has already been sent the reason, or has given
// up itself. No final message follows.
var errHandshakeFailed = errors.New("the handshake has failed")

// negotiate authorizes the client for its database, agrees on a protocol version, and returns the
// client's last header. Until done is called, the session ends if the client loses its permission.
//
// If the server offers an older version, the client sends another header with a version to try. A
// client that gives up sends a header with the operation "Drop", which gets no reply.
func (s *session) negotiate(ctx context.Context) (h header, done func(), err error) {
	for range versions { // a client falls back by at least one version per round
		h = header{}
		if err := s.read(&h); err != nil {
			if _, isProtocolErr := errors.AsType[*protocolError](err); isProtocolErr {
				return h, nil, s.refuse("TcpVersionMismatch", err.Error())
			}
			return h, nil, err
		}
		if h.Operation == "Drop" {
			break
		}
		if done, err = s.server.node.authorize(ctx, s.conn, h.DatabaseName, s.revoke); err != nil {
			return h, nil, s.refuse("AuthorizationFailed", err.Error())
		}
		reply := negotiateVersion(h)
		if err = s.out.send(reply); err == nil && reply.Status == "Ok" {
			return h, done, nil
		}
		if done(); err != nil {
			return h, nil, err
		}
		if reply.Version == versionNone {
			break
		}
	}
	return h, nil, errHandshakeFailed
}

// refuse sends a reply that rejects the header, and returns errHandshakeFailed, joined with any
// error from sending.
func (s *session) refuse(status, reason string) error {
	return errors.Join(errHandshakeFailed, s.out.send(headerReply{Status: status, Message: &reason, Version: versionNone}))
}

// negotiateVersion returns the reply to h, which accepts the version in h or offers the newest
// supported version below it.
func negotiateVersion(h header) headerReply {
	mismatch := func(offer int, reason string) headerReply {
		return headerReply{Status: "TcpVersionMismatch", Message: &reason, Version: offer}
	}
	i := slices.IndexFunc(versions, func(v int) bool { return v <= h.OperationVersion })
	switch {
	case h.Operation != "Subscription":
		return mismatch(versionNone,
			fmt.Sprintf("the operation %.40q is not supported: clients use this port for subscriptions only", h.Operation))
	case i < 0:
		return mismatch(versionNone, fmt.Sprintf("version %d is not supported: the oldest is %d", h.OperationVersion, versionBase))
	case versions[i] != h.OperationVersion:
		return mismatch(versions[i], fmt.Sprintf("version %d is not supported: use %d", h.OperationVersion, versions[i]))
	}
	return headerReply{Status: "Ok", Version: h.OperationVersion}
}
