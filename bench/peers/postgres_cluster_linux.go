package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/bench/workload"
)

const (
	clusterStartTimeout = 2 * time.Minute // includes the replay of the log after a crash
	clusterStopTimeout  = time.Minute
	// readyPollInterval is the time between attempts to connect to a server that is starting. A
	// shorter interval would slow the start, because each attempt makes the server fork a process.
	readyPollInterval = 10 * time.Millisecond
)

// postgresCluster is a single PostgreSQL server and its data directory (a "database cluster" in
// PostgreSQL's terms).
type postgresCluster struct {
	bin         string // directory of the PostgreSQL binaries
	dir         string
	port        int
	cgroup      workload.Cgroup
	procAttr    *syscall.SysProcAttr // selects the user that the server runs as
	cmd         *exec.Cmd
	exited      chan struct{} // closed when cmd has exited
	startupTime time.Duration
}

// settings returns a configuration that follows the PostgreSQL manual's advice for a nearly
// dedicated machine. All durability settings are on, as they are by default. Shared memory is of
// type sysv because the kernel reports the usage of that type, but not of the default type.
func (cl *postgresCluster) settings() []string {
	var machine syscall.Sysinfo_t
	_ = syscall.Sysinfo(&machine) // on failure the size stays zero, and the minimum sizes apply
	memoryMiB := int64(machine.Totalram) * int64(machine.Unit) >> 20
	if cl.cgroup.LimitBytes > 0 {
		memoryMiB = cl.cgroup.LimitBytes >> 20
	}
	return []string{
		"listen_addresses=127.0.0.1", "port=" + strconv.Itoa(cl.port), "unix_socket_directories=", "ssl=off",
		"max_connections=200",
		fmt.Sprintf("shared_buffers=%dMB", max(128, memoryMiB/4)),
		fmt.Sprintf("effective_cache_size=%dMB", max(256, memoryMiB/2)),
		"max_wal_size=4GB", "checkpoint_timeout=15min",
		"random_page_cost=1.1", "jit=off",
		"fsync=on", "synchronous_commit=on", "full_page_writes=on",
		"shared_memory_type=sysv",
	}
}

// newPostgresCluster initializes a cluster in dir and starts it. PostgreSQL refuses to run as root,
// so under root the server runs as the user "postgres", which the distribution's package creates.
func newPostgresCluster(dir string, cgroup workload.Cgroup) (*postgresCluster, error) {
	bin, err := postgresBinDir()
	if err != nil {
		return nil, err
	}
	return newPostgresClusterFrom(bin, dir, cgroup)
}

// newPostgresClusterFrom is like newPostgresCluster, with the programs in the directory bin.
func newPostgresClusterFrom(bin, dir string, cgroup workload.Cgroup) (cl *postgresCluster, err error) {
	cl = &postgresCluster{bin: bin, dir: dir, cgroup: cgroup, procAttr: &syscall.SysProcAttr{}}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if os.Getuid() == 0 {
		if err := cl.usePostgresUser(); err != nil {
			return nil, err
		}
	}
	if cl.port, err = freePort(); err != nil {
		return nil, err
	}
	out, err := cl.command("initdb", "--pgdata="+dir, "--username=bench", "--auth=trust", "--encoding=UTF8", "--no-locale").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("initdb: %w: %s", err, out)
	}
	return cl, cl.start()
}

// postgresBinDir returns the binary directory of the PostgreSQL on PATH, or else of the newest one
// that Debian's packages have installed.
func postgresBinDir() (string, error) {
	if name, err := exec.LookPath("initdb"); err == nil {
		name, err = filepath.EvalSymlinks(name)
		return filepath.Dir(name), err
	}
	paths, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(paths) == 0 {
		return "", &notInstalledError{message: "PostgreSQL is not on this machine; to install it: apt-get install postgresql"}
	}
	version := func(path string) (v float64) {
		_, _ = fmt.Sscanf(path, "/usr/lib/postgresql/%f/", &v) // any other name counts as version 0
		return v
	}
	newest := slices.MaxFunc(paths, func(a, b string) int { return cmp.Compare(version(a), version(b)) })
	return filepath.Dir(newest), nil
}

// usePostgresUser makes the server run as the user "postgres". That user gets ownership of the data
// directory, and permission to traverse its parent.
func (cl *postgresCluster) usePostgresUser() error {
	u, err := user.Lookup("postgres")
	if err != nil {
		return err
	}
	uid, err := strconv.ParseUint(u.Uid, 10, 32)
	if err != nil {
		return err
	}
	gid, err := strconv.ParseUint(u.Gid, 10, 32)
	if err != nil {
		return err
	}
	cl.procAttr.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return errors.Join(os.Chown(cl.dir, int(uid), int(gid)), os.Chmod(filepath.Dir(cl.dir), 0o711))
}

