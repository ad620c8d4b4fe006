package keyring_test

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// TestMain lets the test binary act as the master key program, if ROOKERY_TEST_KEEPER is set. The
// first argument selects its behavior.
func TestMain(m *testing.M) {
	if os.Getenv("ROOKERY_TEST_KEEPER") == "" {
		os.Exit(m.Run())
	}
	os.Exit(fakeKeyProgram(os.Args[1:]))
}

// fakeKeyProgram prints a master key, or misbehaves in the way that args[0] selects. For an unknown
// selector, such as "silent", it prints nothing. It returns the exit status.
func fakeKeyProgram(args []string) int {
	request, _ := io.ReadAll(os.Stdin)
	key := sequentialKey(9)
	// If the variable is not "yes", it names a file to which each run appends a line, so that the
	// test can count the runs.
	if file := os.Getenv("ROOKERY_TEST_KEEPER"); file != "yes" {
		f, _ := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		fmt.Fprintln(f, "ran")
		f.Close()
	}
	switch args[0] {
	case "raw":
		fmt.Fprintf(os.Stdout, "%s", key[:])
	case "text":
		fmt.Fprintln(os.Stdout, encodeKey(key))
	case "asked": // succeeds only for the expected request and arguments
		if string(request) != `{"Version":1,"Operation":"LoadMasterKey"}`+"\n" || strings.Join(args, "|") != "asked|two words|three" {
			fmt.Fprintf(os.Stderr, "asked %q with %q", request, args)
			return 1
		}
		fmt.Fprintf(os.Stdout, "%s", key[:])
	case "failing":
		fmt.Fprint(os.Stderr, strings.Repeat("noise ", 500), "\n\x1b[31mvault\tis sealed\n")
		fmt.Fprintln(os.Stdout, encodeKey(key)) // must be ignored, because the program fails
		return 3
	case "slow":
		fmt.Fprintf(os.Stdout, "%s", key[:]) // must be ignored, because the program does not exit
		<-time.After(time.Hour)
	case "garbage":
		fmt.Fprint(os.Stdout, strings.Repeat("?", 44))
	case "short":
		fmt.Fprintf(os.Stdout, "%s", key[:31])
	case "long":
		fmt.Fprintf(os.Stdout, "%s\x00", key[:])
	case "endless":
		for {
			if _, err := fmt.Fprintln(os.Stdout, "y"); err != nil {
				return 1
			}
		}
	}
	return 0
}

// programOptions is like fileOptions, but gets the master key from fakeKeyProgram with the given
// arguments.
func programOptions(t *testing.T, arguments string) keyring.Options {
	t.Helper()
	t.Setenv("ROOKERY_TEST_KEEPER", "yes")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	opts := fileOptions(newDisk(t))
	opts.Master = keyring.MasterSource{Program: self, Arguments: arguments}
	return opts
}

func TestProgram_ProvidesMasterKey(t *testing.T) {
	for _, arguments := range []string{"raw", "text", `asked "two words" three`} {
		opts := programOptions(t, arguments)
		key := createKey(t, openKeyring(t, opts), database("a", idA))
		wantKey(t, openKeyring(t, textOptions(opts.FS, sequentialKey(9))), database("a", idA), key)
	}
}

func TestProgram_ReportsFailureOrInvalidOutput(t *testing.T) {
	wantFailure := func(arguments string, reason keyring.Reason, kind fault.Kind, substrings ...string) {
		t.Helper()
		opts := programOptions(t, arguments)
		err := openKeyring(t, opts).EnsureMasterKey(t.Context())
		wantReason(t, err, reason, kind, append(substrings, "program")...)
		if strings.Contains(err.Error(), encodeKey(sequentialKey(9))) || strings.ContainsAny(err.Error(), "\n\x1b") {
			t.Errorf("error = %q, want no key and no control characters in it", err)
		}
		if len(err.Error()) > 2000 {
			t.Errorf("error message has %d bytes, want at most 2000", len(err.Error()))
		}
	}
	wantFailure("failing", keyring.Failed, fault.Unavailable, "exit status 3", "its output: ", "vault is sealed")
	wantFailure("garbage", keyring.NotBase64, fault.Invalid)
	wantFailure("short", keyring.TooShort, fault.Invalid, "31 bytes")
	wantFailure("long", keyring.WrongLength, fault.Invalid, "33 bytes")
	wantFailure("endless", keyring.TooLong, fault.Invalid, "1024 bytes or more")
	wantFailure("silent", keyring.TooShort, fault.Invalid, "0 bytes")
}

func TestProgram_TimesOut(t *testing.T) {
	opts := programOptions(t, "slow")
	opts.Master.Timeout = 300 * time.Millisecond
	wantReason(t, openKeyring(t, opts).EnsureMasterKey(t.Context()), keyring.TimedOut, fault.Unavailable, "Security.MasterKey.Exec.TimeoutInSec")
}

func TestProgram_ReportsMissingExecutable(t *testing.T) {
	opts := fileOptions(newDisk(t))
	opts.Master = keyring.MasterSource{Program: "/no/such/program"}
	wantReason(t, openKeyring(t, opts).EnsureMasterKey(t.Context()), keyring.CannotStart, fault.Unavailable, "/no/such/program", "no such file")
}

// The program runs once, not once per database, and is not restarted immediately after a failure.
func TestProgram_RunsOnce(t *testing.T) {
	countRuns := func(file string) int {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(text), "ran")
	}
	opts := programOptions(t, "raw")
	file := t.TempDir() + "/runs"
	t.Setenv("ROOKERY_TEST_KEEPER", file)
	k := openKeyring(t, opts)
	for _, name := range []string{"a", "b", "c"} {
		key := createKey(t, k, database(name, idA))
		wantKey(t, k, database(name, idA), key)
	}
	if got := countRuns(file); got != 1 {
		t.Errorf("program ran %d times for three databases, want 1", got)
	}

	opts = programOptions(t, "failing")
	file = t.TempDir() + "/runs"
	t.Setenv("ROOKERY_TEST_KEEPER", file)
	fakeClock := newClock()
	opts.Now = func() time.Time { return fakeClock.now }
	k = openKeyring(t, opts)
	for range 5 {
		wantReason(t, k.EnsureMasterKey(t.Context()), keyring.Failed, fault.Unavailable)
	}
	if got := countRuns(file); got != 1 {
		t.Errorf("failing program ran %d times for five calls, want 1", got)
	}
	fakeClock.now = fakeClock.now.Add(10 * time.Second)
	wantReason(t, k.EnsureMasterKey(t.Context()), keyring.Failed, fault.Unavailable)
	if got := countRuns(file); got != 2 {
		t.Errorf("failing program ran %d times after the retry delay, want 2", got)
	}
}
