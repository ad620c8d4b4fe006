package launch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/listen"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/setup"
	"github.com/rookerydb/rookery/studio"
)

const (
	// setupIOTimeout limits how long a client of the setup page can delay the page's shutdown.
	setupIOTimeout = 10 * time.Second
	// setupPollInterval is the time between checks of a join or of a certificate order.
	setupPollInterval = 25 * time.Millisecond
)

// ParseSettings returns the settings of a server: args, the settings file, the environment, and the
// choices made on the setup page.
func ParseSettings(args []string) (config.Config, []config.Warning, error) {
	return config.ParseWithSetup(args, os.Environ(), os.ReadFile, savedSettingsFile)
}

func savedSettingsFile(dataDir string) string { return setup.SettingsFile(vfs.OS(), dataDir) }

// NeedsSetup reports whether the server must start with StartWithSetup: cfg asks for the setup page
// and the server is not set up yet, or an attempt to set it up was interrupted.
func NeedsSetup(cfg config.Config) bool {
	isInterrupted := setup.PendingFile(vfs.OS(), cfg.DataDir) != ""
	return isInterrupted || len(cfg.SetupURLs) > 0 && savedSettingsFile(cfg.DataDir) == ""
}

// StartWithSetup serves the setup page until an operator has used it to start a node, and returns
// that node. It returns nil if the process is asked to stop first. The args are the arguments from
// which opts.Config was parsed, and announce receives the secret link to the page.
func StartWithSetup(opts Options, args []string, stopper *Stopper, announce func(link string)) (*Node, error) {
	if pending := setup.PendingFile(vfs.OS(), opts.Config.DataDir); pending != "" {
		n, err := resumeSetup(opts)
		if err != nil {
			return nil, fmt.Errorf("the setup of this server is unfinished (to keep it as it is, delete %s): %w", pending, err)
		}
		if n != nil {
			return n, nil
		}
		if opts.Config, _, err = ParseSettings(args); err != nil {
			return nil, err
		}
	}
	return serveSetupPage(opts, args, stopper, announce)
}

// resumeSetup finishes an attempt whose process was killed. If a cluster has added the node, it
// returns the running node. Otherwise it rolls the attempt back, and returns nil.
func resumeSetup(opts Options) (*Node, error) {
	dataDir := opts.Config.DataDir
	if len(opts.Config.SetupURLs) == 0 {
		return nil, fault.Errorf(fault.Invalid, "start it with --setup again")
	}
	if savedSettingsFile(dataDir) == "" {
		return nil, setup.RollBack(vfs.OS(), dataDir)
	}
	n, err := Start(opts)
	if err != nil {
		return nil, err
	}
	if opts.Config.Cluster.JoinURL != "" {
		_ = n.waitForJoin(context.Background(), setup.ResumeTimeout) // The node logs why it cannot join.
	}
	if n.Server.Cluster().IsSingleNode() {
		if err := n.Stop(); err != nil {
			return nil, err
		}
		return nil, setup.RollBack(vfs.OS(), dataDir)
	}
	if err := setup.Commit(vfs.OS(), dataDir); err != nil {
		return nil, errors.Join(err, n.Stop())
	}
	return n, nil
}

func serveSetupPage(opts Options, args []string, stopper *Stopper, announce func(link string)) (*Node, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var n *Node // set before started is closed
	started := make(chan struct{})
	start := func() (result setup.Result, err error) {
		if n, result, err = attemptSetup(ctx, opts, args); err == nil {
			close(started)
		}
		return result, err
	}
	hosts := append(machineAddresses(), "127.0.0.1")
	handler, err := setup.NewHandler(setup.Options{Config: opts.Config, FS: vfs.OS(), Hosts: hosts, Start: start})
	if err != nil {
		return nil, err
	}
	endpoint := opts.Config.SetupURLs[0]
	l, err := listen.TCP(endpoint.Address())
	if err != nil {
		return nil, fmt.Errorf("bind %s for the setup page: %w", endpoint, err)
	}
	endpoint.Port = l.Addr().(*net.TCPAddr).Port
	server := newSetupServer(handler, opts.Logs)
	serveErr := make(chan error, 1)
	go func() { serveErr <- server.Serve(l) }()
	announce(endpoint.String() + studio.Path + "#/setup?code=" + handler.Code())

	reason, err := stopper.wait(waitEvents{url: endpoint.String(), serveErr: serveErr, done: started})
	cancel()
	// Shutdown waits for a running attempt and its response. The attempt may still succeed.
	err = errors.Join(err, server.Shutdown(context.Background()))
	if n != nil && (reason != "" || err != nil) {
		return nil, errors.Join(err, n.Stop())
	}
	return n, err
}

func newSetupServer(handler http.Handler, logs slog.Handler) *http.Server {
	mux := http.NewServeMux()
	mux.Handle(studio.Path, studio.Handler())
	mux.HandleFunc("/setup", func(w http.ResponseWriter, r *http.Request) {
		// An attempt has its own timeouts. This call fails only if the client has disconnected.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Time{})
		handler.ServeHTTP(w, r)
	})
	return &http.Server{
		Handler:      mux,
		ReadTimeout:  setupIOTimeout,
		WriteTimeout: setupIOTimeout,
		ErrorLog:     slog.NewLogLogger(logs, slog.LevelDebug),
	}
}

