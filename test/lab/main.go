//go:build linux

// Lab starts three nodes in network namespaces, and reads commands that break their links or kill
// them. It removes the nodes, their data and the network when its input ends or it is interrupted.
// Run it with "make lab".
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/rookerydb/rookery/test/nodes"
)

func main() {
	binary := flag.String("binary", "bin/rookery", "path of the rookery binary; further arguments are its settings")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	s := &session{ctx: ctx}
	run(s, nodes.Options{Binary: *binary, Settings: flag.Args()})
	s.exit()
}

func run(s *session, options nodes.Options) {
	ctx := s.Context()
	l := &lab{}
	l.cluster, l.network = nodes.StartInNamespaces(s, options)
	l.printStatus()
	fmt.Fprintf(os.Stdout, "The database is named %s.\n\n%s", nodes.Database, help)
	for lines := readLines(); ; {
		fmt.Fprint(os.Stdout, "lab> ")
		select {
		case <-ctx.Done():
			return
		case line, ok := <-lines:
			if !ok || line == "quit" {
				return
			}
			if err := l.execute(ctx, line); err != nil {
				s.Errorf("%s: %v", line, err)
			}
		}
	}
}

// readLines returns the lines of standard input. Its goroutine ends with the input or the process.
func readLines() <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for scanner := bufio.NewScanner(os.Stdin); scanner.Scan(); {
			lines <- strings.TrimSpace(scanner.Text())
		}
	}()
	return lines
}
