package targets_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
	"github.com/rookerydb/rookery/test/outside"
)

func TestTargets_Conform(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		s.newDestination(t)
		for _, partBytes := range []int64{0, s.partBytes} {
			targettest.Run(t, func(t *testing.T) objstore.Target {
				t.Helper()
				o := options()
				o.PartBytes = partBytes
				return open(t, o, s.newDestination(t))
			})
		}
	})
}

// runAllOperations puts, gets, lists and removes files, using a small one and one of three parts.
func runAllOperations(t *testing.T, s *server, o objstore.Options, d objstore.Destination, large []byte) {
	t.Helper()
	o.PartBytes = s.partBytes
	to := open(t, o, d)
	defer to.Close()
	must(t, put(t, to, "chain/small", large[:1000]))
	must(t, put(t, to, "chain/large", large))
	wantFile(t, to, "chain/large", large)
	wantFile(t, to, "chain/small", large[:1000])
	names, err := list(t, to)
	if slices.Sort(names); err != nil || !slices.Equal(names, []string{"chain/large", "chain/small"}) {
		t.Fatalf("List() = %q, %v; want exactly the files whose upload succeeded", names, err)
	}
	must(t, to.Remove(t.Context(), "chain/large"))
	_, err = to.Get(t.Context(), "chain/large", 0, -1)
	wantError[*objstore.MissingError](t, err)
	wantNoLeftovers(t, d, "chain/large")
}

// wantNoLeftovers inspects the server directly for temporary files and unfinished uploads. An S3
// upload whose ID never reached the client is empty, and is left for Sweep.
func wantNoLeftovers(t *testing.T, d objstore.Destination, name string) {
	t.Helper()
	if d.SFTP != nil {
		// the folder may not exist
		_ = filepath.WalkDir(d.SFTP.RemoteFolderName, func(path string, _ fs.DirEntry, _ error) error {
			if objstore.IsTemporary(path) {
				t.Errorf("the temporary file %s was left behind", path)
			}
			return nil
		})
	}
	if d.S3 != nil {
		client, key := s3Client(t, s3Server.Address(t)), objstore.Prefix(d.S3.RemoteFolderName)+objstore.Prefix(d.Subfolder)+name
		found, err := client.ListMultipartUploads(t.Context(), d.S3.BucketName, key, "", "", "", 100)
		must(t, err)
		for _, u := range found.Uploads {
			if parts, _ := client.ListObjectParts(t.Context(), d.S3.BucketName, key, u.UploadID, 0, 100); len(parts.ObjectParts) > 0 {
				t.Errorf("an unfinished upload with %d parts was left behind", len(parts.ObjectParts))
			}
		}
	}
}

func TestTargets_ResumeAfterACutAnywhere(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		d := s.newDestination(t)
		p, large := newProxy(t, s), targettest.Random(1, int(2*s.partBytes+2000))
		runAllOperations(t, s, options(), p.route(d).Sub("whole"), large)
		turns, bytes := p.SetCut(outside.Cut{})
		var cuts []outside.Cut
		for turn := range turns {
			cuts = append(cuts, outside.Cut{Turn: turn + 1})
		}
		for i := range 8 {
			cuts = append(cuts, outside.Cut{Bytes: bytes * (2*i + 1) / 16})
		}
		t.Logf("%d cuts", len(cuts))
		for i, c := range cuts {
			p.SetCut(c)
			if runAllOperations(t, s, options(), p.route(d).Sub(fmt.Sprint(i)), large); t.Failed() {
				t.Fatalf("failed with the cut %+v", c)
			}
		}
	})
}

func TestTargets_ResendOnlyOnePart(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		d, o := s.newDestination(t), options()
		o.PartBytes = max(s.partBytes, 1<<20)
		p, large := newProxy(t, s), targettest.Random(2, int(6*o.PartBytes))
		p.SetCut(outside.Cut{Bytes: len(large) * 9 / 10})
		must(t, put(t, open(t, o, p.route(d)), "large", large))
		if _, bytes := p.SetCut(outside.Cut{}); bytes > len(large)*3/2 {
			t.Errorf("%d bytes were sent for a file of %d, want at most 1.5 times its size", bytes, len(large))
		}
		wantFile(t, open(t, o, d), "large", large)
	})
}

