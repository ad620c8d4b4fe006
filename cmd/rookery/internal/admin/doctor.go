package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/doctor"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const (
	clusterPackagePath = "/admin/debug/cluster-info-package"
	// doctorTimeout and doctorPackageBytesMax limit the download of a package into memory.
	doctorTimeout         = time.Minute
	doctorPackageBytesMax = 512 << 20
)

func newDoctorCommand() *cobra.Command {
	var output string
	var since time.Duration
	cmd := &cobra.Command{
		Use:     "doctor ZIP|DATADIR|URL",
		Short:   "Name the faults in a debug package, a data directory or a running cluster",
		Args:    cli.NonEmptyArgs(1, 1),
		Example: "  rookery doctor http://127.0.0.1:8080",
		RunE: func(cmd *cobra.Command, args []string) error {
			if output != "" && output != "json" {
				return cli.Usagef("--output must be json or omitted, not %q", output)
			}
			if since < 0 {
				return cli.Usagef("--since must not be negative")
			}
			evidence, err := readEvidence(cmd.Context(), args[0])
			if err != nil {
				return &examinationError{err}
			}
			report := doctor.Diagnose(evidence, since)
			if err := printDiagnosis(cmd, &report, output); err != nil {
				return &examinationError{err}
			}
			if n := report.Warnings(); n > 0 {
				return fmt.Errorf("faults found: %d", n)
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "json prints the report as JSON (default: a line for each finding)")
	cmd.Flags().DurationVar(&since, "since", 0, "omit faults that ended longer than this before the last measurement")
	cli.WithLongHelp(cmd, `Current faults come first, and what they explain is indented. Faults that have passed follow, with "until=".
The exit code is 0 if there are at most hints, 1 if there are current or past faults, and 2 if nothing could be examined.`)
	return cli.RejectsDatabase(cli.UsesFiles(cli.Requires(access.Operate, "GET "+clusterPackagePath, cmd)))
}

// examinationError reports that the doctor could not run. Exit code 1 is reserved for findings.
type examinationError struct{ error }

func (e *examinationError) Unwrap() error { return e.error }
func (e *examinationError) ExitCode() int { return cli.ExitUsage }

func readEvidence(ctx context.Context, source string) (*doctor.Evidence, error) {
	if cli.LooksLikeURL(source) {
		evidence, err := downloadEvidence(ctx, source)
		if errors.Is(err, context.DeadlineExceeded) {
			err = fmt.Errorf("the node sent no debug package within %v: try another node, or its data directory", doctorTimeout)
		}
		return evidence, err
	}
	file, err := os.Open(source)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return doctor.ReadDataDir(vfs.OS(), filepath.ToSlash(source))
	}
	return doctor.ReadPackage(file, info.Size())
}

func downloadEvidence(ctx context.Context, serverURL string) (*doctor.Evidence, error) {
	ctx, cancel := context.WithTimeout(ctx, doctorTimeout)
	defer cancel()
	resp, err := cli.Remote{BaseURL: serverURL}.Send(ctx, http.MethodGet, clusterPackagePath, nil, nil, "")
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, doctorPackageBytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(data) > doctorPackageBytesMax {
		return nil, errors.New("the debug package is too large: save it with 'rookery debug-package --cluster', and examine the file")
	}
	return doctor.ReadPackage(bytes.NewReader(data), int64(len(data)))
}

func printDiagnosis(cmd *cobra.Command, report *doctor.Report, format string) error {
	if format == "json" {
		text, err := json.Marshal(report)
		if err != nil {
			return err
		}
		return cli.PrintJSON(cmd, text)
	}
	if report.Warnings() == 0 && len(report.Notes) > 0 {
		fmt.Fprintln(cmd.OutOrStdout(), "No faults found, but the evidence is incomplete.")
	} else if report.Warnings() == 0 {
		fmt.Fprintln(cmd.OutOrStdout(), "No faults found.")
	}
	for _, finding := range report.Findings {
		fmt.Fprintln(cmd.OutOrStdout(), finding)
	}
	if len(report.Nodes) > 0 {
		cli.Notef(cmd, "Examined the metrics of %s from %s to %s.",
			cli.JoinOrNone(report.Nodes), report.From.Format(time.RFC3339), report.To.Format(time.RFC3339))
	}
	for _, note := range report.Notes {
		cli.Notef(cmd, "%s", note)
	}
	return nil
}
