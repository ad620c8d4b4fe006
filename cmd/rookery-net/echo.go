package main

import (
	"context"
	"net"
)

func runEcho(ctx context.Context, c *command) error {
	address := c.listenFlag()
	if err := c.parseAddresses(0); err != nil {
		return err
	}
	l, err := c.listen("Listening on", *address)
	if err != nil {
		return err
	}
	serve(ctx, l, c.log, func(_ context.Context, conn net.Conn) error {
		joined := newJoinedConn(conn, resetWaitMax)
		forward(joined, joined)
		return nil
	})
	return nil
}
