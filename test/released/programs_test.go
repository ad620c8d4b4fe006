package released

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// skipUnlessInstalled skips the test if one of the programs is not installed.
func skipUnlessInstalled(t *testing.T, programs ...string) {
	t.Helper()
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("this needs %s", name)
		}
	}
}

// The calls that users of a release would type still work.
func TestReleased_CallsRespondAsBefore(t *testing.T) {
	skipUnlessInstalled(t, "sh", "curl")
	binary := binaryUnderTest(t)
	for _, folder := range releaseDirs(t) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			wants, err := readRecords[call](filepath.Join(folder, "calls.ndjson"))
			must(t, err)
			calls := make([]string, len(wants))
			for i, want := range wants {
				calls[i] = want.Call
			}
			done := 0
			err = runCalls(binary, t.TempDir(), calls, func(got call) {
				want := wants[done]
				done++
				if got.Status != want.Status && !isIntendedChange(want, got) {
					t.Errorf("%s\n\tstatus %d before, %d now", want.Call, want.Status, got.Status)
				} else if diff := diffShape("", want.Answer, got.Answer); diff != "" {
					t.Errorf("%s\n\t%s", want.Call, diff)
				}
			})
			if err != nil {
				t.Fatalf("failed after %d of %d calls: %v", done, len(wants), err)
			}
		})
	}
}

// sampleFlagValue returns the arguments that give a valid value to a flag. kind is the word that
// follows the flag in the output of --help, and is empty for a flag without a value. The help may
// use any word, such as "tag", for a string or a number, so an unknown kind gets "1", which is
// valid as both.
func sampleFlagValue(kind string) []string {
	switch kind {
	case "":
		return nil
	case "string", "file":
		return []string{"x"}
	case "stringArray":
		return []string{"a=b"}
	case "duration", "period", "time":
		return []string{"1s"}
	case "level":
		return []string{"warn"}
	}
	return []string{"1"}
}

// Each command is run with each of its flags, followed by --help, so that the flags are parsed but
// nothing is done.
func TestReleased_CommandsAcceptTheirFlags(t *testing.T) {
	checked := map[string]bool{} // most lines are the same in all releases
	binary := binaryUnderTest(t)
	for _, folder := range releaseDirs(t) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			lines, err := readLines(filepath.Join(folder, "commands.txt"))
			must(t, err)
			for _, line := range lines {
				if checked[line] {
					continue
				}
				checked[line] = true
				path, flags, kind := splitCommand(line)
				for _, flag := range flags {
					args := append(strings.Fields(path+" "+flag), sampleFlagValue(kind)...)
					out, err := exec.Command(binary, append(args, "--help")...).CombinedOutput()
					if err != nil {
						t.Errorf("rookery %s: %v\n%.300s", strings.Join(args, " "), err, out)
					} else if !strings.Contains(string(out), strings.TrimSpace("Usage:\n  rookery "+path)) {
						t.Errorf("rookery %s: the command no longer exists", path)
					}
				}
			}
		})
	}
}

// splitCommand parses a line of commands.txt, such as "query -o --output string", into the words of
// the command, the short and long names of the flag, and the kind of its value. For the line of a
// command itself, such as "query --help", flags is one empty string, so that the test runs the
// command once, with only the --help that it always appends.
func splitCommand(line string) (path string, flags []string, kind string) {
	for word := range strings.FieldsSeq(line) {
		switch {
		case word == "--help":
			return path, []string{""}, ""
		case word[0] == '-':
			flags = append(flags, word)
		case flags == nil:
			path = strings.TrimSpace(path + " " + word)
		default:
			kind = word
		}
	}
	return path, flags, kind
}

// apiError matches a compiler error in api.go, which means that an exported name has changed.
var apiError = regexp.MustCompile(`(?m)^.*api\.go:(\d+):\d+: (.*)$`)

// Every name that the public packages exported still exists, with the same type.
func TestReleased_GoPackagesKeepTheirExports(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the whole program")
	}
	for _, folder := range releaseDirs(t) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			file := filepath.Join(folder, "api", "api.go")
			source, err := os.ReadFile(file)
			must(t, err)
			// testdata is a separate module. Naming the file builds it against this one.
			out, err := exec.Command("go", "build", "-gcflags=-e", file).CombinedOutput()
			if err == nil {
				return
			}
			changed := apiError.FindAllStringSubmatch(string(out), -1)
			if changed == nil {
				t.Fatalf("%v\n%s", err, out)
			}
			lines := strings.Split(string(source), "\n")
			for _, c := range changed {
				n, err := strconv.Atoi(c[1])
				must(t, err)
				t.Errorf("%s\n\tbefore: %s", c[2], lines[n-1])
			}
		})
	}
}

// runWithServer runs a command in dir while a new server is running. ROOKERY_URL holds the server's
// address.
func runWithServer(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	s, err := start(binaryUnderTest(t), t.TempDir())
	must(t, err)
	defer s.kill()
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "ROOKERY_URL="+s.url)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", cmd, err, out)
	}
}

func TestReleased_GoProgramWorks(t *testing.T) {
	runWithServer(t, ".", "go", "test", "-count=1", "./program/testdata")
}

// The program runs with versions 5 and 7 of RavenDB's official Node.js client, which test/e2e
// installs under the names ravendb-5 and ravendb-7.
func TestReleased_NodeJSProgramWorks(t *testing.T) {
	skipUnlessInstalled(t, "node")
	program, err := filepath.Abs(filepath.Join(testdata, "program.mjs"))
	must(t, err)
	const clients = "../e2e"
	for _, client := range []string{"ravendb-5", "ravendb-7"} {
		t.Run(client, func(t *testing.T) {
			if _, err := os.Stat(filepath.Join(clients, "node_modules", client)); err != nil {
				t.Skip("the client is not installed: run npm ci in test/e2e")
			}
			runWithServer(t, clients, "node", program, client)
		})
	}
}
