package main

import (
	"log/slog"
	"net"
	"os"
)

// notifyReady notifies systemd that the server accepts requests (see sd_notify(3)), so that
// "systemctl start" fails if the server fails to start. It does nothing if NOTIFY_SOCKET is not
// set.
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
