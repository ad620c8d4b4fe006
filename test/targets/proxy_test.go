package targets_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/test/thirdparty"
)

type proxy struct{ *thirdparty.Proxy }

func newProxy(t *testing.T, s *server) proxy {
	t.Helper()
	return proxy{thirdparty.NewProxy(t, s.Address(t))}
}

// route returns a copy of dest that connects through the proxy.
func (p proxy) route(dest objstore.Destination) objstore.Destination {
	switch {
	case dest.S3 != nil:
		dest.S3 = new(*dest.S3)
		dest.S3.CustomServerURL = "http://" + p.Address
	case dest.Azure != nil:
		dest.Azure = new(*dest.Azure)
		dest.Azure.CustomServerURL = strings.Replace(dest.Azure.CustomServerURL, p.Server, p.Address, 1)
	default:
		dest.SFTP = new(*dest.SFTP)
		dest.SFTP.Port = addressPort(p.Address)
	}
	return dest
}
