//go:build unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// masterKeyProgramFlag writes script to an executable file, and returns the flag that makes the
// server run this file to get its master key.
func masterKeyProgramFlag(t *testing.T, script string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "keeper")
	if err := os.WriteFile(name, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return "--Security.MasterKey.Exec=" + name
}

// The encrypted database loads if the program supplies the master key. The working program also
// checks that it gets its configured argument, and the request LoadMasterKey on its standard input.
//
// If the program fails, only the encrypted database is unavailable, and the error gives the reason.
// A key in base64 has 44 characters, so the last three cases print one character too few, 44
// invalid characters, and a well-formed but wrong key.
func TestMasterKey_IsLoadedFromProgram(t *testing.T) {
	dir := t.TempDir()
	key := strings.TrimSpace(mustRun(t, "", nil, "key", "generate"))
	workingProgram := masterKeyProgramFlag(t, `[ "$1" = production ] && grep -q LoadMasterKey && echo `+key)
	arguments := "--Security.MasterKey.Exec.Arguments=production"
	s := startServer(t, dir, append([]string{workingProgram, arguments}, encryptionArgs...)...)
	createEncryptedDatabase(t, s, "Secret")
	s.createDatabase(t, "Plain")
	stopServer(t, s)
	if _, err := os.Stat(filepath.Join(dir, "master.key")); err == nil {
		t.Error("a master key file was created although a program supplies the key")
	}
	s = startServer(t, dir, workingProgram, arguments)
	wantDocumentReadable(t, s, "Secret")
	stopServer(t, s)

	wantUnavailable := func(script string, words ...string) {
		t.Helper()
		s := startServer(t, dir, masterKeyProgramFlag(t, script), "--Security.MasterKey.Exec.TimeoutInSec=1")
		s.mustRequest(t, "GET", "/databases/Plain/stats", "")
		resp, err := s.request(t.Context(), "GET", "/databases/Secret/docs?id=a", "")
		if err != nil || resp.status != 503 {
			t.Errorf("%s: status %d, %v; want 503", script, resp.status, err)
		}
		for _, word := range words {
			if !strings.Contains(string(resp.body), word) {
				t.Errorf("%s: the error does not contain %q: %s", script, word, resp.body)
			}
		}
		if strings.Contains(string(resp.body)+s.Log(), key) {
			t.Errorf("%s: the key is shown: %s", script, resp.body)
		}
		stopServer(t, s)
	}
	wantUnavailable("echo vault is sealed >&2; exit 3", "exit status 3", "vault is sealed")
	wantUnavailable("exec sleep 60", "timed out")
	wantUnavailable("echo not a key", "too few")
	wantUnavailable("yes", "too many")
	wantUnavailable("echo "+strings.Repeat("+", 43), "not a valid key")
	wantUnavailable("echo "+strings.Repeat("?", 44), "not base64")
	wantUnavailable("echo AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=", "wrapped under master key")
}

// The server refuses a master key file that other users can read, and does not replace one that is
// lost.
func TestMasterKey_RejectsReadableOrLostFile(t *testing.T) {
	dir := t.TempDir()
	s := startServer(t, dir, encryptionArgs...)
	createEncryptedDatabase(t, s, "Secret")
	stopServer(t, s)
	master := filepath.Join(dir, "master.key")
	if err := os.Chmod(master, 0o644); err != nil {
		t.Fatal(err)
	}
	wantUnavailable := func(word string) {
		t.Helper()
		s := startServer(t, dir)
		if resp, err := s.request(t.Context(), "GET", "/databases/Secret/stats", ""); err != nil || resp.status != 503 || !strings.Contains(string(resp.body), word) {
			t.Errorf("got status %d, %s, %v; want 503 with advice about the master key file", resp.status, resp.body, err)
		}
		stopServer(t, s)
	}
	wantUnavailable("chmod 600")
	if err := os.Remove(master); err != nil {
		t.Fatal(err)
	}
	wantUnavailable("restore the key")
	if _, err := os.Stat(master); err == nil {
		t.Error("the server created a new master key to replace the lost one")
	}
}
