package nodes

import (
	"debug/buildinfo"
	_ "embed" // for smallDisk
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/slowfs"
)

// smallMemoryMiB is the memory of a small machine.
const smallMemoryMiB = 512

// smallDisk describes the disk of a small machine, as a file for ROOKERY_TEST_FAULTS. "make
// small-clients" uses the same file.
//
//go:embed small_disk.json
var smallDisk []byte

// SmallProfile confines server processes on Linux to the resources of a small machine. Each process
// gets 512 MiB of memory, one core, and its own disk that writes 5 MB/s and takes 20 ms for a sync.
// The core is as fast as the cores of the host. The profile needs no privileges.
type SmallProfile struct {
	t          *testing.T
	faultsFile string
}

// NewSmallProfile returns a profile that is valid until the test ends.
func NewSmallProfile(t *testing.T) *SmallProfile {
	t.Helper()
	p := &SmallProfile{t: t, faultsFile: filepath.Join(t.TempDir(), "faults.json")}
	p.writeFaults(smallDisk)
	return p
}

// Command returns a command that runs a server within the profile. The binary must have been built
// with the tag "faults", which adds the simulated disk.
func (p *SmallProfile) Command(binary string, args ...string) *exec.Cmd {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		p.t.Fatal(err)
	}
	if !strings.Contains(info.String(), "faults") {
		p.t.Fatalf("the small profile needs the build tag faults, which %s lacks", binary)
	}
	// The kernel enforces the limit on private memory. It does not count mapped files.
	cmd := exec.Command("prlimit", fmt.Sprint("--data=", smallMemoryMiB<<20),
		"env", "GOMAXPROCS=1", "ROOKERY_TEST_FAULTS="+p.faultsFile, binary)
	cmd.Args = append(cmd.Args, args...)
	cmd.Args = append(cmd.Args, fmt.Sprint("--Memory.LimitInMb=", smallMemoryMiB))
	return cmd
}

// SetDiskSpeed changes the disks of all processes. A running process notices within 100 ms.
func (p *SmallProfile) SetDiskSpeed(speed slowfs.Speed) {
	text, err := json.Marshal(Object{"DiskSpeed": speed})
	if err != nil {
		p.t.Fatal(err)
	}
	p.writeFaults(text)
}

func (p *SmallProfile) writeFaults(text []byte) {
	if err := os.WriteFile(p.faultsFile, text, 0o600); err != nil {
		p.t.Fatal(err)
	}
}
