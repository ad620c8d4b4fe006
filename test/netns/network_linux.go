package netns

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// hostsMax limits a network, which has a queue for each pair of hosts.
const hostsMax = 16

// ErrNotIsolated is returned by New if the process shares its network namespace.
var ErrNotIsolated = errors.New(`the network namespace is in use: run this program under "unshare --net"`)

// Network is a set of hosts, numbered from 0, with the addresses 10.98.0.1 and up. The calling
// process has the address after the last host, and its own links are always healthy.
type Network struct {
	hosts      []*Host
	devices    []*os.File // one for each host, and then one for this process
	links      [][]*link  // indexed like devices, by source and destination
	closed     chan struct{}
	closeOnce  sync.Once
	goroutines sync.WaitGroup
}

// New creates a network. It adds an interface to the namespace of the process, and so refuses to
// run if any interface is up there: it must never change the network of the machine.
func New(hosts int) (*Network, error) {
	if hosts < 1 || hosts > hostsMax {
		return nil, fmt.Errorf("a network has 1 to %d hosts, not %d", hostsMax, hosts)
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(interfaces, func(i net.Interface) bool { return i.Flags&net.FlagUp != 0 }) {
		return nil, ErrNotIsolated
	}
	n := &Network{closed: make(chan struct{})}
	for range hosts {
		if err := n.addHost(); err != nil {
			n.Close()
			return nil, err
		}
	}
	if err := n.addDevice(); err != nil {
		n.Close()
		return nil, err
	}
	for _, source := range n.devices {
		n.connect(source)
	}
	return n, nil
}

func address(index int) netip.Addr { return netip.AddrFrom4([4]byte{10, 98, 0, byte(index + 1)}) }

func (n *Network) addHost() error {
	h := &Host{addr: address(len(n.hosts)), calls: make(chan func())}
	n.hosts = append(n.hosts, h)
	n.goroutines.Go(h.serve)
	return h.Do(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("create a network namespace: %w", err)
		}
		if err := runIP("link set lo up"); err != nil {
			return err
		}
		return n.addDevice()
	})
}

// addDevice gives the next address to the namespace of the calling thread.
func (n *Network) addDevice() error {
	device, err := openDevice(address(len(n.devices)))
	if err == nil {
		n.devices = append(n.devices, device)
	}
	return err
}

// connect creates the links from source to every device.
func (n *Network) connect(source *os.File) {
	var links []*link
	for _, destination := range n.devices {
		l := &link{destination: destination, queue: make(chan packet, queuedPacketsMax), closed: n.closed}
		l.faults.Store(&Faults{})
		links = append(links, l)
		n.goroutines.Go(l.run)
	}
	n.links = append(n.links, links)
	n.goroutines.Go(func() { route(source, links) })
}

// route passes each IPv4 packet of source to the link for its destination, until source is closed.
func route(source *os.File, links []*link) {
	const headerBytes = 20 // the header ends with the destination address
	buf := make([]byte, PacketBytesMax)
	for {
		size, err := source.Read(buf)
		if err != nil {
			return
		}
		if size < headerBytes || buf[0]>>4 != 4 {
			continue
		}
		if to := int(buf[headerBytes-1]) - 1; to >= 0 && to < len(links) {
			links[to].send(buf[:size])
		}
	}
}

// Host returns the host with the given number.
func (n *Network) Host(number int) *Host { return n.hosts[number] }

// Faults returns the faults of the link from one host to another.
func (n *Network) Faults(from, to int) Faults { return *n.links[from][to].faults.Load() }

// Set replaces the faults of the link from one host to another. Packets in flight are not affected.
func (n *Network) Set(from, to int, faults Faults) { n.links[from][to].faults.Store(&faults) }

// SetBetween replaces the faults of both directions between two hosts.
func (n *Network) SetBetween(a, b int, faults Faults) {
	n.Set(a, b, faults)
	n.Set(b, a, faults)
}

// Heal removes all faults.
func (n *Network) Heal() {
	for from := range n.hosts {
		for to := range n.hosts {
			n.Set(from, to, Faults{})
		}
	}
}

// Close removes the network. The caller must first stop the commands that it has started.
func (n *Network) Close() {
	n.closeOnce.Do(func() {
		close(n.closed)
		for _, device := range n.devices {
			device.Close()
		}
		for _, h := range n.hosts {
			close(h.calls)
		}
		n.goroutines.Wait()
	})
}
