package clusterapi

import (
	"cmp"
	"runtime"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getRoot identifies the product and lists useful links, which a browser shows at the server's URL.
// Anonymous callers do not get the version or the node's tag.
func (h *handler) getRoot(r *web.Request) error {
	r.Str(`{"Product":"Rookery"`)
	if !r.IsAnonymous() {
		r.Str(`,"Version":`)
		r.Quote(h.server.Version())
		r.Str(`,"NodeTag":`)
		r.Quote(h.server.NodeTag())
	}
	r.Str(`,"Links":["/openapi.json","/debug/routes","/databases","/build/version","/cluster/topology"]}`)
	return nil
}

// getBuildVersion returns the server version in the format that clients expect. It extends the
// object that writeBuildInfo writes, and therefore first removes that object's closing brace.
func (h *handler) getBuildVersion(r *web.Request) error {
	writeBuildInfo(r.Response)
	r.Buf = r.Buf[:len(r.Buf)-1]
	r.Str(`,"AssemblyVersion":"` + web.ProductVersion + `.0.0","Product":"Rookery","RookeryVersion":`)
	if r.IsAnonymous() {
		r.Quote(web.PublicVersion(h.server))
	} else {
		r.Quote(h.server.Version())
	}
	r.Str(`}`)
	return nil
}

// writeBuildInfo writes the object from which clients read the server's version. It contains the
// protocol version (see web.CompatibleVersion), not the Rookery release.
func writeBuildInfo(r *web.Response) {
	r.Str(`{"ProductVersion":"` + web.ProductVersion + `"`)
	r.IntField(`,"BuildVersion":`, web.BuildNumber)
	r.Str(`,"CommitHash":"rookery","FullVersion":"` + web.CompatibleVersion + `"}`)
}

// getHealth succeeds if the database is open and accepts writes, and the node has no disk problem
// that should send clients to another node.
func (h *handler) getHealth(r *web.Request) error {
	if err := h.monitor.DiskProblem(); err != nil {
		return err
	}
	if err := r.DB.CheckWritable(); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// writeGigabytes appends a size in GiB, the unit that clients expect.
func writeGigabytes(r *web.Response, bytes int64) {
	r.Str(strconv.FormatFloat(float64(bytes)/(1<<30), 'f', 1, 64))
}

// getNodeInfo describes this node.
func (h *handler) getNodeInfo(r *web.Request) error {
	st := h.server.Cluster().State()
	r.Str(`{"NodeTag":`)
	r.Quote(h.server.NodeTag())
	r.Str(`,"TopologyId":`)
	r.Quote(st.ClusterID)
	leadership := h.server.Cluster().Leadership()
	r.Str(`,"Certificate":null,"ClusterStatus":`)
	r.Quote(describeLeadership(st, leadership))
	r.IntField(`,"NumberOfCores":`, int64(runtime.NumCPU()))
	installed, usable := h.monitor.InstalledMemory(), h.monitor.MemoryLimit().Bytes
	r.Str(`,"InstalledMemoryInGb":`)
	writeGigabytes(r.Response, cmp.Or(installed, usable))
	r.Str(`,"UsableMemoryInGb":`)
	writeGigabytes(r.Response, usable)
	r.Str(`,"BuildInfo":`)
	writeBuildInfo(r.Response)
	r.Str(`,"OsInfo":{"Type":`)
	r.Quote(osType(r))
	r.Str(`},"ServerId":`)
	r.Quote(h.server.Cluster().NodeID())
	r.Str(`,"CurrentState":`)
	r.Quote(string(leadership.Role))
	r.Str(`,"ServerRole":`)
	r.Quote(roleName(st, h.server.NodeTag()))
	r.Str(`,"Production":`)
	r.Bool(h.server.Config().Production)
	r.Str(`,"HasFixedPort":true`)
	r.IntField(`,"ServerSchemaVersion":`, 1)
	r.Str(`}`)
	return nil
}

// osType names the operating system. The official clients decode the name as an enumeration, which
// has no values for other kinds of Unix.
func osType(r *web.Request) string {
	if !r.FromOfficialClient() {
		return runtime.GOOS
	}
	return cmp.Or(map[string]string{"windows": "Windows", "darwin": "MacOS"}[runtime.GOOS], "Linux")
}

// testDelayMax limits how long getTestDelay occupies a connection.
const testDelayMax = time.Minute

// getTestDelay responds after the requested delay, so that a client can test its timeouts.
func (h *handler) getTestDelay(r *web.Request) error {
	millis, err := r.IntParam("value", 0)
	if err != nil {
		return err
	}
	if int64(millis) > testDelayMax.Milliseconds() {
		return &web.InvalidError{What: "parameter value", Value: strconv.Itoa(millis), Want: "at most a minute, in milliseconds"}
	}
	timer := time.NewTimer(time.Duration(millis) * time.Millisecond)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-r.HTTP.Context().Done():
	case <-h.server.Closing():
	}
	r.NoContent()
	return nil
}
