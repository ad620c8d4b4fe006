//go:build operations

package operations_test

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// imageUser and imageEnv repeat the configuration in packaging/image.go.
const imageUser = 65532

var imageEnv = []string{
	"ROOKERY_Setup_Mode=Secured", "ROOKERY_DataDir=/var/lib/rookery", "ROOKERY_Backup_LocalRootPath=/var/lib/rookery-backups",
}

// containerHost imitates a container engine. It is a network namespace with a bridge, and without a
// route to the machine's own network. Its commands run in dir, and inherit only PATH.
type containerHost struct {
	t          *testing.T
	netns, dir string
	containers []*container
}

func newContainerHost(t *testing.T) *containerHost {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	h := &containerHost{t: t, dir: t.TempDir()}
	h.netns = h.addNamespace()
	h.run("sh", "-ec", "ip link add br0 type bridge; ip addr add 10.99.0.1/24 dev br0; ip link set br0 up")
	return h
}

func (h *containerHost) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *containerHost) addNamespace() string {
	name := "rookery-" + rand.Text()[:8]
	h.output(exec.Command("ip", "netns", "add", name))
	h.t.Cleanup(func() { h.output(exec.Command("ip", "netns", "delete", name)) })
	h.output(exec.Command("ip", "-n", name, "link", "set", "lo", "up"))
	return name
}

func (h *containerHost) commandIn(netns string, args ...string) *exec.Cmd {
	cmd := exec.Command("ip", append([]string{"netns", "exec", netns}, args...)...)
	cmd.Dir = h.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + h.dir}
	return cmd
}

func (h *containerHost) command(args ...string) *exec.Cmd { return h.commandIn(h.netns, args...) }

func (h *containerHost) output(cmd *exec.Cmd) string {
	h.t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		h.t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

func (h *containerHost) run(args ...string) string {
	h.t.Helper()
	return h.output(h.command(args...))
}

func (h *containerHost) runJSON(result any, args ...string) {
	h.t.Helper()
	h.must(json.Unmarshal([]byte(h.run(args...)), result))
}

// await repeats a command until its output contains want.
func (h *containerHost) await(want string, command func() *exec.Cmd) {
	h.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; <-time.After(200 * time.Millisecond) {
		out, _ := command().CombinedOutput()
		if strings.Contains(string(out), want) {
			return
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("%s: got %s, want %q", command(), out, want)
		}
	}
}

// start runs cmd in the background. The end of its output is logged if the test fails.
func (h *containerHost) start(cmd *exec.Cmd) (kill func()) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	h.must(cmd.Start())
	kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	h.t.Cleanup(func() {
		if kill(); h.t.Failed() {
			h.t.Logf("%s:\n%s", cmd, out.Bytes()[max(0, out.Len()-3000):])
		}
	})
	return kill
}

// container has its own network namespace and root directory. Its volumes are plain directories.
type container struct {
	host                  *containerHost
	name, ip, netns, root string
	env, args             []string
	kill                  func()
}

// addContainer creates a container that the others reach under the given DNS name.
func (h *containerHost) addContainer(name string) *container {
	number := len(h.containers) + 2
	c := &container{host: h, name: name, ip: fmt.Sprint("10.99.0.", number), netns: h.addNamespace(), root: h.t.TempDir()}
	h.run("sh", "-ec", `ip link add $0 type veth peer name eth0 netns $1; ip link set $0 master br0 up
		ip -n $1 addr add $2/24 dev eth0; ip -n $1 link set eth0 up`, fmt.Sprint("veth", number), c.netns, c.ip)
	h.must(os.Chmod(c.root, 0o755))
	c.copyFile(rookeryBinary(), "/usr/bin/rookery")
	h.containers = append(h.containers, c)
	hosts := "127.0.0.1 localhost\n"
	for _, other := range h.containers {
		hosts += other.ip + " " + other.name + "\n"
	}
	for _, other := range h.containers {
		other.writeFile("/etc/hosts", []byte(hosts), 0o644)
	}
	return c
}

// writeFile creates a file that belongs to root and the container's group.
func (c *container) writeFile(path string, data []byte, mode fs.FileMode) {
	c.host.must(os.MkdirAll(filepath.Dir(c.root+path), 0o755))
	c.host.must(os.WriteFile(c.root+path, data, mode))
	c.host.must(os.Chown(c.root+path, 0, imageUser))
}

// copyFile copies a file with its mode, and gives it to the container's user.
func (c *container) copyFile(source, path string) {
	c.host.must(os.MkdirAll(filepath.Dir(c.root+path), 0o755))
	c.host.output(exec.Command("cp", "-p", source, c.root+path))
	c.host.must(os.Chown(c.root+path, imageUser, imageUser))
}

// resetVolume makes path an empty directory that the container can write to.
func (c *container) resetVolume(path string) {
	c.host.must(os.RemoveAll(c.root + path))
	c.host.must(os.MkdirAll(c.root+path, 0o755))
	c.host.must(os.Chown(c.root+path, imageUser, imageUser))
}

func (c *container) command(args ...string) *exec.Cmd {
	chroot := []string{"chroot", fmt.Sprintf("--userspec=%d:%[1]d", imageUser), c.root, "/usr/bin/rookery"}
	cmd := c.host.commandIn(c.netns, append(chroot, args...)...)
	cmd.Env = slices.Concat(cmd.Env, imageEnv, c.env)
	return cmd
}

func (c *container) run(args ...string) string {
	c.host.t.Helper()
	return c.host.output(c.command(args...))
}

func (c *container) await(want string, args ...string) {
	c.host.t.Helper()
	c.host.await(want, func() *exec.Cmd { return c.command(args...) })
}

func (c *container) start() { c.kill = c.host.start(c.command(c.args...)) }

func (c *container) url() string { return "https://" + c.name + ":8080" }

// awaitProbe requests path as a kubelet does, by IP address and without verifying the server.
func (c *container) awaitProbe(path string, status int) {
	c.host.t.Helper()
	c.host.await(fmt.Sprint("status ", status), func() *exec.Cmd {
		return c.host.command("curl", "-sk", "-m", "2", "-w", "status %{http_code}", "https://"+c.ip+":8080"+path)
	})
}

// startCluster starts the first seed last, and checks that all nodes are ready within 15 seconds.
func (h *containerHost) startCluster(members []*container, readinessPath string) {
	h.t.Helper()
	start := time.Now()
	for _, c := range slices.Backward(members) {
		c.start()
	}
	for _, c := range members {
		c.awaitProbe(readinessPath, 200)
	}
	h.t.Logf("the cluster was ready after %v", time.Since(start))
	if time.Since(start) > 15*time.Second {
		h.t.Error("want at most 15s")
	}
}

// createShop creates a database, and waits until each member has its document. c is the client.
func (c *container) createShop(members []*container) {
	c.run("database", "create", members[1].url()+"/Shop", "--replicas", "3", "--encrypted")
	c.writeFile("/user.json", []byte(`{"Name": "Ada"}`), 0o644)
	c.run("document", "put", members[1].url()+"/Shop", "users/1", "/user.json", "--collection", "Users")
	for _, member := range members {
		c.await("Ada", "document", "get", member.url()+"/Shop", "users/1")
	}
}
