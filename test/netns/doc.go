// Package netns connects Linux network namespaces by links that can delay, drop and reorder
// packets. Programs in the namespaces use the kernel's TCP stack, with its retransmissions,
// timeouts and congestion control.
//
// Start at New (network_linux.go). Each Host has a TUN device, and this process routes the packets
// between the devices, so the kernel does not need netem. The namespaces have no names: they
// disappear with this process, even if it is killed.
//
// Each host has a goroutine that owns a thread in its namespace, and one that reads its device.
// Each direction of a link has a goroutine that delivers packets. Network.Close waits for them all.
package netns
