package packages

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

// container emulates a container. It is an unpacked image: its root file system, and the
// configuration that skopeo prints for it.
type container struct {
	root   string
	Config struct {
		User, WorkingDir     string
		Entrypoint, Cmd, Env []string
		Volumes              map[string]struct{}
		Healthcheck          struct{ Test []string }
	}
}

// unpack unpacks the image. skopeo reads the archive both as an OCI and as a Docker archive, and
// skopeo and umoci verify the digests.
func unpack(t *testing.T) container {
	t.Helper()
	dir := t.TempDir()
	c := container{root: dir + "/bundle/rootfs"}
	must(t, json.Unmarshal([]byte(sh(t, dir, `ln -s "$1" image.tar
		skopeo --insecure-policy copy --quiet docker-archive:image.tar:rookery:latest dir:docker
		skopeo --insecure-policy copy --quiet oci-archive:image.tar:latest oci:oci:latest
		umoci unpack --image oci:latest bundle >&2
		skopeo inspect --config --raw oci-archive:image.tar`, packageFile(t, "*.oci.tar"))), &c))
	return c
}

// command returns a command that runs in the container, with additional environment variables.
func (c container) command(t *testing.T, args []string, env ...string) *exec.Cmd {
	t.Helper()
	var credential syscall.Credential
	if _, err := fmt.Sscanf(c.Config.User, "%d:%d", &credential.Uid, &credential.Gid); err != nil || credential.Uid == 0 {
		t.Fatalf("the image's user is %q, want a non-root uid:gid", c.Config.User)
	}
	return &exec.Cmd{
		Path: args[0], Args: args, Dir: c.Config.WorkingDir, Env: slices.Concat(c.Config.Env, env),
		SysProcAttr: &syscall.SysProcAttr{Chroot: c.root, Credential: &credential},
	}
}

// startServer runs the image's default command, with additional environment variables. It checks
// that the image's health check fails before the server has started, and passes afterwards. The
// first word of Healthcheck.Test is the keyword CMD, and the rest is the command.
func (c container) startServer(t *testing.T, env ...string) (stop func()) {
	t.Helper()
	healthCheck := func() ([]byte, error) { return c.command(t, c.Config.Healthcheck.Test[1:], env...).CombinedOutput() }
	if out, err := healthCheck(); err == nil {
		t.Errorf("the health check passed without a server, want a failure: %s", out)
	}
	stop = serve(t, c.command(t, slices.Concat(c.Config.Entrypoint, c.Config.Cmd), env...))
	if out, err := healthCheck(); err != nil {
		t.Errorf("the health check failed while the server runs: %v: %s", err, out)
	}
	return stop
}

// By default the image's server uses TLS, and refuses a client without a certificate. The test then
// replaces the container: it unpacks the image again, and moves only the volume directories over
// from the first container. The data and the certificates must still be there.
func TestImage_StartsSecuredAndKeepsItsDataInVolumes(t *testing.T) {
	first := unpack(t)
	stop := first.startServer(t)
	dataDir := first.root + first.Config.WorkingDir
	newTLSUser(t, dataDir, false).wantStatus(t, http.StatusForbidden, "GET", "/databases", "")
	admin := newTLSUser(t, dataDir, true)
	admin.exercise(t, encryptedShop)
	stop()

	second := unpack(t)
	for volume := range first.Config.Volumes {
		must(t, os.Remove(second.root+volume))
		must(t, os.Rename(first.root+volume, second.root+volume))
	}
	second.startServer(t, "ROOKERY_PublicServerUrl=https://localhost:8080")
	admin.wantShopData(t)
}

func TestImage_RequiresOptInForPlainHTTP(t *testing.T) {
	c := unpack(t)
	unsecured := []string{"ROOKERY_Setup_Mode=Unsecured", "ROOKERY_ServerUrl=http://0.0.0.0:8080"}
	out, err := c.command(t, slices.Concat(c.Config.Entrypoint, c.Config.Cmd), unsecured...).CombinedOutput()
	if err == nil {
		t.Error("an unsecured server started on a public address without the opt-in, want an error")
	}
	wantContains(t, string(out), "Security.UnsecuredAccessAllowed")
	c.startServer(t, append(unsecured, "ROOKERY_Security_UnsecuredAccessAllowed=PublicNetwork")...)
	plainUser.exercise(t, plainShop)
}

func TestImage_HasRootCertificatesAndLicenses(t *testing.T) {
	root := unpack(t).root
	text, err := os.ReadFile(root + "/etc/ssl/certs/ca-certificates.crt")
	if err != nil || !x509.NewCertPool().AppendCertsFromPEM(text) {
		t.Errorf("the image has no root certificates: %v", err)
	}
	wantContains(t, sh(t, root, "cat usr/share/doc/rookery/copyright"), "Apache License")
}
