package monitorapi

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// environmentReport is the report of one environment of a database.
type environmentReport struct {
	Name   string
	Type   string // Documents or Index
	Report storageReport
}

// storageReport is a storage.Report as it is told.
type storageReport struct {
	DataFile   dataFileReport
	Journals   []fileReport
	TempFiles  []fileReport // copies of encrypted pages on their way to the data file
	Structures []structureReport
	// TotalBytes is the length of all files.
	TotalBytes, HeaderBytes, UnflushedBytes int64
}

type dataFileReport struct {
	AllocatedSpaceInBytes    int64 // its length
	UsedSpaceInBytes         int64 // pages of structures, bitmaps, and those reserved
	FreeSpaceInBytes         int64 // pages that will be used again
	PreallocatedSpaceInBytes int64 // pages that were never used
	BeyondFileInBytes        int64 // of those used, what is still in memory and journals only
	BitmapBytes              int64 // of those used
	ReservedBytes            int64 // of those used
}

type fileReport struct {
	Name                  string
	AllocatedSpaceInBytes int64
}

type structureReport struct {
	Name, Type                                          string
	NumberOfEntries                                     uint64
	Depth                                               int
	BranchPages, LeafPages, SectionPages, OverflowPages uint64
	PageCount                                           uint64
	AllocatedSpaceInBytes                               int64
	UsedSpaceInBytes                                    *int64      `json:",omitempty"` // with details, as what follows
	Density                                             *float64    `json:",omitempty"`
	Rows                                                *rowsReport `json:",omitempty"`
}

type rowsReport struct {
	RowBytes, DeadBytes, FreeBytes, UnmadeBytes, OtherBytes uint64
}

// getStorageReport tells what takes the disk space of a database: of all its environments, or of those with a name.
func (h *handler) getStorageReport(r *web.Request) error {
	details, err := r.BoolParam("details")
	if err != nil {
		return err
	}
	name := r.Params.Get("name")
	told := struct {
		Results           []environmentReport
		ConflictRevisions struct{ Count, SizeInBytes int64 } `json:",omitzero"` // a part of the table of revisions
		HeldTombstones    []heldTombstones                   `json:",omitempty"`
	}{Results: []environmentReport{}}
	if err := r.View(func(tx *storage.ReadTx) (err error) {
		told.ConflictRevisions.Count, told.ConflictRevisions.SizeInBytes, err = r.DB.Store().ConflictRevisions(tx, r.HTTP.Context().Err)
		return err
	}); err != nil {
		return err
	}
	consumers, err := r.DB.Consumers()
	if err != nil {
		return err
	}
	for _, c := range consumers {
		if c.HeldBack > 0 {
			told.HeldTombstones = append(told.HeldTombstones, heldTombstones{For: c.Name, Count: c.HeldBack})
		}
	}
	for _, env := range r.DB.Environments() {
		if name != "" && !strings.EqualFold(name, env.Name) {
			continue
		}
		report, err := env.Report(details, r.HTTP.Context().Err)
		if _, gone := errors.AsType[*storage.ClosedError](err); gone && env.Type == "Index" {
			continue // removed or replaced meanwhile
		}
		if err != nil {
			return fmt.Errorf("report of %s: %w", env.Name, err)
		}
		told.Results = append(told.Results, environmentReport{env.Name, env.Type, toldReport(report, details)})
	}
	return r.JSON(told)
}

// heldTombstones says for whom tombstones stay.
type heldTombstones struct {
	For   string // a consumer of the change feed
	Count int64
}

func toldReport(in storage.Report, details bool) storageReport {
	out := storageReport{
		DataFile: dataFileReport{
			AllocatedSpaceInBytes: in.DataBytes, FreeSpaceInBytes: in.FreeBytes, PreallocatedSpaceInBytes: in.PreallocatedBytes,
			UsedSpaceInBytes:  in.DataBytes + in.BeyondBytes - in.FreeBytes - in.PreallocatedBytes,
			BeyondFileInBytes: in.BeyondBytes, BitmapBytes: in.BitmapBytes, ReservedBytes: in.ReservedBytes,
		},
		Journals: []fileReport{}, TempFiles: []fileReport{}, Structures: []structureReport{},
		TotalBytes: in.TotalBytes(), HeaderBytes: in.HeaderBytes, UnflushedBytes: in.UnflushedBytes,
	}
	for _, f := range in.Journals {
		out.Journals = append(out.Journals, fileReport{Name: f.Name, AllocatedSpaceInBytes: f.Bytes})
	}
	for _, f := range in.Images {
		out.TempFiles = append(out.TempFiles, fileReport{Name: f.Name, AllocatedSpaceInBytes: f.Bytes})
	}
	for _, s := range in.Structures {
		out.Structures = append(out.Structures, toldStructure(s, details))
	}
	return out
}

func toldStructure(in storage.StructureReport, details bool) structureReport {
	out := structureReport{
		Name: in.Name, Type: in.Kind, NumberOfEntries: in.Entries, Depth: in.Depth,
		BranchPages: in.BranchPages, LeafPages: in.LeafPages, SectionPages: in.SectionPages, OverflowPages: in.OverflowPages,
		PageCount:             in.BranchPages + in.LeafPages + in.SectionPages + in.OverflowPages,
		AllocatedSpaceInBytes: in.Bytes,
	}
	if out.Name == "" {
		out.Name = catalogTitle
	}
	if details {
		out.UsedSpaceInBytes, out.Density = &in.UsedBytes, &in.Density
		if in.SectionPages > 0 {
			u := rowsReport(in.Rows)
			out.Rows = &u
		}
	}
	return out
}

// catalogTitle stands for the tree of all names, which has none itself.
const catalogTitle = "@catalog"
