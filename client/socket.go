package client

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/rookerydb/rookery/client/internal/socket"
)

// dialSocket opens a WebSocket to a path of the database, and also returns its URL. The handshake
// goes through Store.do, so it fails with the same typed errors as any other request.
func (s *Store) dialSocket(ctx context.Context, path string) (conn *socket.Conn, url string, err error) {
	var handshakeErr error // the error of the handshake, without the wrapping that Dial adds
	conn, err = socket.Dial(ctx, func(ctx context.Context, header http.Header) (http.Header, io.ReadWriteCloser, error) {
		resp, err := s.do(ctx, &call{method: http.MethodGet, path: path, effect: readOnly, stream: true, header: header})
		if err != nil {
			handshakeErr = err
			return nil, nil, err
		}
		url = resp.url
		stream, ok := resp.stream.(io.ReadWriteCloser)
		if !ok || resp.status != http.StatusSwitchingProtocols {
			_ = resp.stream.Close()
			handshakeErr = &AnswerError{url, fmt.Errorf("status %d instead of a WebSocket", resp.status)}
			return nil, nil, handshakeErr
		}
		return resp.header, stream, nil
	})
	if handshakeErr != nil {
		return nil, "", handshakeErr
	}
	if err != nil {
		return nil, "", &AnswerError{url, err}
	}
	return conn, url, nil
}
