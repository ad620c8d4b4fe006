package transfer

import (
	"strings"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// Completeness records whether an import left anything out before it stopped. A resumed import
// cannot find that out from the file, because some omissions depend on the database.
//
// The value is a suffix of the marker. Earlier releases of the command line cannot parse it and
// start over, so an import adds it only if it is strict or has rejected a document of a dump.
type Completeness string

// The values of Completeness.
const (
	Unchecked  Completeness = "" // the import was not strict
	Complete   Completeness = ":complete"
	Incomplete Completeness = ":incomplete"
)

// ParseMarker parses the value of Report.Mark. The error is a *dump.MarkError.
func ParseMarker(text string) (dump.Mark, Completeness, error) {
	completeness := Unchecked
	for _, suffix := range []Completeness{Complete, Incomplete} {
		if strings.HasSuffix(text, string(suffix)) {
			completeness = suffix
		}
	}
	mark, err := dump.ParseMark(strings.TrimSuffix(text, string(completeness)))
	return mark, completeness, err
}

// marker returns the value of Report.Mark.
func (c *committer) marker() string {
	return c.mark.String() + string(c.completeness())
}

// completeness errs on the side of Incomplete: it includes the omissions of the whole last batch,
// even if the import stopped in the middle of it.
func (c *committer) completeness() Completeness {
	o := &c.importer.options
	skippedProblems := c.tally.problemCount
	if !c.isWithinProblemLimit(skippedProblems) {
		skippedProblems-- // The item that stopped the import comes after the marker.
	}
	switch {
	case o.earlierOmission() != "", skippedProblems > 0 && !c.rejected.isEmpty():
		return Incomplete
	case !o.Strict || c.mark.Items == 0:
		return Unchecked
	case skippedProblems > 0 || c.tally.omissionCount > 0 || len(c.file.leftOut) > 0 || c.outcomes.overwritten > 0:
		return Incomplete
	}
	return Complete
}

// earlierOmission returns the entry of Report.LeftOut for the import that o resumes, or "".
func (o *ImportOptions) earlierOmission() string {
	switch {
	case o.DryRun: // A dry run ignores the marker.
	case o.ResumeCompleteness == Incomplete:
		return "parts that were skipped before the import was interrupted; see its earlier summary"
	case o.ResumeCompleteness == Unchecked && o.Strict && o.ResumeFrom.Items > 0:
		return "possibly items before the marker, which is from an import that was not strict; import the whole file to check"
	}
	return ""
}
