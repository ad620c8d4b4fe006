package data

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Two files have the same base name, so the IDs of the second are derived from its whole path. The
// resume command must pass that path as --source, which takes a single file, so each file gets its
// own command. The marker at which the first file stopped (3:4) must replace the marker of the
// original command line (1:2).
func TestImport_ResumeCommandKeepsEachSource(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the expected command has POSIX shell quoting, which Windows does not use")
	}
	t.Chdir(t.TempDir())
	for _, name := range []string{"a/it's.csv", "b/it's.csv"} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run := importRun{cmd: newImportCommand(), address: "URL", flags: &importFlags{}}
	if err := run.cmd.ParseFlags([]string{"--column", "a,b=text", "--column=#2=skip", "--resume=1:2", "--single-pass", "--null="}); err != nil {
		t.Fatal(err)
	}
	files, err := run.flags.resolveFiles([]string{"a/it's.csv", "b/it's.csv"})
	if err != nil {
		t.Fatal(err)
	}
	files[0].resume = "3:4"
	const common = `rookery import URL --column 'a,b=text' --column '#2=skip' --null '' --single-pass `
	want := common + `--resume=3:4 'a/it'\''s.csv' &&` + "\n  " + common + `--source 'b/it'\''s.csv' 'b/it'\''s.csv'`
	if got := strings.ReplaceAll(run.resumeCommand(files[0], files[1:]), shellJoin(os.Args[0]), "rookery"); got != want {
		t.Errorf("resumeCommand() =\n%s\nwant\n%s", got, want)
	}
}
