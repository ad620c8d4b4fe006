package dial

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// UnreachableError reports why a database could not be reached at any address.
type UnreachableError struct {
	Database              string
	Reasons               []string // "address: error" for each address in the connection string
	LearnedAddressReasons []string // the same for addresses learned from the other cluster
}

func (e *UnreachableError) Kind() fault.Kind { return fault.Unavailable }

func (e *UnreachableError) Error() string {
	text := fmt.Sprintf("cannot connect to database %q: %s", e.Database, strings.Join(e.Reasons, "; "))
	if len(e.LearnedAddressReasons) > 0 {
		text += "; its other nodes: " + strings.Join(e.LearnedAddressReasons, "; ")
	}
	return text
}

func (e *UnreachableError) add(address string, isInConnectionString bool, err error) {
	if op, ok := errors.AsType[*net.OpError](err); ok { // omit the local port, which differs on each attempt
		err = op.Err
	}
	if reason := address + ": " + err.Error(); isInConnectionString {
		e.Reasons = append(e.Reasons, reason)
	} else {
		e.LearnedAddressReasons = append(e.LearnedAddressReasons, reason)
	}
}

// misdirectedError is the response of a node that refers the caller to other nodes.
type misdirectedError struct{ Response }

func (e *misdirectedError) Error() string { return e.Why }

// nextAttempts returns the attempts to make after the node at referrerURL has sent this response.
// If that node is willing to serve as a fallback, they are the preferred node and then referrerURL
// again, with force set. If it is not, they are all the nodes that it named.
func (e *misdirectedError) nextAttempts(referrerURL string) (list []attempt) {
	if e.Otherwise {
		if len(e.URLs) > 0 {
			list = append(list, attempt{url: e.URLs[0]})
		}
		return append(list, attempt{url: referrerURL, force: true})
	}
	for _, address := range e.URLs {
		list = append(list, attempt{url: address})
	}
	return list
}

var (
	errRavenDB    = errors.New("the server is RavenDB, whose replication protocol is private: use an ETL task to send documents there")
	errOldRelease = errors.New("the server is a release of Rookery without replication between clusters: upgrade it, or use an ETL task")
)

// explainRefusal asks a server that has refused the connection for its product and version, in
// order to recognize two causes. The server may be RavenDB, whose HTTP API Rookery is compatible
// with, and which answers the version request without naming Rookery as its product. Or it may be a
// release of Rookery that does not have the replication route yet. For any other cause,
// explainRefusal returns fallback.
func (d *Dialer) explainRefusal(ctx context.Context, address string, refusal *remote.RefusedError, fallback error) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"/build/version", nil)
	if err != nil {
		return fallback
	}
	resp, err := d.anonymous.RoundTrip(req)
	if err != nil {
		return fallback
	}
	defer func() { _ = resp.Body.Close() }()
	var version struct{ Product, FullVersion string }
	switch err := json.NewDecoder(io.LimitReader(resp.Body, versionBytesMax)).Decode(&version); {
	case err != nil || version.FullVersion == "":
		return fallback
	case version.Product != "Rookery":
		return errRavenDB
	case strings.HasSuffix(refusal.Type, ".RouteNotFoundException"):
		return errOldRelease
	}
	return fallback
}
