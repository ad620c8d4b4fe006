package released

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

const testdata = "testdata"

// buildDir is the directory in which the binary is built if ROOKERY_BIN is not set.
var buildDir string

// binary returns the path of the program under test, building it on first use if necessary.
var binary = sync.OnceValues(func() (string, error) {
	if path := os.Getenv("ROOKERY_BIN"); path != "" {
		return filepath.Abs(path)
	}
	return build(buildDir)
})

func TestMain(m *testing.M) {
	var err error
	if buildDir, err = os.MkdirTemp("", "rookery-released-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	os.RemoveAll(buildDir)
	os.Exit(code)
}

// binaryUnderTest returns the path of the program under test. It skips the test in short mode.
func binaryUnderTest(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs the real binary")
	}
	program, err := binary()
	must(t, err)
	return program
}

// recordingDirs returns the directories of all recordings.
func recordingDirs(t *testing.T) []string {
	t.Helper()
	return dirsWith(t, "data.tar.gz")
}

// releaseDirs returns the directories of the full recordings, which have more than data.
func releaseDirs(t *testing.T) []string {
	t.Helper()
	return dirsWith(t, releaseProfile.answersFile)
}

// dirsWith returns the directories in testdata that have a file of the given name.
func dirsWith(t *testing.T, name string) []string {
	t.Helper()
	folders, err := filepath.Glob(filepath.Join(testdata, "*", name))
	if err != nil || len(folders) == 0 {
		t.Fatalf("found no release in %s: %v", testdata, err)
	}
	for i, file := range folders {
		folders[i] = filepath.Dir(file)
	}
	return folders
}

// must fails the test if err is not nil.
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
