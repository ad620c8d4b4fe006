package packages

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

const module = "github.com/rookerydb/rookery"

// The scratch repository has this tag, followed by one commit. Both commits have this time.
const (
	tag        = "v0.3.9"
	commitTime = "2026-01-31T12:00:00Z"
)

var (
	debianRoot = os.Getenv("ROOKERY_DEBIAN") // root file system of Debian, from make packages-test; see newDebian
	scratchDir string                        // directory that exists for the whole test run
)

func TestMain(m *testing.M) {
	if debianRoot == "" {
		fmt.Fprintln(os.Stdout, "skipped: run make packages-test")
		return
	}
	err := setUpNetworkNamespace()
	if err == nil {
		scratchDir, err = os.MkdirTemp("", "rookery-packages-")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(scratchDir)
	m.Run()
}

// setUpNetworkNamespace checks that the network namespace has no addresses yet, which shows that it
// is a new one. The tests' servers use their default ports, and must not collide with other
// processes. setUpNetworkNamespace then brings up the loopback interface.
func setUpNetworkNamespace() error {
	if addresses, err := net.InterfaceAddrs(); err != nil || len(addresses) > 0 {
		return fmt.Errorf("these tests need an empty network namespace, but found addresses %v (%w)", addresses, err)
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	loopback, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	loopback.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, loopback)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sh runs a script in dir, with args as $1, $2 and so on, and returns its standard output.
func sh(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "GOPROXY=off", "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin:/usr/bin:/bin")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s%s", script, args, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func wantContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("want %q in the output, got:\n%.3000s", part, text)
		}
	}
}

var checkoutOnce sync.Once

// checkout returns a scratch repository with the current sources, which all tests share. The first
// call creates it, and builds the installation packages in its directory bin/packages. version is
// the pseudo-version that Go derives for the commit after the tag: the next patch version,
// commitTime, and the start of the commit's hash.
func checkout(t *testing.T) (dir, version string) {
	t.Helper()
	dir = filepath.Join(scratchDir, "checkout")
	checkoutOnce.Do(func() {
		sh(t, "../..", `mkdir "$1"
			git ls-files -z --cached --others --exclude-standard | tar --create --null --ignore-failed-read --files-from - | tar --extract --directory "$1"
			cd "$1"
			export GIT_CONFIG_GLOBAL=/dev/null GIT_{AUTHOR,COMMITTER}_NAME=Test GIT_{AUTHOR,COMMITTER}_EMAIL=test@example.com GIT_{AUTHOR,COMMITTER}_DATE=$3
			git init -q && git add -A && git commit -qm first && git tag "$2" && git commit -qm second --allow-empty
			make deb tar image systemd`, dir, tag, commitTime)
	})
	return dir, "v0.3.10-0.20260131120000-" + sh(t, dir, "git rev-parse HEAD")[:12]
}

// packageFile returns the one file in the checkout's bin/packages that matches pattern.
func packageFile(t *testing.T, pattern string) string {
	t.Helper()
	dir, _ := checkout(t)
	names, err := filepath.Glob(filepath.Join(dir, "bin/packages", pattern))
	if err != nil || len(names) != 1 {
		t.Fatalf("%s: got %v, %v; want one file", pattern, names, err)
	}
	return names[0]
}

// newDebian returns the root directory of a fresh Debian system.
func newDebian(t *testing.T) string {
	t.Helper()
	root := filepath.Join(t.TempDir(), "root")
	sh(t, "/", `cp -a "$1" "$2"`, debianRoot, root)
	return root
}

// shInRoot is like sh, but runs the script in a chroot.
func shInRoot(t *testing.T, root, script string, args ...string) string {
	t.Helper()
	return sh(t, "/", `exec chroot "$@"`,
		append([]string{root, "/usr/bin/env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "bash", "-euc", script, "bash"}, args...)...)
}
