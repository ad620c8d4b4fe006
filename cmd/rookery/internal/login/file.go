package login

import (
	"cmp"
	"encoding/json"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
func (l *Login) Save() error { return store(append(loadOthers(l.Hosts[0]), *l)) }

// Delete removes the logins for host, and reports whether there was one.
func Delete(host string) (bool, error) {
	if find(host) == nil {
		return false, nil
	}
	return true, store(loadOthers(host))
}

func loadOthers(host string) []Login {
	return slices.DeleteFunc(load(), func(l Login) bool { return slices.Contains(l.Hosts, host) })
}

func store(logins []Login) error {
	name, err := filePath()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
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
