package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security"
)

// secretFromFile reads a secret from a file in dir, laid out like a Docker or Kubernetes secret
// mount. It bypasses vfs in order to use os.Root, which follows the symbolic links that Kubernetes
// creates inside the directory, but no link that leads out of it.
func secretFromFile(dir, name string) (redact.Value, error) {
	if err := security.CheckSecretName(name); err != nil {
		return redact.Value{}, err
	}
	if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
		return redact.Value{}, errcode.NoSecretFile.Errorf("secret %q cannot be a file: no part of its name may be empty or start with a dot",
			name)
	}
	text, err := readSecretFile(dir, name)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err // do not reveal the server's paths in the status of a task
	}
	if err != nil {
		return redact.Value{}, errcode.NoSecretFile.Errorf("cannot read secret %q from Security.SecretsDirectory (%v)", name, err)
	}
	defer clear(text)
	return redact.New(strings.TrimRight(string(text), "\r\n")), nil
}

func readSecretFile(dir, name string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // the directory was only read
	switch info, err := root.Stat(name); {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular(): // opening a pipe could wait forever
		return nil, errors.New("not a regular file")
	case info.Size() == 0 || info.Size() > security.SecretBytesMax:
		return nil, fmt.Errorf("it has %d bytes: expected 1 to %d", info.Size(), security.SecretBytesMax)
	}
	return root.ReadFile(name)
}