func TestTargets_AbandonStalledConnection(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		d, o := s.newDestination(t), options()
		// many attempts, because a busy machine causes stalls too
		o.StallTimeout, o.Backoff.Attempts = time.Second, 50
		p, large := newProxy(t, s), targettest.Random(3, int(2*s.partBytes+2000))
		// The connection stalls in the first response, in the upload, and in the download.
		for i, c := range []outside.Cut{{Turn: 2}, {Bytes: len(large) / 2}, {Bytes: len(large) * 3 / 2}} {
			c.Silently = true
			p.SetCut(c)
			runAllOperations(t, s, o, p.route(d).Sub(fmt.Sprint(i)), large)
		}
	})
}

// cancelingReader cancels a context when its last byte is read.
type cancelingReader struct {
	objstore.Content
	cancel func()
}

func (c cancelingReader) ReadAt(p []byte, off int64) (int, error) {
	if off+int64(len(p)) >= c.Size {
		c.cancel()
	}
	return c.Content.ReadAt(p, off)
}

func TestPut_LeavesNothingWhenItIsCanceled(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		d, o := s.newDestination(t), options()
		o.PartBytes = s.partBytes
		to, c := open(t, o, d), objstore.Bytes(targettest.Random(4, int(5*s.partBytes)))
		ctx, cancel := context.WithCancel(t.Context())
		c.ReaderAt = cancelingReader{c, cancel}
		if err := to.Put(ctx, "large", c, time.Time{}); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		if names, err := list(t, to); err != nil || len(names) > 0 {
			t.Errorf("List() = %q, %v; want exactly the files whose upload succeeded", names, err)
		}
		wantNoLeftovers(t, d, "large")
	})
}

func TestPut_OneOfTwoConcurrentUploadsWins(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		d, o := s.newDestination(t), options()
		o.PartBytes = s.partBytes
		var errs [2]error
		var group sync.WaitGroup
		content := func(i int) []byte { return targettest.Random(byte(i), int(s.partBytes+100)) }
		for i := range errs {
			to := open(t, o, d)
			group.Go(func() { errs[i] = put(t, to, "large", content(i)) })
		}
		group.Wait()
		winner := max(slices.Index(errs[:], nil), 0)
		wantError[*objstore.ExistsError](t, errs[1-winner])
		wantFile(t, open(t, o, d), "large", content(winner))
		wantNoLeftovers(t, d, "large")
	})
}

func TestGet_ManyReadersAtOnce(t *testing.T) {
	eachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		to, b := open(t, options(), s.newDestination(t)), targettest.Random(5, 30000)
		must(t, put(t, to, "file", b))
		var readers []io.ReadCloser
		for i := range 30 {
			r, err := to.Get(t.Context(), "file", int64(i)*1000, 1000)
			must(t, err)
			readers = append(readers, r)
		}
		for i, r := range slices.Backward(readers) {
			if got, err := io.ReadAll(r); errors.Join(err, r.Close()) != nil || !slices.Equal(got, b[i*1000:][:1000]) {
				t.Errorf("reader %d got %d bytes, %v; want the 1000 bytes of its range", i, len(got), err)
			}
		}
	})
}

func TestSweep_RemovesOldTemporaryFilesOverSFTP(t *testing.T) {
	d := sftpServer.newDestination(t)
	to := open(t, options(), d)
	must(t, put(t, to, "chain/file", nil))
	dir := d.SFTP.RemoteFolderName + "/chain/"
	recent := objstore.TemporaryName(time.Now())
	for _, name := range []string{objstore.TemporaryName(time.Now().Add(-2 * time.Hour)), recent} {
		must(t, os.WriteFile(dir+name, nil, 0o600))
	}
	must(t, to.Sweep(t.Context(), time.Now().Add(-time.Hour)))
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 || left[1].Name() != recent {
		t.Errorf("after Sweep, the folder has %v, %v; want the file and the recent temporary file", left, err)
	}
}
