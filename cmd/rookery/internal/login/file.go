package login

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// HostOf returns the host and the port of an https URL, or "" for any other text.
func HostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" {
		return ""
	}
	return net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), "443"))
}

func filePath() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "rookery", "logins.json"), err
}

// load treats a file that cannot be read as empty, so that the next login replaces it.
func load() (logins []Login) {
	name, err := filePath()
	if err != nil {
		return nil
	}
	if text, err := os.ReadFile(name); err != nil || json.Unmarshal(text, &logins) != nil {
		return nil
	}
	return slices.DeleteFunc(logins, func(l Login) bool { return len(l.Hosts) == 0 })
}

// find prefers the login that was made at host to one whose server has only listed host as a node.
func find(host string) (found *Login) {
	for _, l := range load() {
		if l.Hosts[0] == host || found == nil && slices.Contains(l.Hosts, host) {
			found = &l
		}
	}
	return found
}

// Save replaces the logins for the first host of l. Only the user can read the file.
func (l *Login) Save(ctx context.Context) error { return withLock(ctx, l.saveLocked) }

func (l *Login) saveLocked() error { return store(append(loadOthers(l.Hosts[0]), *l)) }

// Delete removes the logins for host, and reports whether there was one.
func Delete(ctx context.Context, host string) (bool, error) {
	if find(host) == nil {
		return false, nil
	}
	return true, withLock(ctx, func() error { return store(loadOthers(host)) })
}

// withLock runs change while no other goroutine or process changes the file.
func withLock(ctx context.Context, change func() error) error {
	name, err := filePath()
	if err == nil {
		err = os.MkdirAll(filepath.Dir(name), 0o700)
	}
	for ; err == nil; err = retry.Sleep(ctx, 20*time.Millisecond) {
		lock, err := vfs.OS().Lock(name + ".lock")
		if err == nil {
			return errors.Join(change(), lock.Close())
		}
		if _, isHeld := errors.AsType[*vfs.LockedError](err); !isHeld {
			return err
		}
	}
	return err
}

func loadOthers(host string) []Login {
	return slices.DeleteFunc(load(), func(l Login) bool { return slices.Contains(l.Hosts, host) })
}

func store(logins []Login) error {
	name, err := filePath()
	if err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(name), "logins-*.new")
	if err != nil {
		return err
	}
	if err = errors.Join(json.NewEncoder(file).Encode(logins), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}
