package data

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// printResumeHint prints how far an interrupted import of file got, and the command that resumes it
// and then imports the remaining files of the command line. If final is false, the server may have
// written more than lastReport shows.
func (r *importRun) printResumeHint(w io.Writer, file importFile, remaining []importFile, lastReport *importReport, final bool) {
	// The marker is the position in the file up to which everything is written. An empty or invalid
	// marker parses as the zero Mark, and the import then starts over.
	mark, completeness, _ := transfer.ParseMarker(cmp.Or(lastReport.Mark, file.resume))
	if r.incomplete {
		completeness = transfer.Incomplete
	}
	if file.resume = ""; mark.Items > 0 || completeness == transfer.Incomplete {
		file.resume = mark.String() + string(completeness)
	}
	switch {
	case !final && mark.Items == 0:
		fmt.Fprintln(w, "\nThe import was interrupted. The first items may have been written.")
	case !final:
		fmt.Fprintf(w, "\nThe import was interrupted. The file is imported up to item %d, and possibly further.\n", mark.Items)
	case mark.Items == 0:
		fmt.Fprintln(w, "\nThe import stopped. Nothing of this file was written.")
	default:
		fmt.Fprintf(w, "\nThe import stopped. The file is imported up to item %d.\n", mark.Items)
	}
	if !final && r.flags.newIDs {
		fmt.Fprintln(w, "Because of --new-ids, rows without an ID that were written after that will be stored twice.")
	}
	stoppedOnInvalid := lastReport.ProblemCount > int64(r.flags.errorsMax)
	instruction := "To resume, run"
	switch {
	case stoppedOnInvalid:
		instruction = "Correct the invalid item, then run"
	case mark.Items == 0:
		instruction = "To try again, run"
	}
	if file.isStream {
		instruction += " this with the same input, from its beginning"
	}
	fmt.Fprintf(w, "%s:\n\n  %s\n\n", instruction, r.resumeCommand(file, remaining))
	if stoppedOnInvalid {
		fmt.Fprint(w, "To skip invalid items instead, add --errors 100. To list them all, add --dry-run.\n\n")
	}
}

// resumeCommand returns the command line that imports the rest of file, and then the remaining
// files. It repeats the flags of the current command, except --resume and --source, which it sets
// for each file. A file name that begins with "-" gets the prefix "./", so that it is not taken for
// a flag.
func (r *importRun) resumeCommand(file importFile, remaining []importFile) string {
	commandPrefix := []string{os.Args[0], "import", r.address}
	r.cmd.Flags().Visit(func(f *pflag.Flag) {
		list, repeated := f.Value.(pflag.SliceValue)
		switch {
		case f.Name == "resume" || f.Name == "source":
		case repeated:
			for _, value := range list.GetSlice() {
				commandPrefix = append(commandPrefix, "--"+f.Name, value)
			}
		case f.Value.Type() != "bool":
			commandPrefix = append(commandPrefix, "--"+f.Name, f.Value.String())
		case f.Value.String() == "true":
			commandPrefix = append(commandPrefix, "--"+f.Name)
		}
	})
	// The flag --source takes a single file. If any file needs it, each file gets its own command.
	files := slices.Concat([]importFile{file}, remaining)
	separateCommands := slices.ContainsFunc(files, importFile.needsSource)
	var lines []string
	words := slices.Clone(commandPrefix)
	for i, f := range files {
		if f.resume != "" {
			words = append(words, "--resume="+f.resume)
		}
		if f.needsSource() {
			words = append(words, "--source", f.source)
		}
		if f.name != "-" && strings.HasPrefix(f.name, "-") {
			f.name = "./" + f.name
		}
		if words = append(words, f.name); separateCommands || i == len(files)-1 {
			lines, words = append(lines, shellJoin(words...)), slices.Clone(commandPrefix)
		}
	}
	return strings.Join(lines, " &&\n  ")
}

// needsSource reports whether resuming f requires --source, because its source cannot be derived
// from its base name.
func (f importFile) needsSource() bool {
	return f.source != "" && (f.isStream || f.source != filepath.Base(f.name))
}

// shellSafeWord matches a word that needs no quoting in any shell. The word must not begin with an
// equals sign, which zsh would expand.
var shellSafeWord = regexp.MustCompile(`^[\w./:+-][\w./:+=-]*$`)

// shellJoin joins words into a command line, and quotes them so that a shell takes them literally.
// On Windows, the backslashes of a path need no quotes.
func shellJoin(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		switch {
		case shellSafeWord.MatchString(word):
			quoted[i] = word
		case runtime.GOOS != "windows":
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		case shellSafeWord.MatchString(strings.ReplaceAll(word, `\`, "/")):
			quoted[i] = word
		default: // PowerShell quoting
			quoted[i] = "'" + strings.ReplaceAll(word, "'", "''") + "'"
		}
	}
	return strings.Join(quoted, " ")
}
