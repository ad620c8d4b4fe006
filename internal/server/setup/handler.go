package setup

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
)

// Options configures a Handler.
type Options struct {
	Config config.Config // the settings with which the process was started
	FS     vfs.FS
	Hosts  []string // addresses of this machine, which the page suggests
	// Start starts the node with the saved settings. If it fails, it must leave no node running.
	// Calls do not overlap, and none follows a successful one.
	Start func() (Result, error)
}

// Result describes a node that has been set up.
type Result struct {
	URL, NodeTag string
	SettingsFile string
	Warnings     []string `json:",omitempty"` // steps that failed although the node runs

	// Only the first node of a cluster has a JoinCommand, and credentials if it is secured.
	JoinCommand  string `json:",omitempty"`
	APIKey       string `json:",omitempty"`
	AdminPFX     []byte `json:",omitempty"`
	AuthorityPEM []byte `json:",omitempty"`
}

// environment is the response to a GET request: the facts that the page cannot change.
type environment struct {
	Hosts            []string
	DataDir          string
	ACMEDirectory    string
	ChallengeAddress string // empty if the node has a DNS hook
}

// Handler serves the only route of the setup page. GET describes the server, and POST applies a
// Request. After one POST has succeeded, it refuses all requests.
type Handler struct {
	opts Options
	dir  directory
	code string
	used atomic.Bool // an attempt is running or has succeeded

	// needsRollBack is set while the directory may hold the files of a failed attempt. Only the
	// request that has set used accesses it.
	needsRollBack bool
}

// NewHandler returns a handler, or an error if the page must not be offered on this server.
func NewHandler(opts Options) (*Handler, error) {
	if err := checkConfig(opts.Config); err != nil {
		return nil, err
	}
	dir := directory{fs: opts.FS, path: opts.Config.DataDir}
	if err := dir.checkEmpty(); err != nil {
		return nil, err
	}
	return &Handler{opts: opts, dir: dir, code: rand.Text()}, nil
}

func checkConfig(c config.Config) error {
	switch {
	case c.Playground.Enabled:
		return invalid("a playground has no setup page")
	case c.RunInMemory:
		return invalid("the setup page cannot save its settings with RunInMemory")
	case len(c.Cluster.Seeds) > 0:
		return invalid("a node with Cluster.Seeds forms its cluster without the setup page")
	case len(c.SetupURLs) != 1 || c.SetupURLs[0].IsTLS() || !isLoopback(c.SetupURLs[0].Host):
		return invalid("the setting Setup.Url must be one http address on loopback: use an SSH tunnel from other machines")
	}
	// Any other source would override the saved settings, and so ignore the operator's choice.
	for _, key := range []string{modeKey, listenKey, publicKey, productionKey, accessKey, joinKey, namesKey, emailKey} {
		if origin := c.Origin(key); origin.Source != config.Default {
			return fault.Errorf(fault.Invalid, "the setup page chooses the setting %s (%s): remove it", key, origin)
		}
	}
	return nil
}

// Code returns the secret that each request must present as its bearer token.
func (h *Handler) Code() string { return h.code }

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case !isSameOrigin(r):
		sendError(w, http.StatusForbidden, "only the setup page on this machine may send this request")
	case subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+h.code)) != 1:
		sendError(w, http.StatusForbidden, "the setup code is wrong: open the link that the server printed at its last start")
	case r.Method != http.MethodGet && r.Method != http.MethodPost:
		w.Header().Set("Allow", "GET, POST")
		sendError(w, http.StatusMethodNotAllowed, "the method must be GET or POST")
	case r.Method == http.MethodGet && !h.used.Load():
		send(w, http.StatusOK, environment{
			Hosts:            h.opts.Hosts,
			DataDir:          h.dir.path,
			ACMEDirectory:    h.opts.Config.Certificates.ACME.Directory,
			ChallengeAddress: challengeAddress(h.opts.Config),
		})
	case r.Method == http.MethodPost && h.used.CompareAndSwap(false, true):
		result, err := h.apply(w, r)
		if err != nil {
			h.used.Store(false)
			sendError(w, http.StatusBadRequest, err.Error())
			return
		}
		send(w, http.StatusOK, result)
	default:
		sendError(w, http.StatusConflict, "the setup of this server is in progress or complete")
	}
}

// isSameOrigin reports whether r comes from the page itself, or not from a browser. The check of
// the host defeats DNS rebinding. It accepts any port, because a tunnel may change the port.
func isSameOrigin(r *http.Request) bool {
	own := url.URL{Scheme: "http", Host: r.Host}
	origin := r.Header.Get("Origin")
	site := r.Header.Get("Sec-Fetch-Site")
	return isLoopback(own.Hostname()) && (origin == "" || origin == own.String()) && (site == "" || site == "same-origin")
}

// apply makes one attempt. It saves the settings before the node starts, so that a node that
// crashes during the attempt restarts with the chosen security.
func (h *Handler) apply(w http.ResponseWriter, r *http.Request) (Result, error) {
	var request Request
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, requestBytesMax))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&request); err != nil {
		return Result{}, fmt.Errorf("read the request: %w", err)
	}
	settings, err := request.settings(h.opts.Config)
	if err != nil {
		return Result{}, err
	}
	if err := h.rollBack(); err != nil {
		return Result{}, fmt.Errorf("remove the files of the previous attempt: %w", err)
	}
	if h.needsRollBack, err = h.dir.create(settings); err != nil {
		return Result{}, errors.Join(err, h.rollBack())
	}
	result, err := h.opts.Start()
	if err != nil {
		return Result{}, errors.Join(err, h.rollBack())
	}
	result.SettingsFile = SettingsFile(h.dir.fs, h.dir.path)
	if err := Commit(h.dir.fs, h.dir.path); err != nil {
		warning := fmt.Sprintf("Before the next start, delete %s, and remove %s and %s from %s: %v",
			pendingName, joinKey, tokenKey, settingsName, err)
		result.Warnings = append(result.Warnings, warning)
	}
	return result, nil
}

// rollBack removes the files of this handler's failed attempt, if there are any. A disk error that
// fails an attempt often fails its rollback too, so the next attempt calls rollBack again.
func (h *Handler) rollBack() error {
	if !h.needsRollBack {
		return nil
	}
	err := RollBack(h.dir.fs, h.dir.path)
	h.needsRollBack = err != nil
	return err
}

func sendError(w http.ResponseWriter, status int, message string) {
	send(w, status, struct{ Message string }{message})
}

func send(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // This fails only if the client has disconnected.
}
