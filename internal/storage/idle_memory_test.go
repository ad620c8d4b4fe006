//go:build linux

package storage_test

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// idleDirEnv is the environment variable that marks the child process. The child receives the
// secrets XORed with idleMask, so that any unmasked copy in its memory belongs to the storage
// engine.
const (
	idleDirEnv = "ROOKERY_TEST_IDLE_DIR"
	idleMask   = 0xA5
)

// TestEncrypted_IdleProcessHasNothingInClear writes and reads in a child process, and then searches
// that process's memory for plaintext and the key while its environment is open but idle. The
// plaintext is a random marker, repeated in every value.
//
// The child prints "busy" while a read transaction is open. The marker must be found then, which
// proves that the search works. The child prints "idle" after it has closed that transaction.
func TestEncrypted_IdleProcessHasNothingInClear(t *testing.T) {
	tiertest.SkipUnderEmulator(t)
	if dir := os.Getenv(idleDirEnv); dir != "" {
		runIdleChild(t, dir)
		return
	}
	marker, key := make([]byte, 24), make([]byte, secret.KeyBytes)
	_, _ = rand.Read(marker)
	_, _ = rand.Read(key)
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestEncrypted_IdleProcessHasNothingInClear$", "-test.v")
	// If a signal interrupts the copying of plaintext or of the key, the registers that hold it are
	// saved in the signal handler's frame, where they cannot be wiped. The runtime uses signals for
	// preemption, so turn that off.
	child.Env = append(os.Environ(), idleDirEnv+"="+t.TempDir(), "GODEBUG=asyncpreemptoff=1")
	in, err := child.StdinPipe()
	must(t, err)
	out, err := child.StdoutPipe()
	must(t, err)
	must(t, child.Start())
	_, err = fmt.Fprintf(in, "%s\n", hex.EncodeToString(xorMask(append(bytes.Clone(marker), key...))))
	must(t, err)

	lines := bufio.NewScanner(out)
	problem := waitForLine(lines, "busy")
	if hits := countInMemory(t, child.Process.Pid, marker); problem != "" || hits == 0 {
		t.Errorf("found the marker %d times while a transaction is open, want at least once: %s", hits, problem)
	}
	_, err = fmt.Fprintln(in, "go on")
	must(t, err)
	problem = waitForLine(lines, "idle")
	for name, pattern := range map[string][]byte{"text": marker, "key": key} {
		if hits := countInMemory(t, child.Process.Pid, pattern); problem != "" || hits > 0 {
			t.Errorf("%d memory locations of the idle process contain the %s, want none: %s", hits, name, problem)
		}
	}
	must(t, in.Close())
	for lines.Scan() {
	}
	if err := child.Wait(); err != nil {
		t.Errorf("child: %v", err)
	}
}

// waitForLine reads lines until one equals want, and returns "". If there is no such line, it
// returns a description of the problem, with the output that it has read.
func waitForLine(lines *bufio.Scanner, want string) (problem string) {
	var all []string
	for lines.Scan() {
		if lines.Text() == want {
			return ""
		}
		all = append(all, lines.Text())
	}
	return "ended after " + strings.Join(all, "\n")
}

func xorMask(b []byte) []byte {
	for i := range b {
		b[i] ^= idleMask
	}
	return b
}

// runIdleChild runs in the child process. It fills an environment with values that repeat the
// marker, in arbitrary lengths of up to about 3 KB, reads them, and waits.
func runIdleChild(t *testing.T, dir string) {
	t.Helper()
	in := bufio.NewReader(os.Stdin)
	line, err := in.ReadString('\n')
	must(t, err)
	secrets, err := hex.DecodeString(strings.TrimSpace(line))
	must(t, err)
	marker := secrets[:24] // stays masked
	key := [secret.KeyBytes]byte(secrets[24:])
	xorMask(key[:])
	sealed, err := secret.Seal(&key, rand.Reader, secret.Options{})
	must(t, err)
	env, err := storage.Open(storage.Options{
		FS: vfs.OS(), Dir: dir, Now: time.Now, Rand: mathrand.New(mathrand.NewPCG(1, 2)), CompressAboveBytes: 1 << 10, ManualFlush: true,
		Encryption: &storage.Encryption{Key: sealed, Memory: secret.NewArena(secret.Options{}), Algorithm: crypt.AESGCM, Random: rand.Reader},
	})
	must(t, err)
	value := make([]byte, 400*len(marker))
	fill := func(repeat int) []byte {
		for i := range repeat * len(marker) {
			value[i] = marker[i%len(marker)] ^ idleMask
		}
		return value[:repeat*len(marker)]
	}
	for i := range 300 {
		must(t, env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("t")
			if err != nil {
				return err
			}
			if i%5 == 4 {
				if _, err := tree.Delete(fmt.Appendf(nil, "%d", i/2)); err != nil {
					return err
				}
			}
			return tree.Put(fmt.Appendf(nil, "%d", i), fill(1+i%17*(1+i%3*i%8)))
		}))
		clear(value)
		if i%50 == 0 {
			must(t, env.Flush())
		}
	}
	must(t, env.Flush())
	must(t, env.Sync())
	tx, err := env.Read()
	must(t, err)
	tree, _ := tx.Tree("t")
	cursor, n := tree.Cursor(), 0
	for ok := cursor.First(); ok; ok = cursor.Next() {
		n += len(cursor.Value())
	}
	if cursor.Err() != nil || n == 0 {
		t.Fatalf("read %d bytes: %v", n, cursor.Err())
	}
	fmt.Fprintln(os.Stdout, "busy")
	_, err = in.ReadString('\n')
	must(t, err)
	tx.Close()
	fmt.Fprintln(os.Stdout, "idle")
	_, _ = io.Copy(io.Discard, in)
	must(t, env.Close())
}

// countInMemory counts the occurrences of pattern in the writable memory of process pid.
func countInMemory(t *testing.T, pid int, pattern []byte) (hits int) {
	t.Helper()
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	must(t, err)
	mem, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	must(t, err)
	defer mem.Close()
	read := int64(0)
	for line := range strings.Lines(string(maps)) {
		var from, to int64
		var perms string
		if n, _ := fmt.Sscanf(line, "%x-%x %s", &from, &to, &perms); n != 3 || !strings.HasPrefix(perms, "rw") {
			continue
		}
		b := make([]byte, to-from)
		n, _ := mem.ReadAt(b, from) // regions that were never touched cannot be read
		read += int64(n)
		hits += bytes.Count(b[:n], pattern)
	}
	if read < 1<<20 {
		t.Fatalf("only %d bytes of the process could be read", read)
	}
	return hits
}
