package monitorapi

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// environmentReport is the storage report of one of a database's storage environments.
type environmentReport struct {
	Name   string
	Type   string // "Documents" or "Index"
	Report storageReport
}

// storageReport is the JSON form of a storage.Report. A structure is a B+tree, or the set of
// sections that holds the rows of a table. A section is a run of consecutive pages (see package
// section).
type storageReport struct {
	DataFile   dataFileReport
	Journals   []fileReport
	TempFiles  []fileReport // the image files, whose copies of encrypted pages repair torn writes to the data file
	Structures []structureReport
	// TotalBytes is the combined length of all files, and HeaderBytes is the length of the two
	// header files. UnflushedBytes is the memory used by pages that are not yet in the data file.
	TotalBytes, HeaderBytes, UnflushedBytes int64
}

type dataFileReport struct {
	AllocatedSpaceInBytes    int64 // length of the data file
	UsedSpaceInBytes         int64 // pages of structures, bitmap pages and reserved pages
	FreeSpaceInBytes         int64 // freed pages that will be reused
	PreallocatedSpaceInBytes int64 // pages that have never been used
	// used pages past the end of the file; 0 unless a full disk keeps recovered pages in memory
	BeyondFileInBytes int64
	BitmapBytes       int64 // part of the used space that holds the free space bitmap
	ReservedBytes     int64 // part of the used space that precedes the first usable page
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
	// This field and the following ones are set only if the request has the parameter details=true.
	// Density is UsedSpaceInBytes divided by AllocatedSpaceInBytes.
	UsedSpaceInBytes *int64      `json:",omitempty"`
	Density          *float64    `json:",omitempty"`
	Rows             *rowsReport `json:",omitempty"`
}

// rowsReport is the JSON form of storage.StructureReport.Rows: how the bytes of a table's section
// pages are used. section.Usage describes the fields.
type rowsReport struct {
	RowBytes, DeadBytes, FreeBytes, UnmadeBytes, OtherBytes uint64
}

// getStorageReport reports what uses the disk space of a database. It covers all storage
// environments, or only the environments that match the parameter "name". With details=true, it
// reads all pages to measure how full they are.
func (h *handler) getStorageReport(r *web.Request) error {
	details, err := r.BoolParam("details")
	if err != nil {
		return err
	}
	name := r.Params.Get("name")
	resp := struct {
		Results []environmentReport
		// ConflictRevisions counts the revisions that were saved because of conflicts. They are
		// stored in the revisions table, so Results already includes their size.
		ConflictRevisions struct{ Count, SizeInBytes int64 } `json:",omitzero"`
		HeldTombstones    []heldTombstones                   `json:",omitempty"`
	}{Results: []environmentReport{}}
	if err := r.View(func(tx *storage.ReadTx) (err error) {
		resp.ConflictRevisions.Count, resp.ConflictRevisions.SizeInBytes, err = r.DB.Store().Revisions().ConflictStats(tx, r.HTTP.Context().Err)
		return err
	}); err != nil {
		return err
	}
	consumers, err := r.DB.Consumers()
	if err != nil {
		return err
	}
	for _, c := range consumers {
		if c.RetainedMarkers > 0 {
			resp.HeldTombstones = append(resp.HeldTombstones, heldTombstones{For: c.Name, Count: c.RetainedMarkers})
		}
	}
	for _, env := range r.DB.Environments() {
		if name != "" && !strings.EqualFold(name, env.Name) {
			continue
		}
		report, err := env.Report(details, r.HTTP.Context().Err)
		if _, closed := errors.AsType[*storage.ClosedError](err); closed && env.Type == "Index" {
			continue // the index was deleted or replaced concurrently
		}
		if err != nil {
			return fmt.Errorf("report of %s: %w", env.Name, err)
		}
		resp.Results = append(resp.Results, environmentReport{env.Name, env.Type, newStorageReport(report, details)})
	}
	return r.JSON(resp)
}

// heldTombstones counts the tombstones that cannot be purged because of one consumer.
type heldTombstones struct {
	For   string // name of the change feed consumer
	Count int64
}

func newStorageReport(in storage.Report, details bool) storageReport {
	out := storageReport{
		DataFile: dataFileReport{
			AllocatedSpaceInBytes: in.DataBytes, FreeSpaceInBytes: in.FreeBytes, PreallocatedSpaceInBytes: in.PreallocatedBytes,
			UsedSpaceInBytes:  in.DataBytes + in.BeyondFileBytes - in.FreeBytes - in.PreallocatedBytes,
			BeyondFileInBytes: in.BeyondFileBytes, BitmapBytes: in.BitmapBytes, ReservedBytes: in.ReservedBytes,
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
		out.Structures = append(out.Structures, newStructureReport(s, details))
	}
	return out
}

func newStructureReport(in storage.StructureReport, details bool) structureReport {
	out := structureReport{
		Name: in.Name, Type: in.Kind, NumberOfEntries: in.Entries, Depth: in.Depth,
		BranchPages: in.BranchPages, LeafPages: in.LeafPages, SectionPages: in.SectionPages, OverflowPages: in.OverflowPages,
		PageCount:             in.BranchPages + in.LeafPages + in.SectionPages + in.OverflowPages,
		AllocatedSpaceInBytes: in.Bytes,
	}
	if out.Name == "" {
		out.Name = catalogDisplayName
	}
	if details {
		out.UsedSpaceInBytes, out.Density = &in.UsedBytes, &in.Density
		if in.SectionPages > 0 {
			rows := rowsReport(in.Rows)
			out.Rows = &rows
		}
	}
	return out
}

// catalogDisplayName is the name shown for the catalog, the tree that lists all other structures.
// The catalog itself has no name.
const catalogDisplayName = "@catalog"
