//go:build operations && linux

package chaos_test

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/netns"
	"github.com/rookerydb/rookery/test/nodes"
)

var labFlag = flag.String("lab", "", "path of the binary of test/lab")

// capturedPacket holds the fields of an IPv4 packet that the tests inspect.
type capturedPacket struct {
	source   netip.Addr
	protocol byte
	isReset  bool   // the TCP flag RST
	payload  []byte // of TCP or UDP
}

func startCapture(t *testing.T, host *netns.Host) *os.File {
	t.Helper()
	capture, err := host.Capture()
	must(t, err)
	t.Cleanup(func() { capture.Close() })
	must(t, capture.SetReadDeadline(time.Now().Add(2*time.Minute)))
	return capture
}

func readPacket(capture *os.File) (capturedPacket, error) {
	buf := make([]byte, netns.PacketBytesMax)
	size, err := capture.Read(buf)
	if err != nil {
		return capturedPacket{}, err
	}
	p := capturedPacket{source: netip.AddrFrom4([4]byte(buf[12:16])), protocol: buf[9]}
	segment := buf[4*(buf[0]&0x0f) : size]
	switch p.protocol {
	case syscall.IPPROTO_TCP:
		p.isReset = segment[13]&0x04 != 0
		p.payload = segment[4*(segment[12]>>4):]
	case syscall.IPPROTO_UDP:
		p.payload = segment[8:]
	}
	return p, nil
}

// probeCount is small enough for the buffer of a capture.
const probeCount = 100

// sendProbes sends numbered datagrams from one host to another. It returns the numbers in the order
// in which a capture at the destination saw them, and the time until the first one arrived.
func sendProbes(t *testing.T, network *netns.Network, from, to int) (numbers []int, delay time.Duration) {
	t.Helper()
	var conn *net.UDPConn
	must(t, network.Host(from).Do(func() (err error) {
		conn, err = net.ListenUDP("udp4", nil)
		return err
	}))
	defer conn.Close()
	send := func(host, number int) {
		const discardPort = 9
		address := netip.AddrPortFrom(network.Host(host).Addr(), discardPort)
		_, err := conn.WriteToUDPAddrPort(binary.BigEndian.AppendUint16(nil, uint16(number)), address)
		must(t, err)
	}
	receive := func(capture *os.File) int {
		for {
			p, err := readPacket(capture)
			must(t, err)
			if p.protocol == syscall.IPPROTO_UDP {
				return int(binary.BigEndian.Uint16(p.payload))
			}
		}
	}
	const bystander = 2
	capture := startCapture(t, network.Host(to))
	bystanderCapture := startCapture(t, network.Host(bystander))
	start := time.Now()
	for number := range probeCount {
		send(to, number)
	}

	// A host's packets are routed in order. Once the bystander has its packet, all probes have met
	// their faults, and the link can be healed for two end markers. The first marker may overtake
	// the last probe.
	send(bystander, 0)
	receive(bystanderCapture)
	network.Set(from, to, netns.Faults{})
	send(to, probeCount)
	send(to, probeCount+1)
	number := receive(capture)
	delay = time.Since(start)
	for ; number <= probeCount; number = receive(capture) {
		if number < probeCount {
			numbers = append(numbers, number)
		}
	}
	return numbers, delay
}

func TestLinks_FaultsAppearInCapture(t *testing.T) {
	if *binaryFlag == "" {
		t.Skip("no -binary: see make links")
	}
	for _, test := range []struct {
		name               string
		faults             netns.Faults
		countMin, countMax int
	}{
		{"healthy", netns.Faults{}, probeCount, probeCount},
		{"cut", netns.Faults{Loss: 1}, 0, 0},
		{"drop", netns.Faults{Loss: 0.5}, 20, 80}, // six standard deviations
		{"delay", netns.Faults{Delay: 300 * time.Millisecond}, probeCount, probeCount},
		{"reorder", netns.Faults{Reorder: 0.5}, probeCount, probeCount},
	} {
		t.Run(test.name, func(t *testing.T) {
			network, err := netns.New(3)
			must(t, err)
			defer network.Close()
			if _, err := netns.New(1); !errors.Is(err, netns.ErrNotIsolated) {
				t.Fatalf("New() in a namespace with an interface = %v, want ErrNotIsolated", err)
			}
			network.Set(0, 1, test.faults)
			if got, _ := sendProbes(t, network, 1, 0); len(got) != probeCount || !slices.IsSorted(got) {
				t.Errorf("the opposite direction delivered %v, want all packets in order", got)
			}
			got, delay := sendProbes(t, network, 0, 1)
			if len(got) < test.countMin || len(got) > test.countMax {
				t.Errorf("got %d packets, want %d to %d", len(got), test.countMin, test.countMax)
			}
			if want := test.faults.Reorder == 0; slices.IsSorted(got) != want {
				t.Errorf("got the packets %v, want in order: %t", got, want)
			}
			if delay < test.faults.Delay {
				t.Errorf("the first packet took %v, want at least %v", delay, test.faults.Delay)
			}
		})
	}
}

