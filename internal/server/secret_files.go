package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/security"
)

// secretFromFile reads the secret that an operator has put into a directory, as Docker and Kubernetes mount them. It goes around vfs for os.Root, which follows the links that Kubernetes
// makes inside the directory and none that lead out of it.
func secretFromFile(dir, name string) (hidden.Value, error) {
	if err := security.CheckSecretName(name); err != nil {
		return hidden.Value{}, err
	}
	if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
		return hidden.Value{}, mistake.NoSecretFile.Errorf("secret %q cannot be a file: no part of its name may be empty or start with a dot", name)
	}
	text, err := readSecretFile(dir, name)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err // readers of a status need not learn the server's paths
	}
	if err != nil {
		return hidden.Value{}, mistake.NoSecretFile.Errorf("cannot read secret %q from Security.SecretsDirectory (%v)", name, err)
	}
	defer clear(text)
	return hidden.New(strings.TrimRight(string(text), "\r\n")), nil
}

func readSecretFile(dir, name string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // nothing was written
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