func (cl *postgresCluster) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(cl.bin, name), args...)
	cmd.Dir, cmd.SysProcAttr = cl.dir, cl.procAttr
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	return cmd
}

// runClient runs a PostgreSQL client program against the server, as the user that runs the
// benchmark.
func (cl *postgresCluster) runClient(name string, args ...string) error {
	args = append([]string{"--host=127.0.0.1", "--port=" + strconv.Itoa(cl.port), "--username=bench"}, args...)
	if out, err := exec.Command(filepath.Join(cl.bin, name), args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

// start starts the server and waits until it accepts connections.
func (cl *postgresCluster) start() error {
	args := []string{"-D", cl.dir}
	for _, setting := range cl.settings() {
		args = append(args, "-c", setting)
	}
	var stderr bytes.Buffer // read only after the server has exited
	cl.cmd, cl.exited = cl.command("postgres", args...), make(chan struct{})
	cl.cmd.Stderr = &stderr
	began := time.Now()
	if err := cl.cgroup.Start(cl.cmd); err != nil {
		return err
	}
	go func(cmd *exec.Cmd, exited chan struct{}) {
		_ = cmd.Wait() // stderr has the reason for the exit
		close(exited)
	}(cl.cmd, cl.exited)
	ticker := time.NewTicker(readyPollInterval)
	defer ticker.Stop()
	for {
		conn, err := cl.dial()
		if err == nil {
			cl.startupTime = time.Since(began)
			return conn.Close(context.Background())
		}
		if time.Since(began) > clusterStartTimeout {
			return errors.Join(fmt.Errorf("postgres is not accepting connections: %w", err), cl.Close())
		}
		select {
		case <-cl.exited:
			return fmt.Errorf("postgres ended: %s", stderr.String())
		case <-ticker.C:
		}
	}
}

func (cl *postgresCluster) dial() (*pgconn.PgConn, error) {
	return pgconn.Connect(context.Background(), fmt.Sprintf("host=127.0.0.1 port=%d user=bench dbname=postgres sslmode=disable", cl.port))
}

// StartupTime returns how long the server took to accept connections. It does not include initdb.
func (cl *postgresCluster) StartupTime() time.Duration { return cl.startupTime }

// PID returns the ID of the process that starts all other processes of the server.
func (cl *postgresCluster) PID() int { return cl.cmd.Process.Pid }

// Memory returns the private memory of all server processes plus their shared memory.
func (cl *postgresCluster) Memory() (int64, bool) {
	private, ok := workload.MemoryOf(cl.cmd.Process.Pid)
	shared, err := sharedMemory(cl.cmd.Process.Pid)
	return private + shared, ok && err == nil
}

// sharedMemory returns the resident size of the System V segments that process pid created.
func sharedMemory(pid int) (total int64, err error) {
	f, err := os.Open("/proc/sysvipc/shm")
	if err != nil {
		return 0, err
	}
	defer f.Close()
	// columns: key shmid perms size cpid lpid nattch uid gid cuid cgid atime dtime ctime rss swap
	const creatorPIDColumn, rssColumn = 4, 14
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) <= rssColumn || fields[creatorPIDColumn] != strconv.Itoa(pid) {
			continue
		}
		bytes, err := strconv.ParseInt(fields[rssColumn], 10, 64)
		if err != nil {
			return 0, err
		}
		total += bytes
	}
	return total, nil
}

// Close stops the server without a clean shutdown, since its files are not needed afterwards.
func (cl *postgresCluster) Close() error { return cl.crash() }

// crash stops the server without a checkpoint.
func (cl *postgresCluster) crash() error { return cl.stopWith(syscall.SIGQUIT) }

// Stop disconnects the clients, and stops the server after a checkpoint.
func (cl *postgresCluster) Stop() error { return cl.stopWith(syscall.SIGINT) }

func (cl *postgresCluster) stopWith(signal syscall.Signal) error {
	_ = cl.cmd.Process.Signal(signal) // the process may have exited already
	select {
	case <-cl.exited:
		return nil
	case <-time.After(clusterStopTimeout):
		_ = cl.cmd.Process.Kill()
		<-cl.exited
		return fmt.Errorf("postgres did not exit on the signal %q, and was killed", signal)
	}
}

// freePort returns a port that was free at the time of the call.
func freePort() (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	_, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}
