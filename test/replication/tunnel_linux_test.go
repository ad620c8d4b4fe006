package replication_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/test/thirdparty"
)

const sshd = "/usr/sbin/sshd" // sshd must be started by its absolute path

// startSSH starts an SSH server on loopback. It returns a directory with an ssh wrapper that
// connects to that server in place of outer.example.com.
func startSSH(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	inDir := func(name string) string { return filepath.Join(dir, name) }
	for _, key := range []string{"host", "id"} {
		runProgram(t, "", "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", inDir(key))
	}
	if os.Geteuid() == 0 {
		must(t, os.MkdirAll("/run/sshd", 0o755)) // sshd refuses to start without it
	}
	address, stop := thirdparty.Start(t, func(port string) *exec.Cmd {
		return exec.Command(sshd, "-D", "-e", "-f", os.DevNull, "-h", inDir("host"), "-o", "ListenAddress=127.0.0.1:"+port,
			"-o", "AuthorizedKeysFile="+inDir("id.pub"),
			"-o", "StrictModes=no", "-o", "PidFile=none", "-o", "PasswordAuthentication=no", "-o", "KbdInteractiveAuthentication=no")
	})
	t.Cleanup(func() { stop() })
	hostKey, err := os.ReadFile(inDir("host.pub"))
	must(t, err)
	ssh, err := exec.LookPath("ssh")
	must(t, err)
	for name, text := range map[string]string{
		"known_hosts": "outer " + string(hostKey),
		"config": fmt.Sprintf("HostName 127.0.0.1\nPort %s\nHostKeyAlias outer\nUserKnownHostsFile %q\nIdentityFile %q\nIdentitiesOnly yes\nBatchMode yes\n",
			addressPort(address), inDir("known_hosts"), inDir("id")),
		"ssh": fmt.Sprintf("#!/bin/sh\nexec %s -F %q \"$@\"\n", ssh, inDir("config")),
	} {
		must(t, os.WriteFile(inDir(name), []byte(text), 0o700))
	}
	return dir
}

func addressPort(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer func() { must(t, l.Close()) }()
	return addressPort(l.Addr().String())
}

// startBehindTunnel starts a secured server that listens on 127.0.0.1, but announces the address
// 127.0.0.2. The other server may not connect to that address (see loopbackOnlyArgs), so it cannot
// bypass the tunnel.
func startBehindTunnel(t *testing.T) *server {
	t.Helper()
	url := "https://127.0.0.1:" + freePort(t)
	s := startServer(t, nil, append(loopbackOnlyArgs, "--secure", "--ServerUrl="+url, "--PublicServerUrl=https://127.0.0.2:8080")...)
	s.URL, s.shopURL = url, url+"/Shop"
	return s.createShop()
}

// The test runs the shell blocks of docs/operate/network.md. The first line of a block marks it as
// the command that opens the tunnel ("# tunnel"), or names the side on which it runs ("# inner" or
// "# outer"). Unlike the manual, the test uses other ports, and both sides share a directory
// instead of copying files. It does not run in parallel, so that its ports stay free while the
// tunnel is down.
func TestTunnel_WorksAsDocumented(t *testing.T) {
	skipUnlessInstalled(t, "ssh", "ssh-keygen", sshd)
	dir := startSSH(t)
	must(t, os.Symlink(binary(t), filepath.Join(dir, "rookery")))
	inner, outer := startBehindTunnel(t), startBehindTunnel(t)
	ports := strings.NewReplacer(":18080", ":"+freePort(t), ":18443", ":"+freePort(t), ":8080", ":"+addressPort(inner.URL), ":8443", ":"+addressPort(outer.URL))
	shell := func(script, cert string) *exec.Cmd {
		cmd := exec.Command("sh", "-ec", ports.Replace(script))
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "ROOKERY_CERT=" + cert}
		return cmd
	}
	var openTunnel func() (kill func())
	var kill func()
	for _, block := range codeBlocks(t, "sh") {
		heading, script, _ := strings.Cut(block, "\n")
		if heading == "# tunnel" {
			openTunnel = func() func() {
				tunnel := shell("exec "+script, "")
				tunnel.Stderr = t.Output()
				must(t, tunnel.Start())
				kill := sync.OnceFunc(func() {
					_ = tunnel.Process.Kill() // fails if the process has already exited
					_ = tunnel.Wait()
				})
				t.Cleanup(kill)
				return kill
			}
			kill = openTunnel()
		} else if out, err := shell(script, map[string]*server{"# inner": inner, "# outer": outer}[heading].cert).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	inner.put("1", "out", "gone")
	outer.put("1", "in")
	outer.awaitValue("1", "out", "gone")
	inner.awaitValue("1", "in")

	kill()
	inner.put("2", "out")
	inner.run("document", "delete", inner.shopURL, "gone")
	outer.put("2", "in")
	inner.awaitStatus("connection refused")
	outer.awaitStatus("connection refused")
	openTunnel()
	outer.awaitValue("2", "out")
	outer.awaitValue("", "gone")
	inner.awaitValue("2", "in")
}
