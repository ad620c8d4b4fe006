package netns

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// deviceName is the name of the network interface in each namespace.
const deviceName = "lab0"

// Host is a network namespace with one IPv4 address.
type Host struct {
	addr  netip.Addr
	calls chan func()
}

// serve runs the calls of Do on one thread. It never unlocks the thread, so that the runtime does
// not reuse it for goroutines that belong in another namespace.
func (h *Host) serve() {
	runtime.LockOSThread()
	for call := range h.calls {
		call()
	}
}

// Addr returns the address of the host.
func (h *Host) Addr() netip.Addr { return h.addr }

// Do calls f in the host's namespace. The sockets that f opens stay in that namespace, and any
// goroutine may use them afterward.
func (h *Host) Do(f func() error) error {
	result := make(chan error)
	h.calls <- func() { result <- f() }
	return <-result
}

// Start starts cmd on the host. The kernel kills the command if this process ends first.
func (h *Host) Start(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	return h.Do(cmd.Start)
}

// Capture opens a packet socket, as tcpdump does. Each read returns one IPv4 packet that the host
// has received. The kernel drops packets from the capture if the caller reads too slowly.
func (h *Host) Capture() (capture *os.File, err error) {
	protocol := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP))
	err = h.Do(func() error {
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, int(protocol))
		if err != nil {
			return fmt.Errorf("open a packet socket: %w", err)
		}
		capture = os.NewFile(uintptr(fd), "capture")
		return nil
	})
	return capture, err
}

// openDevice creates a TUN device in the namespace of the calling thread. Closing the file removes
// the device.
func openDevice(addr netip.Addr) (*os.File, error) {
	request, err := unix.NewIfreq(deviceName)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	if err == nil {
		err = runIP(
			fmt.Sprintf("address add %s/24 dev %s", addr, deviceName),
			fmt.Sprintf("link set %s up mtu %d txqueuelen %d", deviceName, PacketBytesMax, queuedPacketsMax))
	}
	if err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	return os.NewFile(uintptr(fd), deviceName), nil
}

// runIP runs commands of ip(8) in the namespace of the calling thread.
func runIP(commands ...string) error {
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %q: %w: %s", commands, err, out)
	}
	return nil
}
