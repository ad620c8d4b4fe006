package logical

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/rookerydb/rookery/internal/storage"
)

// copyBufferBytes is the total size of the pages that are read at once.
const copyBufferBytes = 1 << 20

// writeFromScratchCopy copies the database's files the way a snapshot backup does, which does not
// require the database to retain old pages in memory, and then exports that copy. The copy of an
// encrypted database is encrypted. clusterTxID is the ID under which the database's cluster-wide
// transactions appear in change vectors.
func (s *Source) writeFromScratchCopy(ctx context.Context, clusterTxID string, after Point, begin BeginFunc) (r Result, err error) {
	dir := path.Join(s.TempDir, "logical-"+rand.Text())
	defer func() { err = errors.Join(err, s.FS.RemoveAll(dir)) }()
	var w io.Writer
	if err := s.copyTo(ctx, dir, clusterTxID, func(lastClusterTx uint64) (err error) {
		w, err = begin(lastClusterTx)
		return err
	}); err != nil {
		return Result{}, fmt.Errorf("copy the database to %s, as it changes too fast to be read in place: %w", s.TempDir, err)
	}
	db, err := s.DB.OpenCopy(s.FS, dir)
	if err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	r, err = s.write(ctx, db, after, func(uint64) (io.Writer, error) { return w, nil })
	r.Scratch = true
	return r, err
}

// copyTo copies the database's files to dir: first the pages, then the journal records that were
// written in the meantime. Once the last commit of the copy is known, it calls onEnd with the Raft
// log index of the last cluster-wide transaction that the copy is known to include. It reads that
// index before it copies the journal records, so that the copy cannot end before that transaction.
func (s *Source) copyTo(ctx context.Context, dir, clusterTxID string, onEnd func(lastClusterTx uint64) error) error {
	pageExport, err := s.DB.Env().Export()
	if err != nil {
		return err
	}
	defer pageExport.Close()
	assembly, err := storage.NewAssembly(s.FS, dir)
	if err != nil {
		return err
	}
	defer assembly.Abort()
	if err := s.copyPages(ctx, pageExport, assembly); err != nil {
		return err
	}
	lastClusterTx, err := s.DB.LastClusterTx(clusterTxID)
	if err != nil {
		return err
	}
	for record, err := range pageExport.Tail() {
		if err == nil {
			err = cmp.Or(ctx.Err(), assembly.AddRecord(record.Bytes))
		}
		if err != nil {
			return err
		}
	}
	if err := onEnd(uint64(lastClusterTx)); err != nil {
		return err
	}
	return assembly.Finish(pageExport.Header())
}

func (s *Source) copyPages(ctx context.Context, pageExport *storage.Export, assembly *storage.Assembly) error {
	buf := make([]byte, copyBufferBytes)
	for {
		no, pages, err := pageExport.Next(0, buf)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && len(pages) > 0 {
			err = assembly.WritePages(no, pages)
		}
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if s.Progress != nil {
			s.Progress(Progress{Message: "Copying the database to read one state of it.", Bytes: pageExport.ReadBytes()})
		}
	}
}
