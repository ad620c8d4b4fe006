package e2e_test

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/zeebo/xxh3"
)

// wantRefusal runs the binary with args, and checks that it exits with an error that contains all
// the given words, ignoring case. An exit code of -1 does not count as an error: it means that the
// process kept running and runBinary killed it.
func wantRefusal(t *testing.T, args []string, words ...string) {
	t.Helper()
	code, out := runBinary(t, args...)
	if code <= 0 {
		t.Errorf("%s: got exit code %d, want an error\n%s", args, code, out)
	}
	for _, word := range words {
		if !strings.Contains(strings.ToLower(out), strings.ToLower(word)) {
			t.Errorf("%s: the error does not contain %q:\n%s", args, word, out)
		}
	}
	if strings.Contains(out, "Server available on") || strings.Contains(out, "goroutine 1") {
		t.Errorf("%s: the server started or panicked:\n%s", args, out)
	}
}

func TestStart_RefusesASecondServerOnTheSameData(t *testing.T) {
	markSmokeTest(t)
	dir := t.TempDir()
	s := startServer(t, dir)
	s.createDatabase(t, "One")
	wantRefusal(t, serveArgs(dir), filepath.Base(dir))
	s.mustRequest(t, "GET", "/databases/One/stats", "") // the first server is unaffected
	if code := s.Stop(t); code != 0 {
		t.Errorf("exit code: got %d, want 0", code)
	}
	startServer(t, dir) // the directory is free again
}

// The error must contain both the misspelled name and the suggested setting.
func TestStart_SuggestsSettingForTypo(t *testing.T) {
	markSmokeTest(t)
	wantRejected := func(argument, suggestion string) {
		t.Helper()
		wantRefusal(t, append(serveArgs(t.TempDir()), argument), strings.TrimLeft(strings.SplitN(argument, "=", 2)[0], "-"), suggestion)
	}
	wantRejected("--DataDirr=x", "DataDir")
	wantRejected("--SererUrl=http://127.0.0.1:0", "ServerUrl")
	wantRejected("--RunInMemry=true", "RunInMemory")
}

// The error must contain the name of the setting.
func TestStart_RejectsInvalidValues(t *testing.T) {
	markSmokeTest(t)
	wantRejected := func(argument string) {
		t.Helper()
		wantRefusal(t, append(serveArgs(t.TempDir()), argument), strings.TrimLeft(strings.SplitN(argument, "=", 2)[0], "-"))
	}
	wantRejected("--RunInMemory=perhaps")
	wantRejected("--ServerUrl=ftp://127.0.0.1:0")
}

func TestStart_RequiresOptInForUnsecuredPublicAddress(t *testing.T) {
	markSmokeTest(t)
	args := slices.DeleteFunc(serveArgs(t.TempDir()), func(a string) bool { return strings.HasPrefix(a, "--ServerUrl=") })
	wantRefusal(t, append(args, "--ServerUrl=http://0.0.0.0:0"), "Security.UnsecuredAccessAllowed")

	s := startServer(t, t.TempDir(), "--ServerUrl=http://0.0.0.0:0", "--Security.UnsecuredAccessAllowed=PublicNetwork")
	if !strings.HasPrefix(s.URL, "http://") {
		t.Errorf("address: got %s, want an http URL", s.URL)
	}
}

// A data directory of a later format version is left unchanged, byte for byte.
func TestStart_RefusesDataOfANewerFormat(t *testing.T) {
	markSmokeTest(t)
	dir := t.TempDir()
	s := startServer(t, dir)
	s.createDatabase(t, "One")
	if code := s.Stop(t); code != 0 {
		t.Fatalf("exit code: got %d, want 0\n%s", code, s.Log())
	}
	if n := raiseFormatVersion(t, dir); n < 2 {
		t.Fatalf("found %d header files below %s, want at least 2", n, dir)
	}
	before := hashFiles(t, dir)
	wantRefusal(t, serveArgs(dir), "format")
	if diff := cmp.Diff(hashFiles(t, dir), before); diff != "" {
		t.Errorf("the refused directory was changed (-after +before):\n%s", diff)
	}
}

// raiseFormatVersion writes a later format version, with a matching checksum, into every header
// file. It returns the number of files. The offsets of version and checksum are the same in all
// versions; see docs/internals/format.
func raiseFormatVersion(t *testing.T, dir string) int {
	t.Helper()
	const versionOffset, checksumOffset, headerBytes = 8, 4088, 4096
	count := 0
	walkFiles(t, dir, func(name string) {
		if !strings.HasPrefix(filepath.Base(name), "header.") {
			return
		}
		b, err := os.ReadFile(name)
		if err != nil || len(b) != headerBytes {
			t.Fatalf("read %s: got %d bytes and error %v, want a whole header", name, len(b), err)
		}
		binary.LittleEndian.PutUint32(b[versionOffset:], 999)
		binary.LittleEndian.PutUint64(b[checksumOffset:], xxh3.Hash(b[:checksumOffset]))
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
		count++
	})
	return count
}

// hashFiles returns a hash of each file under dir, except for lock files, which hold no data.
func hashFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	found := map[string]string{}
	walkFiles(t, dir, func(name string) {
		if filepath.Base(name) == "lock" {
			return
		}
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		hash := sha256.Sum256(b)
		found[name] = hex.EncodeToString(hash[:])
	})
	return found
}

func walkFiles(t *testing.T, dir string, visit func(name string)) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			visit(name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestVersion_PrintsNameAndGoVersion(t *testing.T) {
	markSmokeTest(t)
	code, out := runBinary(t, "version")
	if code != 0 || !regexp.MustCompile(`(?i)rookery.*go1\.`).MatchString(strings.ReplaceAll(out, "\n", " ")) {
		t.Errorf("version: got exit code %d and %q, want 0 and the product name with the Go version", code, out)
	}
}

func TestHealthcheck_ReportsWhetherServerResponds(t *testing.T) {
	markSmokeTest(t)
	s := startServer(t, t.TempDir())
	if code, out := runBinary(t, "healthcheck", "--url", s.URL); code != 0 {
		t.Errorf("healthcheck of a running server: got exit code %d, want 0\n%s", code, out)
	}
	s.Kill()
	if code, out := runBinary(t, "healthcheck", "--url", s.URL); code == 0 {
		t.Errorf("healthcheck of a stopped server: got exit code 0, want an error\n%s", out)
	}
}

func TestCheck_FindsADamagedPage(t *testing.T) {
	dir := t.TempDir()
	s := startServer(t, dir)
	s.createDatabase(t, "One")
	for i := range 50 {
		s.mustRequest(t, "PUT", fmt.Sprintf("/databases/One/docs?id=docs/%d", i), `{"Text":"`+strings.Repeat("words ", 40)+`"}`)
	}
	if code := s.Stop(t); code != 0 {
		t.Fatalf("exit code: got %d, want 0", code)
	}
	if code, out := runBinary(t, "check", dir); code != 0 {
		t.Fatalf("check of intact data: got exit code %d, want 0\n%s", code, out)
	}
	flipped := 0
	walkFiles(t, dir, func(name string) {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		at := strings.Index(string(b), "words words")
		if filepath.Base(name) != "data" || at < 0 {
			return
		}
		b[at] ^= 1
		flipped++
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
	})
	if flipped == 0 {
		t.Fatal("no data file holds the text of the documents: the test has nothing to damage")
	}
	if code, out := runBinary(t, "check", dir); code == 0 || !strings.Contains(out, "page") {
		t.Errorf("check of a damaged page: got exit code %d, want an error that names the page\n%s", code, out)
	}
}
