package main

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"

	"github.com/rookerydb/rookery/bench/workload"
)

// runCluster measures a three-node cluster of a peer.
func runCluster(subject, program string, open func(string, workload.OrderGenerator) (workload.Cluster, error), args []string) error {
	return runInstalled(subject, program, args, func(c *workload.Config) ([]workload.Result, error) { return workload.RunCluster(c, subject, open) })
}

// runInstalled measures a peer whose program must be on PATH.
func runInstalled(subject, program string, args []string, measure func(*workload.Config) ([]workload.Result, error)) error {
	flags := flag.NewFlagSet("peers "+subject, flag.ExitOnError)
	config := workload.Flags(flags)
	if err := flags.Parse(args); err != nil {
		return err
	}
	if err := checkInstalled(subject, program); err != nil {
		return err
	}
	list, err := measure(config)
	if err != nil {
		return err
	}
	return workload.Print(os.Stdout, list, config.JSON)
}

// checkInstalled returns a *notInstalledError unless the program of a peer is on PATH.
func checkInstalled(subject, program string) error {
	if _, err := exec.LookPath(program); err != nil {
		return &notInstalledError{
			message: fmt.Sprintf("%s is not on PATH: install it, for example the package %s of conda-forge", program, subject),
		}
	}
	return nil
}

// members holds the processes of a peer's cluster.
type members []*exec.Cmd

// start creates dir, and starts another member in it.
func (m *members) start(dir, program string, args ...string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	if err := cmd.Start(); err != nil {
		return err
	}
	*m = append(*m, cmd)
	return nil
}

func (m members) kill() {
	for _, cmd := range m {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // the error only reports the kill
	}
}

// freeAddresses returns n unused loopback addresses.
func freeAddresses(n int) (list []string, err error) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		list = append(list, l.Addr().String())
	}
	return list, nil
}
