package api

import (
	"cmp"
	"runtime"
	"strconv"

	"github.com/rookerydb/rookery/internal/server"
)

// What clients are told about the version. They switch features on by it, so it names the protocol that is spoken, while
// FullVersion of /build/version carries our own.
const (
	CompatibleVersion = "5.4.117"
	productVersion    = "5.4"
	buildNumber       = 54117
)

// publicVersion is the version for strangers. A secured server only names the protocol: the release would tell which known flaws it has.
func publicVersion(s *server.Server) string {
	if s.Security() != nil {
		return productVersion
	}
	return s.Version()
}

// isStranger tells whether the caller has no valid credentials. Only routes for anyone get such requests.
func (r *request) isStranger() bool { return !r.caller.May(anyUser, "") }

// getRoot tells a person with a browser where he is.
func (h *handler) getRoot(r *request) error {
	r.str(`{"Product":"Rookery"`)
	if !r.isStranger() {
		r.str(`,"Version":`)
		r.quote(h.server.Version())
		r.str(`,"NodeTag":`)
		r.quote(h.server.NodeTag())
	}
	r.str(`,"Links":["/openapi.json","/debug/routes","/databases","/build/version","/cluster/topology"]}`)
	return nil
}

// getBuildVersion answers in the shape that clients know.
func (h *handler) getBuildVersion(r *request) error {
	r.buildInfo()
	r.body = r.body[:len(r.body)-1]
	r.str(`,"AssemblyVersion":"` + productVersion + `.0.0","Product":"Rookery","RookeryVersion":`)
	if r.isStranger() {
		r.quote(publicVersion(h.server))
	} else {
		r.quote(h.server.Version())
	}
	r.str(`}`)
	return nil
}

func (r *reply) buildInfo() {
	r.str(`{"ProductVersion":"` + productVersion + `"`)
	r.member(`,"BuildVersion":`, buildNumber)
	r.str(`,"CommitHash":"rookery","FullVersion":"` + CompatibleVersion + `"}`)
}

// getRoutes lists every route with what it asks of its caller.
func (h *handler) getRoutes(r *request) error {
	r.str(`{"Routes":[`)
	for i, rt := range h.list {
		if i > 0 {
			r.str(`,`)
		}
		r.str(`{"Method":`)
		r.quote(rt.method)
		r.str(`,"Path":`)
		r.quote(rt.path)
		r.str(`,"Needs":`)
		r.quote(rt.needs.String())
		r.str(`}`)
	}
	r.str(`]}`)
	return nil
}

// diskHeader is in each response while the disk hangs, so that clients can tell a write that is stuck from one that is slow.
const diskHeader = "Rookery-Disk"

// getHealth says that the database is open and takes writes.
func (h *handler) getHealth(r *request) error {
	if err := h.server.DiskProblem(); err != nil {
		return err
	}
	if err := r.db.CanWrite(); err != nil {
		return err
	}
	r.noContent()
	return nil
}

// gigabytes appends a number of bytes in the unit that clients know.
func (r *reply) gigabytes(bytes int64) {
	r.str(strconv.FormatFloat(float64(bytes)/(1<<30), 'f', 1, 64))
}

// getNodeInfo describes this node.
func (h *handler) getNodeInfo(r *request) error {
	st := h.server.Cluster().State()
	r.str(`{"NodeTag":`)
	r.quote(h.server.NodeTag())
	r.str(`,"TopologyId":`)
	r.quote(st.ClusterID)
	lead := h.server.Cluster().Leadership()
	r.str(`,"Certificate":null,"ClusterStatus":`)
	r.quote(clusterStatus(st, lead))
	r.member(`,"NumberOfCores":`, int64(runtime.NumCPU()))
	installed, usable := h.server.InstalledMemory(), h.server.MemoryLimit().Bytes
	r.str(`,"InstalledMemoryInGb":`)
	r.gigabytes(cmp.Or(installed, usable))
	r.str(`,"UsableMemoryInGb":`)
	r.gigabytes(usable)
	r.str(`,"BuildInfo":`)
	r.buildInfo()
	r.str(`,"OsInfo":{"Type":`)
	r.quote(runtime.GOOS)
	r.str(`},"ServerId":`)
	r.quote(h.server.Cluster().NodeID())
	r.str(`,"CurrentState":`)
	r.quote(string(lead.Role))
	r.str(`,"ServerRole":`)
	r.quote(roleName(st, h.server.NodeTag()))
	r.str(`,"Production":`)
	r.bool(h.server.Config().Production)
	r.str(`,"HasFixedPort":true`)
	r.member(`,"ServerSchemaVersion":`, 1)
	r.str(`}`)
	return nil
}
