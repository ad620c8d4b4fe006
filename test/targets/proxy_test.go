package targets_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/test/outside"
)

type proxy struct{ *outside.Proxy }

func newProxy(t *testing.T, s *server) proxy {
	t.Helper()
	return proxy{outside.NewProxy(t, s.Address(t))}
}

// route returns a copy of dest that connects through the proxy.
func (p proxy) route(d objstore.Destination) objstore.Destination {
	switch {
	case d.S3 != nil:
		d.S3 = new(*d.S3)
		d.S3.CustomServerURL = "http://" + p.Address
	case d.Azure != nil:
		d.Azure = new(*d.Azure)
		d.Azure.CustomServerURL = strings.Replace(d.Azure.CustomServerURL, p.Server, p.Address, 1)
	default:
		d.SFTP = new(*d.SFTP)
		d.SFTP.Port = portOf(p.Address)
	}
	return d
}
