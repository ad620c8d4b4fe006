package e2e_test

import (
	"bytes"
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// encryptionArgs allows a server to create encrypted databases without TLS, and even on a machine
// that does not permit locking memory.
var encryptionArgs = []string{
	"--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true",
}

// plaintextMarker is the content of the document in an encrypted database. The tests search for it
// in responses, where it must appear, and in the database's files, where it must not.
const plaintextMarker = "Clark Kent is Superman"

// runWithInput runs the binary with the given standard input and additional environment variables.
// It returns the exit code, standard output and standard error.
func runWithInput(t *testing.T, input string, env []string, args ...string) (code int, out, errOut string) {
	t.Helper()
	cmd := binaryCommand(t, args...)
	cmd.Stdin = strings.NewReader(input)
	cmd.Env = append(os.Environ(), env...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	timer := time.AfterFunc(startTimeout, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	_ = cmd.Wait()
	return cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()
}

// mustRun is like runWithInput, but requires success and returns only standard output.
func mustRun(t *testing.T, input string, env []string, args ...string) string {
	t.Helper()
	code, out, errOut := runWithInput(t, input, env, args...)
	if code != 0 {
		t.Fatalf("%q: exit code %d, want 0\n%s%s", args, code, out, errOut)
	}
	return out
}

// createEncryptedDatabase creates an encrypted database with one document.
func createEncryptedDatabase(t *testing.T, s *server, name string) {
	t.Helper()
	s.mustRequest(t, "PUT", "/admin/databases?name="+name, `{"Encrypted":true}`)
	s.mustRequest(t, "PUT", "/databases/"+name+"/docs?id=a", `{"Secret":"`+plaintextMarker+`"}`)
}

// wantDocumentReadable checks that the server returns, decrypted, the document that
// createEncryptedDatabase stored in the named database.
func wantDocumentReadable(t *testing.T, s *server, name string) {
	t.Helper()
	if resp := s.mustRequest(t, "GET", "/databases/"+name+"/docs?id=a", ""); !bytes.Contains(resp.body, []byte(plaintextMarker)) {
		t.Errorf("document in database %s = %s, want it to contain the marker", name, resp.body)
	}
}

func stopServer(t *testing.T, s *server) {
	t.Helper()
	if code := s.Stop(t); code != 0 {
		t.Errorf("exit code after an interrupt = %d, want 0\n%s", code, s.Log())
	}
}

// findFilesContaining returns the files under dir that contain needle.
func findFilesContaining(t *testing.T, dir string, needle []byte) (found []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(name)
		if bytes.Contains(content, needle) {
			found = append(found, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// isKey reports whether text is a 32-byte key in base64, with an optional final newline.
func isKey(text string) bool {
	key, err := base64.StdEncoding.DecodeString(strings.TrimSuffix(text, "\n"))
	return err == nil && len(key) == 32
}

// The key of a database can be printed on request, and storing it again recovers a database whose
// key file is lost. The offline commands check, compact and salvage also work on the encrypted
// database, and the data directory never holds the key or the document in plaintext.
func TestKey_PrintAndStoreRoundTrip(t *testing.T) {
	dir := t.TempDir()
	s := startServer(t, dir, encryptionArgs...)
	createEncryptedDatabase(t, s, "Secret")
	dataDirArg := "--DataDir=" + dir
	if code, _, stderr := runWithInput(t, "", nil, "key", "print", "Secret", "--yes-show", dataDirArg); code != 1 || !strings.Contains(stderr, "is in use by another server") {
		t.Errorf("key print while a server runs: exit code %d, want 1 and a message that the directory is in use: %s", code, stderr)
	}
	stopServer(t, s)
	if found := findFilesContaining(t, dir, []byte(plaintextMarker)); found != nil {
		t.Errorf("the document is in plaintext in %q", found)
	}

	if code, out, stderr := runWithInput(t, "", nil, "key", "print", "Secret", dataDirArg); code != 2 || out != "" || !strings.Contains(stderr, "--yes-show") {
		t.Errorf("key print without --yes-show: exit code %d, want 2 and no key: %s%s", code, out, stderr)
	}
	key := mustRun(t, "", nil, "key", "print", "Secret", "--yes-show", dataDirArg)
	if !isKey(key) {
		t.Fatalf("key print wrote %q, want a key", key)
	}
	raw, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(key))
	for _, needle := range [][]byte{raw, []byte(strings.TrimSpace(key))} {
		if found := findFilesContaining(t, dir, needle); found != nil {
			t.Errorf("the key is in the clear in %q", found)
		}
	}

	if err := os.Remove(filepath.Join(dir, "Databases", "secret", "key")); err != nil {
		t.Fatal(err)
	}
	mustRun(t, key, nil, "key", "store", "Secret", dataDirArg)
	other := mustRun(t, "", nil, "key", "generate")
	if code, _, stderr := runWithInput(t, other, nil, "key", "store", "Secret", dataDirArg); code != 1 || !strings.Contains(stderr, "already has a key") {
		t.Errorf("key store with a different key: exit code %d, want 1: %s", code, stderr)
	}
	s = startServer(t, dir)
	wantDocumentReadable(t, s, "Secret")
	stopServer(t, s)
	if out := mustRun(t, "", nil, "check", dir); !strings.Contains(out, "0 problems") {
		t.Errorf("check printed %s, want 0 problems", out)
	}
	mustRun(t, "", nil, "compact", dir, "Secret")
	if found := findFilesContaining(t, dir, []byte(plaintextMarker)); found != nil {
		t.Errorf("after compacting, the document is in plaintext in %q", found)
	}
	saved := filepath.Join(t.TempDir(), "out")
	mustRun(t, key, nil, "salvage", "--key-file", "-", filepath.Join(dir, "Databases", "secret"), saved)
	if findFilesContaining(t, saved, []byte(plaintextMarker)) == nil {
		t.Error("salvage with the printed key finds nothing")
	}
	s = startServer(t, dir)
	wantDocumentReadable(t, s, "Secret")
	stopServer(t, s)
}

func TestKey_NewDatabaseUsesKeyStoredInAdvance(t *testing.T) {
	dir := t.TempDir()
	stopServer(t, startServer(t, dir))
	dataDirArg := "--DataDir=" + dir
	key := mustRun(t, "", nil, "key", "generate")
	if !isKey(key) || key == mustRun(t, "", nil, "key", "generate") {
		t.Fatalf("key generate wrote %q, want a new valid key each time", key)
	}
	mustRun(t, key, nil, "key", "store", "Secret", dataDirArg)
	s := startServer(t, dir, encryptionArgs...)
	createEncryptedDatabase(t, s, "Secret")
	stopServer(t, s)
	if got := mustRun(t, "", nil, "key", "print", "Secret", "--yes-show", dataDirArg); got != key {
		t.Error("the database's key differs from the one that was stored for it")
	}
}

func TestKey_RotateReplacesMasterKey(t *testing.T) {
	dir := t.TempDir()
	s := startServer(t, dir, encryptionArgs...)
	createEncryptedDatabase(t, s, "One")
	createEncryptedDatabase(t, s, "Two")
	stopServer(t, s)
	master := filepath.Join(dir, "master.key")
	before, err := os.ReadFile(master)
	if err != nil || !isKey(string(before)) {
		t.Fatalf("master.key = %q, %v; want a key", before, err)
	}
	mustRun(t, "", nil, "key", "rotate", "--DataDir="+dir)
	after, err := os.ReadFile(master)
	if err != nil || !isKey(string(after)) || bytes.Equal(before, after) {
		t.Fatalf("after the rotation, want a different valid master key; error: %v", err)
	}
	s = startServer(t, dir)
	wantDocumentReadable(t, s, "One")
	wantDocumentReadable(t, s, "Two")
	stopServer(t, s)
	// The old master key no longer works.
	if err := os.WriteFile(master, before, 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out := runBinary(t, "key", "print", "One", "--yes-show", "--DataDir="+dir); code == 0 || !strings.Contains(out, "wrapped under master key") {
		t.Errorf("exit code %d, want the command to be refused with an explanation: %s", code, out)
	}
}

// The master key is rotated from one in the environment to one in a file. Both keys open the
// database between "key rotate --to" and "key rotate --finish", and afterwards only the new key
// does.
func TestKey_RotateExternalMasterKey(t *testing.T) {
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "next.key")
	old, next := strings.TrimSpace(mustRun(t, "", nil, "key", "generate")), mustRun(t, "", nil, "key", "generate")
	if err := os.WriteFile(file, []byte(next), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("ROOKERY_MASTER_KEY", old)
	s := startServer(t, dir, encryptionArgs...)
	createEncryptedDatabase(t, s, "Secret")
	stopServer(t, s)
	if found := findFilesContaining(t, dir, []byte(old)); found != nil {
		t.Errorf("the master key is in %q", found)
	}
	dataDirArg := "--DataDir=" + dir
	if code, out := runBinary(t, "key", "rotate", dataDirArg); code != 2 || !strings.Contains(out, "--to FILE") {
		t.Errorf("exit code %d, want the command to be refused with an explanation: %s", code, out)
	}
	mustRun(t, "", nil, "key", "rotate", "--to", file, dataDirArg)
	s = startServer(t, dir)
	wantDocumentReadable(t, s, "Secret")
	stopServer(t, s)

	t.Setenv("ROOKERY_MASTER_KEY", "")
	keyPathArg := "--Security.MasterKey.Path=" + file
	s = startServer(t, dir, keyPathArg)
	wantDocumentReadable(t, s, "Secret")
	stopServer(t, s)
	mustRun(t, "", nil, "key", "rotate", "--finish", dataDirArg, keyPathArg)
	s = startServer(t, dir, keyPathArg)
	wantDocumentReadable(t, s, "Secret")
	stopServer(t, s)
	if code, _, stderr := runWithInput(t, "", []string{"ROOKERY_MASTER_KEY=" + old}, "key", "print", "Secret", "--yes-show",
		dataDirArg); code == 0 || !strings.Contains(stderr, "wrapped under master key") {
		t.Errorf("key print with the old master key: exit code %d, want an error about the master key: %s", code, stderr)
	}
}

func TestKey_RejectsInvalidArguments(t *testing.T) {
	dir := t.TempDir()
	wantRejected := func(args []string, words ...string) {
		t.Helper()
		wantRefusal(t, args, words...)
	}
	wantRejected([]string{"key", "print"}, "accepts 1 arg(s)")
	wantRejected([]string{"key", "print", "a", "b"}, "accepts 1 arg(s)")
	wantRejected([]string{"key", "rotate", "--to"}, "--to needs a value")
	wantRejected([]string{"key", "print", "a", "--yes-show", "--DataDirr=x"}, "DataDir")
	wantRejected([]string{"key", "print", "a", "--yes-show", "--DataDir=" + filepath.Join(dir, "nothing")}, "not a data directory")
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("the directory has the entries %v (error %v), want none, because key print must not create a data directory", entries, err)
	}
	wantRejected([]string{"key", "unknown"}, "unknown")
}
