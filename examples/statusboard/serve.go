package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/examples/statusboard/board"
)

// memoryBytesMax leaves half of a 512 MB machine to the operating system and its page cache.
const memoryBytesMax = 256 << 20

// serve runs the board until ctx is done.
func serve(ctx context.Context, args []string) (err error) {
	flags := flag.NewFlagSet("serve", flag.ExitOnError)
	dir := flags.String("dir", "", "data `directory`")
	listen := flags.String("listen", defaultAddress, "`address` of the web page")
	if flags.Parse(args) != nil || flags.NArg() > 0 || *dir == "" {
		return errUsage
	}
	address, err := net.ResolveTCPAddr("tcp", *listen)
	if err != nil {
		return err
	}
	token := os.Getenv(tokenVariable)
	if token == "" && !address.IP.IsLoopback() {
		return fmt.Errorf("other machines could write to %s: set %s to a secret", *listen, tokenVariable)
	}

	// An embedded server sizes its caches by the setting, but leaves the garbage collector to the
	// program.
	debug.SetMemoryLimit(memoryBytesMax)
	settings := map[string]string{"Memory.LimitInMb": strconv.Itoa(memoryBytesMax >> 20)}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	node, err := rookery.Open(rookery.Options{Dir: *dir, Settings: settings, Logger: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	store, err := node.Store(ctx, "statusboard")
	if err != nil {
		return err
	}
	return serveHTTP(ctx, address, board.NewHandler(board.New(store, time.Now), token, log))
}

func serveHTTP(ctx context.Context, address *net.TCPAddr, handler http.Handler) error {
	listener, err := net.ListenTCP("tcp", address)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "listening on http://%s\n", listener.Addr())
	server := &http.Server{Handler: handler, ReadTimeout: 30 * time.Second, MaxHeaderBytes: 16 << 10}

	// Shutdown would wait forever for event streams. Close is safe, because a report is stored
	// atomically, and its sender gets an error and can repeat it.
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
