package main

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security"
)

// notifyReady tells systemd that the server takes requests (sd_notify(3)), so that "systemctl start" fails if the start does. Elsewhere it does nothing.
func notifyReady(log *slog.Logger) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	conn, err := net.Dial("unixgram", socket)
	if err == nil {
		defer conn.Close()
		_, err = conn.Write([]byte("READY=1"))
	}
	if err != nil {
		log.Warn("cannot notify the service manager", "err", err)
	}
}

// configuredServer returns the URL of the server that the environment's settings describe, and a context that trusts its certificate authority.
// The health check of a container has nothing else to go by.
func configuredServer(ctx context.Context) (context.Context, string, error) {
	cfg, _, err := config.Parse(nil, os.Environ(), os.ReadFile)
	if err != nil {
		return nil, "", err
	}
	e := cfg.ServerURLs[0]
	if addr, err := netip.ParseAddr(e.Host); err == nil && addr.IsUnspecified() {
		e.Host = "127.0.0.1" // a wildcard of either family takes both
	}
	if e.IsTLS() {
		ctx, err = credentials{caFile: filepath.Join(cfg.DataDir, security.DirName, security.AuthoritiesFile)}.attach(ctx)
	}
	return ctx, e.String(), err
}
