package data

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestShell_WritesAfterPreviewAndConfirmation(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	read := func() string {
		t.Helper()
		out, _, err := program.Run(t, ".output csv\nfrom Wrens select N;", "shell", url)
		clitest.Must(t, err)
		return strings.TrimSpace(strings.TrimPrefix(out, "id(),N"))
	}
	for _, step := range []struct{ input, preview, want string }{
		{`.put "a b" {"N": 1, "@metadata": {"@collection": "Wrens"}}`, "+ N: 1\n", "a b,1"},
		{`.put 'a b' {"N": 2};`, "- N: 1\n+ N: 2\n", "a b,2"},
		{".param n=3\nfrom Wrens update {\nthis.N += $n;\nthis.N++;\n};", "the first, \"a b\":\n- N: 2\n+ N: 6\n", "a b,6"},
		{`from Wrens update { del("herons/1") }`, `calls del with ["herons/1"`, "a b,6"},
		{`.put wrens| {"N": 7, "@metadata": {"@collection": "Wrens"}}`, "+ N: 7\n", "a b,6\nwrens/1,7"},
		{"\ufeff.put wrens/1\n{\n\t\"A\": {}\n\t,\"N\": 8\n};\n.param n=1", "+ N: 8\n", "a b,6\nwrens/1,8"},
		{".delete from Wrens\nwhere N = 9;", "", "a b,6\nwrens/1,8"},
		{".delete from\nWrens where N = 9;", "", "a b,6\nwrens/1,8"},
		{"from Wrens where N = 8 update { this.N = `a \n`.length }", "+ N: 3\n", "a b,6\nwrens/1,3"},
		{"from Wrens where N = 3 \\ \nupdate { this.N = 8 };  ", "+ N: 8\n", "a b,6\nwrens/1,8"},
		{".delete from Wrens // not all;\nwhere N = 9;", "", "a b,6\nwrens/1,8"},
		{".delete from Wrens where N = 6", "- a b\n", "wrens/1,8"},
		{".delete wrens/1", "- N: 8\n", ""},
		{`.put wrens/2 {"N": 2, "@metadata": {"@collection": "Wrens"}}`, "+ N: 2\n", "wrens/2,2"},
		{`.put wrens| {"N": 3, "@metadata": {"@collection": "Wrens"}}`, "+ N: 3\n", "wrens/2,2\nwrens/3,3"},
		{`from Wrens where N = 3 update { incrementCounter(this, "c") }`, "incrementCounter", "wrens/2,2\nwrens/3,3"},
		{".delete wrens/3", "- @counters (1)\n", "wrens/2,2"},
	} {
		before := read()
		_, shown, err := program.Run(t, step.input, "shell", url)
		if (err == nil) != (step.preview == "") || !strings.Contains(shown, step.preview) || read() != before {
			t.Fatalf("%s without --yes = %q, %v, want the preview %q and no change", step.input, shown, err, step.preview)
		}
		_, _, err = program.Run(t, step.input, "shell", url, "--yes")
		if got := read(); err != nil || got != step.want {
			t.Fatalf("%s leaves %q, %v, want %q", step.input, got, err, step.want)
		}
	}
	for _, input := range []string{".put", ".put a", ".put a [1]", ".put a {", ".delete", ".delete missing", ".delete a b"} {
		if _, _, err := program.Run(t, input, "shell", url, "--yes"); err == nil {
			t.Errorf("%s succeeded", input)
		}
	}
}

func TestShell_RefusesDotCommandInUnfinishedDelete(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	for _, input := range []string{
		".delete from Herons where Name != \"keep\"\n.quit\n",
		".delete from Herons \\\nwhere Name != 'keep' // a comment\n\n  .qiut;\n",
	} {
		_, _, err := program.Run(t, input, "shell", url, "--yes")
		if err == nil || !strings.Contains(err.Error(), "did not run") {
			t.Errorf("%q = %v, want a refusal", input, err)
		}
	}
}

func TestShell_DoesNotWriteWithExplain(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	for _, input := range []string{".put a {}", ".delete herons/1", "from Herons update { this.N = 1 }"} {
		_, _, err := program.Run(t, input, "shell", url, "--yes", "--explain")
		if err == nil || !strings.Contains(err.Error(), "does not write") {
			t.Errorf("%s = %v, want a refusal", input, err)
		}
	}
}

func TestShell_SaysThatAFailedPatchIsNotUndone(t *testing.T) {
	t.Parallel()
	const input = `.put wrens/1 {"N": 1, "@metadata": {"@collection": "Wrens"}}
.put wrens/2 {"N": 2, "@metadata": {"@collection": "Wrens"}}
from Wrens update { if (this.N++ == 2) throw "no" }`
	_, shown, err := program.Run(t, input, "shell", clitest.StartSample(t), "--yes")
	if want := "any documents that it has patched stay patched"; err == nil || !strings.Contains(shown, want) {
		t.Errorf("shell = %q, %v, want an error and the warning %q", shown, err, want)
	}
}
