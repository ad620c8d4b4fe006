package oracles

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var (
	sdkFlag    = flag.String("sdk", "", "the conda prefix of the .NET SDK; if empty, the tests use recorded results")
	seedFlag   = flag.Uint64("seed", 1, "the seed of the inputs")
	updateFlag = flag.Bool("update", false, "rewrite the recorded results")
)

// consult returns the lines that an oracle prints, from a run or from the recording at path.
func consult(t *testing.T, path string, run func() string) []string {
	t.Helper()
	if *seedFlag != 1 && (*sdkFlag == "" || *updateFlag) {
		t.Fatal("the recordings are for seed 1")
	}
	if *sdkFlag == "" {
		return splitLines(readFile(t, path))
	}
	output := run()
	if *updateFlag {
		writeFile(t, path, output)
	}
	return splitLines(output)
}

func splitLines(s string) []string { return strings.Split(strings.TrimSuffix(s, "\n"), "\n") }

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// runIsolated runs a command without telemetry, in a network namespace that has only a loopback device.
func runIsolated(t *testing.T, input string, args ...string) string {
	t.Helper()
	unshare := []string{"--net"}
	if os.Getuid() != 0 {
		unshare = append(unshare, "--map-root-user")
	}
	cmd := exec.CommandContext(t.Context(), "unshare", append(unshare, args...)...)
	cmd.Env = append(os.Environ(), "DOTNET_CLI_TELEMETRY_OPTOUT=1", "DOTNET_EnableDiagnostics=0", "TZ=UTC", "LC_ALL=C.UTF-8",
		"LD_LIBRARY_PATH="+filepath.Join(*sdkFlag, "lib"))
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%.3000s\n%.3000s", args[0], err, stderr.Bytes(), output)
	}
	return string(output)
}

func pick[T any](r *rand.Rand, items ...T) T { return items[r.IntN(len(items))] }