func TestLinks_ClusterReactsToFaults(t *testing.T) {
	c, network := startInNamespaces(t, nodes.Options{Settings: shortTimeouts})
	victim := c.Leader()
	second, third := (victim+1)%nodes.Count, (victim+2)%nodes.Count
	setLinks := func(faults netns.Faults) {
		network.SetBetween(victim, second, faults)
		network.SetBetween(victim, third, faults)
	}

	setLinks(netns.Faults{Loss: 1})
	must(t, c.Do(t.Context(), victim, "PUT docs?id=isolated", nodes.Object{}, nil))
	c.WaitUntil("the majority elects another leader", func() error {
		if tag := c.LeaderSeenBy(second); tag == "" || tag == nodes.Tag(victim) {
			return fmt.Errorf("the leader is %q", tag)
		}
		return nil
	})

	setLinks(netns.Faults{Delay: 20 * time.Millisecond, Loss: 0.05, Reorder: 0.2})
	c.WaitUntil("the write crosses a bad link", func() error {
		return c.Do(t.Context(), second, "GET docs?id=isolated", nil, nil)
	})
	network.Heal()

	capture := startCapture(t, network.Host(second))
	c.Kill(third)
	for {
		p, err := readPacket(capture)
		must(t, err)
		if p.isReset && p.source == network.Host(third).Addr() {
			break
		}
	}
	c.WaitUntil("the killed node is a rehab", func() error {
		var record struct{ Topology struct{ Rehabs []string } }
		err := c.Do(t.Context(), second, "GET /admin/databases?name="+nodes.Database, nil, &record)
		if err == nil && !slices.Contains(record.Topology.Rehabs, nodes.Tag(third)) {
			return fmt.Errorf("the rehabs are %v", record.Topology.Rehabs)
		}
		return err
	})
}

func TestLinks_LabRunsScriptAndRemovesEverything(t *testing.T) {
	if *labFlag == "" {
		t.Skip("no -lab: see make links")
	}
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), *labFlag, "-binary", *binaryFlag)
	cmd.Env = append(os.Environ(), "TMPDIR="+dir)
	cmd.Stdin = strings.NewReader(`delay A-B 50ms
		drop A>B 10%
		reorder A>B 25%
		cut B>C
		kill C
		status
		heal
		start C
		status
		run echo client of $B
		on C ip -brief address
		cut A-A
		drop A-B 101%
		delay A-B -1s
		start A`)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("the lab ended with %v, want status 1 after invalid commands", err)
	}
	for _, want := range []string{
		"A>B {Delay:50ms Loss:0.1 Reorder:0.25}", "B>A {Delay:50ms Loss:0 Reorder:0}", "B>C {Delay:0s Loss:1 ",
		"10.98.0.3:8080 down", "client of http://10.98.0.2:8080", "10.98.0.3/24",
		"invalid link", "invalid percentage", "invalid delay", "already running",
	} {
		if strings.Count(string(out), want) != 1 {
			t.Fatalf("the lab printed\n%s\nwant %q once", out, want)
		}
	}
	for _, match := range regexp.MustCompile(`process (\d+)`).FindAllStringSubmatch(string(out), -1) {
		if _, err := os.Stat("/proc/" + match[1]); err == nil {
			t.Errorf("%s is still running", match[0])
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the temporary directory has %v (%v), want nothing", left, err)
	}
}
