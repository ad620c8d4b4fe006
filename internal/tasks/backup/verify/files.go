package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Options selects the files to verify. The zero value selects all. To limit the bandwidth, pass a
// throttled target to Files.
type Options struct {
	Owner *archive.Owner // if not nil, only the files of this task

	// BudgetBytes, if positive, stops reading after about that many bytes. Cursor comes from the
	// previous report, and is where reading resumes. Manifests, and the existence and size of all
	// files, are verified on every call.
	BudgetBytes int64
	Cursor      string

	Expect   Expect
	Progress func(bytes, totalBytes int64) // may be nil
}

// Expect lists what the backup task knows it has stored. No other file refers to the newest files,
// so this is the only way to detect their loss.
type Expect struct {
	Backups []string // names of manifests
	// Timeline is the name of the timeline whose log the task is shipping.
	Timeline     string
	Tx           storage.TxID // the last transaction shipped to Timeline's log
	ClusterIndex uint64       // archive.ClusterFile.Index of the last cluster data shipped with that log
	// LogSince is the start of the period that must be restorable from the log: retention may have
	// deleted the log of earlier transactions, but not of later ones. If it is zero, a log may
	// begin anywhere.
	LogSince time.Time
}

// Problem describes a file that is missing or differs from what was written.
type Problem struct {
	File    string // name within the target; ends in "*" if only a prefix is known
	Damage  archive.Damage
	Affects plan.Loss // the restore points that are lost because of it
	Message string    // human-readable summary of the other fields
}

// Report is the result of Files.
type Report struct {
	Location          string
	Files, TotalFiles int // read by this call, and stored in total; manifests are not counted
	Bytes, TotalBytes int64
	Cursor            string // for the next call; empty when the last file has been read

	ProblemCount int
	Problems     []Problem // the first ProblemsMax problems
	Warnings     []string  // files that could not be verified, and irregularities that may be harmless
}

// Err returns an error of kind fault.Corrupt if there are problems.
func (r *Report) Err() error {
	if r.ProblemCount == 0 {
		return nil
	}
	if r.ProblemCount == 1 {
		return fault.Errorf(fault.Corrupt, "verification of %s failed: %s", r.Location, r.Problems[0].Message)
	}
	return fault.Errorf(fault.Corrupt,
		"verification of %s found %d damaged or missing files; the first: %s",
		r.Location, r.ProblemCount, r.Problems[0].Message)
}

// Files verifies the files in a target. Damage is listed in the report; an error means that the
// target could not be read, or that the key decrypts none of its backups. Backups and retention may
// run concurrently.
func Files(ctx context.Context, t objstore.Target, key *archive.Key, o Options) (Report, error) {
	report := Report{Location: t.Location()}
	catalog, err := o.list(ctx, t, key)
	if err != nil {
		return report, err
	}
	found, err := o.Expect.checkCatalog(ctx, t, catalog)
	if err != nil {
		return report, err
	}
	readFindings, err := report.readFiles(ctx, t, catalog, found, o)
	if err != nil {
		return report, err
	}
	if len(found)+len(readFindings) > 0 {
		// A listing is not atomic, and retention may have been running. Report only the problems
		// that a second listing confirms.
		if catalog, err = o.list(ctx, t, key); err != nil {
			return report, err
		}
		second, err := o.Expect.checkCatalog(ctx, t, catalog)
		if err != nil {
			return report, err
		}
		report.addProblems(catalog, confirmFindings(catalog, found, second, readFindings))
	}
	return report, report.addWarnings(catalog)
}

func (o *Options) list(ctx context.Context, t objstore.Target, key *archive.Key) (*archive.Catalog, error) {
	if o.Owner != nil {
		return archive.ListOwn(ctx, t, key, *o.Owner)
	}
	return archive.List(ctx, t, key)
}

// hashedObjects returns all files whose hash is recorded in a manifest or in their name, sorted by
// name.
func hashedObjects(c *archive.Catalog) []archive.Object {
	var all []archive.Object
	for _, b := range c.Backups {
		all = append(all, b.Objects()...)
	}
	for _, log := range c.Logs {
		for _, f := range log.Files {
			all = append(all, f.Object)
		}
		for _, f := range log.Cluster {
			all = append(all, f.Object)
		}
	}
	slices.SortFunc(all, func(a, b archive.Object) int { return cmp.Compare(a.Name, b.Name) })
	return slices.Compact(all)
}

