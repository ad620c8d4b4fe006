package client

import (
	"crypto/tls"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// A ReadBalance is a policy for choosing the node that serves reads.
type ReadBalance int

// The read balancing policies. They do not affect writes, which go to the first healthy node. A
// session that has written continues to read from the node that accepted the write.
const (
	FirstNode   ReadBalance = iota // the first healthy node of the topology
	RoundRobin                     // the next node for each new session; a session keeps its node
	FastestNode                    // the node with the lowest latency, measured every minute
)

// Config configures a [Store]. URLs is required; the zero values of all other fields are valid.
type Config struct {
	// URLs lists the addresses of one or more nodes of the cluster, such as
	// "https://a.example:8080". Any node will do: the store uses them to discover the nodes that
	// hold the database.
	URLs []string
	// Database is the name of the database that sessions use. It may be empty if the store is only
	// used to create and delete databases.
	Database string
	// HTTPClient sends the requests. If HTTPClient is nil, the store creates a client that does not
	// follow redirects.
	HTTPClient *http.Client
	// TLS specifies the client certificate and the trusted CAs. It is used only if HTTPClient is
	// nil. If TLS is nil, the store trusts the system's root CAs and presents no certificate.
	TLS *tls.Config
	// Key is an API key, which starts with "rk1-". The store uses it to log in and to renew its
	// tokens. Key takes precedence over a client certificate.
	Key string
	// Conventions controls how Go types map to collections and document IDs.
	Conventions Conventions
	// ReadBalance selects the node that serves reads. The default is FirstNode.
	ReadBalance ReadBalance
	// FailoverTimeout is how long a node may be unresponsive, while other nodes are responding,
	// before its requests are moved to another node. Zero means 600 milliseconds. A negative value
	// makes a request wait until its context is done or its connection fails.
	//
	// FailoverTimeout does not limit the duration of a slow request, as long as the node responds
	// to the liveness probes that the store sends meanwhile. A custom HTTPClient must therefore
	// allow a spare connection for those probes.
	FailoverTimeout time.Duration
	// MaxRequests is the maximum number of requests that a session may make. Zero means 30, and a
	// negative value means no limit. The limit helps to detect code that loads documents one at a
	// time in a loop; raising it hides such loops.
	MaxRequests int
	// CacheBytes limits the memory used to cache responses. Cached responses are revalidated with
	// If-None-Match. Zero means 32 MiB, and a negative value disables the cache.
	CacheBytes int64
	// LastWriteWins disables optimistic concurrency for all sessions, so that a save overwrites
	// concurrent changes by other clients.
	LastWriteWins bool
	// Trace, if not nil, observes each request.
	Trace TraceFunc
}

// withDefaults validates c and returns a copy with the defaults filled in.
func (c Config) withDefaults() (Config, error) {
	if len(c.URLs) == 0 {
		return c, &UsageError{"Config.URLs is empty", "give the address of a node, such as http://127.0.0.1:8080"}
	}
	c.URLs = slices.Clone(c.URLs)
	for i, rawURL := range c.URLs {
		u, err := url.Parse(rawURL)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return c, &UsageError{"Config.URLs has " + rawURL, "an address begins with http:// or https:// and has a host"}
		}
		c.URLs[i] = strings.TrimRight(rawURL, "/")
	}
	if c.HTTPClient == nil {
		c.HTTPClient = newHTTPClient(c.TLS)
	}
	if c.FailoverTimeout == 0 {
		c.FailoverTimeout = failoverTimeoutDefault
	}
	if c.MaxRequests == 0 {
		c.MaxRequests = maxRequestsDefault
	}
	if c.CacheBytes == 0 {
		c.CacheBytes = cacheBytesDefault
	}
	c.Conventions = c.Conventions.withDefaults()
	return c, nil
}

// requiresTLS reports whether all configured URLs use HTTPS. If so, the store must not contact any
// node without TLS.
func (c Config) requiresTLS() bool {
	return !slices.ContainsFunc(c.URLs, func(u string) bool { return !isTLS(u) })
}

func isTLS(url string) bool { return len(url) >= 8 && strings.EqualFold(url[:8], "https://") }

// newHTTPClient returns the client that a store uses if Config.HTTPClient is nil. It does not
// follow redirects, so that documents and credentials are sent only to the nodes of the topology.
func newHTTPClient(config *tls.Config) *http.Client {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: idleConnsPerNode, ForceAttemptHTTP2: true,
	}
	if config != nil {
		transport.TLSClientConfig = config.Clone()
	}
	return &http.Client{Transport: transport, CheckRedirect: refuseRedirect}
}

func refuseRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
