package packages

import (
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// service is a systemd unit that is installed under service.root. service.keys maps each key of the
// unit file, such as ExecStart, to its values, of which there are several if the key is repeated.
type service struct {
	root string
	keys map[string][]string
}

// readService parses a unit file. name is the file's path within the given root directory.
func readService(t *testing.T, root, name string) service {
	t.Helper()
	s := service{root, map[string][]string{}}
	for _, line := range readAssignments(t, filepath.Join(root, name)) {
		key, value, _ := strings.Cut(line, "=")
		s.keys[key] = append(s.keys[key], value)
	}
	return s
}

// readAssignments returns the lines of the form KEY=VALUE in a file. A missing file counts as
// empty.
func readAssignments(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile(name)
	if !os.IsNotExist(err) {
		must(t, err)
	}
	return regexp.MustCompile(`(?m)^\w+=.*`).FindAllString(string(text), -1)
}

// start starts the service as systemd would, and waits for its readiness notification. It does not
// apply the sandbox, that is, the restrictions in the unit file such as SystemCallFilter. wrapper
// is prepended to the command.
func (s service) start(t *testing.T, wrapper ...string) (stop func()) {
	t.Helper()
	owner := s.keys["User"][0] + ":" + s.keys["Group"][0]
	shInRoot(t, s.root, `cd /var/lib; mkdir -p -m "$1" $2; chown "$3" $2`, s.keys["StateDirectoryMode"][0], s.keys["StateDirectory"][0], owner)
	// The server sends its notification to this socket. The "@" makes it an abstract socket, which
	// is private to this network namespace.
	notifySocket, err := net.ListenPacket("unixgram", "@rookery-test")
	must(t, err)
	defer notifySocket.Close()

	args := slices.Concat(wrapper, []string{sh(t, "/", "command -v chroot"), "--userspec=" + owner, s.root}, strings.Fields(s.keys["ExecStart"][0]))
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = slices.Concat(s.keys["Environment"],
		readAssignments(t, s.root+strings.TrimPrefix(s.keys["EnvironmentFile"][0], "-")),
		[]string{"NOTIFY_SOCKET=@rookery-test"})
	stop = serve(t, cmd)

	must(t, notifySocket.SetDeadline(time.Now().Add(time.Minute)))
	message, err := io.ReadAll(io.LimitReader(notifySocket.(*net.UnixConn), int64(len("READY=1"))))
	if err != nil || string(message) != "READY=1" {
		t.Fatalf("the notification to systemd is %q, %v; want READY=1", message, err)
	}
	return stop
}

// expandSystemCalls expands a list such as "@privileged @resources" into the names of system calls.
func expandSystemCalls(t *testing.T, list string) (calls []string) {
	t.Helper()
	for name := range strings.FieldsSeq(list) {
		if name[0] != '@' {
			calls = append(calls, name)
			continue
		}
		calls = append(calls, expandSystemCalls(t, sh(t, "/", `systemd-analyze syscall-filter "$1" | tail -n +2 | grep -v '#'`, name))...)
	}
	return calls
}

func TestUnit_IsValidAndConfined(t *testing.T) {
	root := t.TempDir()
	sh(t, root, `dpkg-deb --extract "$1" .; for name in sysinit network-online; do echo '[Unit]' >usr/lib/systemd/system/$name.target; done`,
		packageFile(t, "*.deb"))
	if out := sh(t, root, `systemd-analyze verify --man=no --root="$PWD" rookery.service 2>&1`); out != "" {
		t.Errorf("systemd-analyze verify reported problems, want none:\n%s", out)
	}
	// With --threshold=15, systemd-analyze fails if it rates the service's exposure above 1.5, on a
	// scale from 0 (fully confined) to 10.
	t.Log(sh(t, root, `systemd-analyze security --offline=true --threshold=15 --root="$PWD" rookery.service | tail -n 1`))
}

// The sandbox cannot be applied without systemd. The test therefore runs the server under strace,
// and compares its system calls with the restrictions in the unit file. To cover as many calls as
// possible, the server uses TLS, encrypts its database, and gets the master key from another
// program. A few calls, such as mlock and execve, must be in the trace, which shows that these
// features have run.
//
// The unit's first SystemCallFilter line allows calls, and the second, which starts with "~",
// denies some.
func TestUnit_SandboxAllowsServerSystemCalls(t *testing.T) {
	root := newDebian(t)
	installDeb(t, root, packageFile(t, "*.deb"))
	shInRoot(t, root, `sed -i 's/^#ROOKERY_Setup_Mode/ROOKERY_Setup_Mode/' /etc/rookery/rookery.env
		printf '#!/bin/sh\nprintf %%032d 7\n' >/usr/local/bin/master-key; chmod 755 /usr/local/bin/master-key
		echo ROOKERY_Security_MasterKey_Exec=/usr/local/bin/master-key >>/etc/rookery/rookery.env`)
	s, trace := readService(t, root, debianUnit), filepath.Join(t.TempDir(), "trace")
	stop := s.start(t, sh(t, "/", "command -v strace"), "--follow-forks", "--interruptible=never", "--output="+trace)
	newTLSUser(t, root+"/var/lib/rookery", true).exercise(t, encryptedShop)
	stop()

	text, err := os.ReadFile(trace)
	must(t, err)
	_, calls, _ := strings.Cut(string(text), `execve("/usr/bin/rookery"`)
	findInTrace := func(pattern string) (all []string) {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(calls, -1) {
			all = append(all, match[1])
		}
		slices.Sort(all)
		return slices.Compact(all)
	}
	used := findInTrace(`(?m)^\d+ +(\w+)\(`)
	t.Logf("%d system calls: %s", len(used), used)
	wantContains(t, strings.Join(used, " "), "mlock", "execve", "accept4", "fallocate")
	allowed, denied := expandSystemCalls(t, s.keys["SystemCallFilter"][0]), expandSystemCalls(t, strings.TrimPrefix(s.keys["SystemCallFilter"][1], "~"))
	for _, call := range used {
		if !slices.Contains(allowed, call) || slices.Contains(denied, call) {
			t.Errorf("the server calls %s, which SystemCallFilter denies", call)
		}
	}
	wantContains(t, s.keys["RestrictAddressFamilies"][0], findInTrace(`socket\((AF_\w+)`)...)
	if executableMappings := findInTrace(`(PROT_WRITE\|PROT_EXEC|mprotect\(.*PROT_EXEC)`); executableMappings != nil {
		t.Errorf("the server uses %s, which MemoryDenyWriteExecute denies", executableMappings)
	}
	for _, name := range findInTrace(`openat\(AT_FDCWD, "([^"]+)", O_(?:RDWR|WRONLY)`) {
		if !strings.HasPrefix(name, "/var/lib/rookery") && name != os.DevNull {
			t.Errorf("the server writes %s, which ProtectSystem denies", name)
		}
	}
}