func findingNames(findings []finding) map[string]bool {
	names := map[string]bool{}
	for _, f := range findings {
		names[f.Name] = true
	}
	return names
}

// readFiles reads the files after o.Cursor, in the order of their names, until o.BudgetBytes is
// used up, and returns a finding for each one that does not match its hash. It skips the files in
// alreadyFound, and updates the counters and the cursor in r.
func (r *Report) readFiles(ctx context.Context, t objstore.Target, c *archive.Catalog, alreadyFound []finding, o Options) ([]finding, error) {
	all, skip := hashedObjects(c), findingNames(alreadyFound)
	for _, file := range all {
		r.TotalFiles, r.TotalBytes = r.TotalFiles+1, r.TotalBytes+file.Size
	}
	var found []finding
	for i, file := range all {
		if file.Name <= o.Cursor || skip[file.Name] {
			continue
		}
		if o.BudgetBytes > 0 && r.Bytes >= o.BudgetBytes {
			r.Cursor = all[i-1].Name
			break
		}
		err := archive.Check(ctx, t, file)
		if _, ok := errors.AsType[*archive.DamagedError](err); ok { // retry, in case the download was at fault
			err = archive.Check(ctx, t, file)
		}
		if damage, ok := errors.AsType[*archive.DamagedError](err); ok {
			found = append(found, fileFinding(damage))
		} else if err != nil {
			return nil, err
		}
		if r.Files, r.Bytes = r.Files+1, r.Bytes+file.Size; o.Progress != nil {
			o.Progress(r.Bytes, r.TotalBytes)
		}
	}
	return found, nil
}

// confirmFindings drops the findings that concurrent retention may have caused. The slices first
// and second are the findings of the two listings, and c is the catalog of the second listing. The
// result contains the findings common to both listings. It also contains each finding from reading
// a file (readFindings), provided that the second listing still needs that file or reports it as
// damaged.
func confirmFindings(c *archive.Catalog, first, second, readFindings []finding) []finding {
	inFirst, inSecond, needed := findingNames(first), findingNames(second), hashedObjects(c)
	all := slices.DeleteFunc(second, func(f finding) bool { return !inFirst[f.Name] })
	for _, f := range readFindings {
		if _, ok := slices.BinarySearchFunc(needed, f.Name, func(o archive.Object, name string) int { return cmp.Compare(o.Name, name) }); ok || inSecond[f.Name] {
			all = append(all, f)
		}
	}
	slices.SortStableFunc(all, func(a, b finding) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b finding) bool { return a.Name == b.Name })
}

func (r *Report) addProblems(c *archive.Catalog, findings []finding) {
	r.ProblemCount = len(findings)
	for _, f := range findings[:min(len(findings), ProblemsMax)] {
		p := Problem{File: f.Name, Damage: f.Damage, Affects: f.loss(c), Message: f.Error() + "."}
		if lost := p.Affects.String(); lost != "" {
			p.Message += " These cannot be restored: " + lost + "."
		}
		r.Problems = append(r.Problems, p)
	}
}

// addWarnings sets r.Warnings. A manifest or timeline file that needs another key or a newer format
// is only a warning if some backup is readable. If none is, addWarnings returns that file's error.
func (r *Report) addWarnings(c *archive.Catalog) error {
	unreadable := map[archive.ID]bool{}
	for _, u := range c.Unreadable {
		unreadable[u.ID] = true
		if _, ok := errors.AsType[*archive.DamagedError](u.Err); ok {
			continue
		}
		if len(c.Backups) == 0 {
			return u.Err
		}
		r.Warnings = append(r.Warnings, fmt.Sprintf("Not verified: %v.", u.Err))
	}
	for _, unfinished := range c.Unclaimed {
		if !unreadable[unfinished.ID] && !slices.ContainsFunc(c.Backups, func(b *archive.Backup) bool { return b.ID == unfinished.ID }) {
			r.Warnings = append(r.Warnings,
				fmt.Sprintf("Backup %s has no manifest: it is not finished, or its manifest was deleted.", unfinished.ID))
		}
	}
	if len(c.Backups) == 0 {
		r.Warnings = append(r.Warnings, "There is no backup that could be restored.")
	}
	r.Warnings = r.Warnings[:min(len(r.Warnings), ProblemsMax)]
	return nil
}
