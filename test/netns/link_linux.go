package netns

import (
	"bytes"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"time"
)

const (
	// PacketBytesMax is the MTU of the links, as on Ethernet.
	PacketBytesMax = 1500
	// queuedPacketsMax limits the packets in flight on a link. Like a router, a full link drops
	// further packets. With a delay of 50 ms, the limit allows about 1 Gbit/s.
	queuedPacketsMax = 4096
	// reorderWaitMax is how long a packet waits for another one to overtake it.
	reorderWaitMax = 20 * time.Millisecond
)

// Faults describes one direction of a link. The zero value is a healthy link.
type Faults struct {
	Delay   time.Duration // added to each packet
	Loss    float64       // probability that a packet is dropped; 1 cuts the link
	Reorder float64       // probability that a packet is delivered after the next one
}

// link carries packets in one direction between two devices.
type link struct {
	destination *os.File
	faults      atomic.Pointer[Faults]
	queue       chan packet
	closed      <-chan struct{}
}

type packet struct {
	data      []byte
	due       time.Time
	reordered bool
}

// send queues a copy of data, or drops it. It never blocks.
func (l *link) send(data []byte) {
	faults := l.faults.Load()
	if rand.Float64() < faults.Loss {
		return
	}
	p := packet{data: bytes.Clone(data), due: time.Now().Add(faults.Delay), reordered: rand.Float64() < faults.Reorder}
	select {
	case l.queue <- p:
	default:
	}
}

// run delivers the queued packets until the network is closed.
func (l *link) run() {
	for {
		select {
		case <-l.closed:
			return
		case p := <-l.queue:
			if p.reordered {
				select {
				case next := <-l.queue:
					l.deliver(next)
				case <-time.After(reorderWaitMax):
				}
			}
			l.deliver(p)
		}
	}
}

func (l *link) deliver(p packet) {
	if wait := time.Until(p.due); wait > 0 {
		select {
		case <-time.After(wait):
		case <-l.closed:
			return
		}
	}
	_, _ = l.destination.Write(p.data) // a device that is down or closed loses the packet
}
