package main

import (
	"log/slog"
	"net"
	"os"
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