// attemptSetup starts a node with the saved settings, as a restart would, and waits until it is
// usable. If it returns an error, the node is not running.
func attemptSetup(ctx context.Context, opts Options, args []string) (n *Node, result setup.Result, err error) {
	if opts.Config, _, err = ParseSettings(args); err != nil {
		return nil, result, err
	}
	n, err = Start(opts)
	if errcode.Of(err) == errcode.PortInUse {
		// The usual advice names --ServerUrl, which the setup page refuses.
		err = fault.Errorf(fault.Unavailable, "the address %s is already in use: choose another port",
			opts.Config.ServerURLs[0].Address())
	}
	if err != nil {
		return nil, result, err
	}
	if opts.Config.Cluster.JoinURL == "" {
		result, err = n.completeFirstNode(ctx)
	} else {
		result, err = n.completeJoin(ctx)
	}
	if err != nil {
		return nil, result, errors.Join(err, n.Stop())
	}
	result.URL = n.URL
	result.NodeTag = n.Server.NodeTag()
	return n, result, nil
}

// completeFirstNode returns the credentials with which an operator signs in and adds nodes.
func (n *Node) completeFirstNode(ctx context.Context) (result setup.Result, err error) {
	sec := n.Server.Security()
	if sec == nil {
		return setup.Result{JoinCommand: "rookery serve --join " + n.URL}, nil
	}
	if err := n.waitForPublicCertificate(ctx); err != nil {
		return result, err
	}
	_, token, err := sec.NewJoinToken(ctx, security.JoinToken{Name: "setup"}, security.JoinTokenLifetime)
	if err != nil {
		return result, err
	}
	result.JoinCommand = security.JoinCommand(n.URL, token)
	admin := access.Grant{Clearance: access.ClusterAdmin}
	key := security.APIKey{Grant: admin, Account: "setup", NotAfter: time.Now().Add(setup.KeyLifetime).UTC()}
	if _, result.APIKey, err = sec.Keys(access.Caller{Grant: admin}, "").Create(ctx, key); err != nil {
		return result, err
	}
	if result.AdminPFX, err = os.ReadFile(sec.FilePath(security.AdminPFXFile)); err != nil {
		return result, err
	}
	result.AuthorityPEM, err = os.ReadFile(sec.FilePath(security.AuthoritiesFile))
	return result, err
}

// completeJoin waits until the node has joined. Once the cluster has added the node, a failure is
// only a warning, because the files of a member must not be removed.
func (n *Node) completeJoin(ctx context.Context) (result setup.Result, err error) {
	err = n.waitForJoin(ctx, setup.JoinTimeout)
	if err != nil && n.Server.Cluster().IsSingleNode() {
		if refusal := n.Server.Membership().LastJoinRefusal(); refusal != nil {
			return result, fault.Errorf(fault.Unavailable, "%s", refusal.Text)
		}
		return result, fmt.Errorf("join the cluster: %w", err)
	}
	if err == nil {
		err = n.waitForPublicCertificate(ctx)
	}
	if err != nil {
		result.Warnings = []string{"The node was added, but is not ready yet, and keeps trying: " + err.Error()}
	}
	return result, nil
}

// waitForJoin waits until the node is a member of a cluster with other nodes. It fails early if the
// URL of the cluster is wrong.
func (n *Node) waitForJoin(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	c := n.Server.Cluster()
	return n.waitUntil(ctx, timeout, func() bool {
		if refusal := n.Server.Membership().LastJoinRefusal(); refusal != nil && isWrongURL(refusal.Text) {
			cancel(fault.Errorf(fault.Invalid, "%s", refusal.Text))
		}
		_, isMember := c.State().NodeByID(c.RaftID())
		return isMember && len(c.State().Nodes) > 1
	})
}

// isWrongURL reports whether a join was refused because its URL has the wrong scheme, or names this
// node or another program. Refusals arrive from other nodes as plain text.
func isWrongURL(refusal string) bool {
	causes := []string{errcode.PlainOnTLS.Code, errcode.TLSOnPlain.Code, "leads back to", "not come from a Rookery node"}
	return slices.ContainsFunc(causes, func(cause string) bool { return strings.Contains(refusal, cause) })
}

// waitForPublicCertificate waits until the node has an ACME certificate with all configured names,
// or until the first order fails. It returns at once if ACME is disabled.
func (n *Node) waitForPublicCertificate(ctx context.Context) error {
	cfg := n.Server.Config()
	if !cfg.Certificates.ACME.Enabled {
		return nil
	}
	sec := n.Server.Security()
	hasAllNames := func(c security.ServedCertificate) bool {
		isMissing := func(name string) bool { return c.Leaf.VerifyHostname(name) != nil }
		return c.Source == security.FromACME && !slices.ContainsFunc(cfg.Certificates.ACME.Names, isMissing)
	}
	err := n.waitUntil(ctx, setup.OrderTimeout, func() bool {
		return sec.OrderFailure() != "" || slices.ContainsFunc(sec.ServedCertificates(), hasAllNames)
	})
	if failure := sec.OrderFailure(); failure != "" {
		err = fault.Errorf(fault.Unavailable, "%s", failure)
	}
	if err != nil {
		return fmt.Errorf("order the public certificate: %w", err)
	}
	return nil
}

// waitUntil polls isDone until it returns true. It fails early if the node can never join.
func (n *Node) waitUntil(ctx context.Context, timeout time.Duration, isDone func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fault.Errorf(fault.Unavailable, "timed out after %s", timeout))
	defer cancel()
	ticker := time.NewTicker(setupPollInterval)
	defer ticker.Stop()
	for !isDone() {
		select {
		case <-ticker.C:
		case err := <-n.JoinFailed():
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
