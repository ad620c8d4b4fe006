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
	"github.com/rookerydb/rookery/test/thirdparty"
)

// The suite runs with the default part size (0), and with a small one.
func TestTargets_PassConformanceSuite(t *testing.T) {
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		s.newDestination(t) // skips the test if the servers are not installed
		for _, partBytes := range []int64{0, s.partBytes} {
			targettest.Run(t, func(t *testing.T) objstore.Target {
				t.Helper()
				opts := testOptions()
				opts.PartBytes = partBytes
				return openTarget(t, opts, s.newDestination(t))
			})
		}
	})
}

// runAllOperations puts, gets, lists and removes files. It uses one file of 1000 bytes, and a large
// one, which callers size so that it is uploaded in three parts.
func runAllOperations(t *testing.T, s *server, opts objstore.Options, dest objstore.Destination, large []byte) {
	t.Helper()
	opts.PartBytes = s.partBytes
	target := openTarget(t, opts, dest)
	defer target.Close()
	must(t, putBytes(t, target, "chain/small", large[:1000]))
	must(t, putBytes(t, target, "chain/large", large))
	wantFile(t, target, "chain/large", large)
	wantFile(t, target, "chain/small", large[:1000])
	names, err := listNames(t, target)
	if slices.Sort(names); err != nil || !slices.Equal(names, []string{"chain/large", "chain/small"}) {
		t.Fatalf("List() = %q, %v; want chain/large and chain/small", names, err)
	}
	must(t, target.Remove(t.Context(), "chain/large"))
	_, err = target.Get(t.Context(), "chain/large", 0, -1)
	wantError[*objstore.MissingError](t, err)
	wantNoLeftovers(t, dest, "chain/large")
}

// wantNoLeftovers inspects the server directly, and checks that it has no temporary files (SFTP),
// and no unfinished multipart upload of the named file (S3). It tolerates an upload without parts:
// if the ID of a new upload never reached the client, the client cannot abort it, and leaves it for
// Sweep.
func wantNoLeftovers(t *testing.T, dest objstore.Destination, name string) {
	t.Helper()
	if dest.SFTP != nil {
		// the folder may not exist
		_ = filepath.WalkDir(dest.SFTP.RemoteFolderName, func(path string, _ fs.DirEntry, _ error) error {
			if objstore.IsTemporary(path) {
				t.Errorf("the temporary file %s was left behind", path)
			}
			return nil
		})
	}
	if dest.S3 != nil {
		client, key := s3Client(t, s3Server.Address(t)), objstore.Prefix(dest.S3.RemoteFolderName)+objstore.Prefix(dest.Subfolder)+name
		found, err := client.ListMultipartUploads(t.Context(), dest.S3.BucketName, key, "", "", "", 100)
		must(t, err)
		for _, u := range found.Uploads {
			if parts, _ := client.ListObjectParts(t.Context(), dest.S3.BucketName, key, u.UploadID, 0, 100); len(parts.ObjectParts) > 0 {
				t.Errorf("an unfinished upload with %d parts was left behind", len(parts.ObjectParts))
			}
		}
	}
}

// A first run without faults counts the bytes and the turns (requests and responses) that pass
// through the proxy, and SetCut returns both counts. The test then repeats the run with a break in
// each of those turns, and at eight evenly spaced byte offsets.
func TestTargets_ResumeAfterConnectionBreaksAtAnyPoint(t *testing.T) {
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		dest := s.newDestination(t)
		p, large := newProxy(t, s), targettest.Random(1, int(2*s.partBytes+2000))
		runAllOperations(t, s, testOptions(), p.route(dest).Sub("whole"), large)
		turns, bytes := p.SetCut(thirdparty.Cut{})
		var cuts []thirdparty.Cut
		for turn := range turns {
			cuts = append(cuts, thirdparty.Cut{Turn: turn + 1})
		}
		for i := range 8 {
			cuts = append(cuts, thirdparty.Cut{Bytes: bytes * (2*i + 1) / 16})
		}
		t.Logf("%d cuts", len(cuts))
		for i, c := range cuts {
			p.SetCut(c)
			if runAllOperations(t, s, testOptions(), p.route(dest).Sub(fmt.Sprint(i)), large); t.Failed() {
				t.Fatalf("failed with the cut %+v", c)
			}
		}
	})
}

func TestTargets_ResendOnlyOnePartAfterConnectionBreaks(t *testing.T) {
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		dest, opts := s.newDestination(t), testOptions()
		opts.PartBytes = max(s.partBytes, 1<<20)
		p, large := newProxy(t, s), targettest.Random(2, int(6*opts.PartBytes))
		p.SetCut(thirdparty.Cut{Bytes: len(large) * 9 / 10})
		must(t, putBytes(t, openTarget(t, opts, p.route(dest)), "large", large))
		if _, bytes := p.SetCut(thirdparty.Cut{}); bytes > len(large)*3/2 {
			t.Errorf("%d bytes were sent for a file of %d, want at most 1.5 times its size", bytes, len(large))
		}
		wantFile(t, openTarget(t, opts, dest), "large", large)
	})
}

func TestTargets_AbandonStalledConnection(t *testing.T) {
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		dest, opts := s.newDestination(t), testOptions()
		// many attempts, because a busy machine causes stalls too
		opts.StallTimeout, opts.Backoff.Attempts = time.Second, 50
		p, large := newProxy(t, s), targettest.Random(3, int(2*s.partBytes+2000))
		// The connection stalls in the first response, in the upload, and in the download.
		for i, c := range []thirdparty.Cut{{Turn: 2}, {Bytes: len(large) / 2}, {Bytes: len(large) * 3 / 2}} {
			c.Blackhole = true
			p.SetCut(c)
			runAllOperations(t, s, opts, p.route(dest).Sub(fmt.Sprint(i)), large)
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
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		dest, opts := s.newDestination(t), testOptions()
		opts.PartBytes = s.partBytes
		target, c := openTarget(t, opts, dest), objstore.Bytes(targettest.Random(4, int(5*s.partBytes)))
		ctx, cancel := context.WithCancel(t.Context())
		c.ReaderAt = cancelingReader{c, cancel}
		if err := target.Put(ctx, "large", c, time.Time{}); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		if names, err := listNames(t, target); err != nil || len(names) > 0 {
			t.Errorf("List() = %q, %v; want no files after a canceled upload", names, err)
		}
		wantNoLeftovers(t, dest, "large")
	})
}

func TestPut_OneOfTwoConcurrentUploadsWins(t *testing.T) {
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		dest, opts := s.newDestination(t), testOptions()
		opts.PartBytes = s.partBytes
		var errs [2]error
		var wg sync.WaitGroup
		content := func(i int) []byte { return targettest.Random(byte(i), int(s.partBytes+100)) }
		for i := range errs {
			target := openTarget(t, opts, dest)
			wg.Go(func() { errs[i] = putBytes(t, target, "large", content(i)) })
		}
		wg.Wait()
		winner := max(slices.Index(errs[:], nil), 0)
		wantError[*objstore.ExistsError](t, errs[1-winner])
		wantFile(t, openTarget(t, opts, dest), "large", content(winner))
		wantNoLeftovers(t, dest, "large")
	})
}

func TestGet_SupportsManyOpenReaders(t *testing.T) {
	forEachServer(t, func(t *testing.T, s *server) {
		t.Helper()
		target, b := openTarget(t, testOptions(), s.newDestination(t)), targettest.Random(5, 30000)
		must(t, putBytes(t, target, "file", b))
		var readers []io.ReadCloser
		for i := range 30 {
			r, err := target.Get(t.Context(), "file", int64(i)*1000, 1000)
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
	dest := sftpServer.newDestination(t)
	target := openTarget(t, testOptions(), dest)
	must(t, putBytes(t, target, "chain/file", nil))
	dir := dest.SFTP.RemoteFolderName + "/chain/"
	recent := objstore.TemporaryName(time.Now())
	for _, name := range []string{objstore.TemporaryName(time.Now().Add(-2 * time.Hour)), recent} {
		must(t, os.WriteFile(dir+name, nil, 0o600))
	}
	must(t, target.Sweep(t.Context(), time.Now().Add(-time.Hour)))
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 2 || entries[1].Name() != recent {
		t.Errorf("after Sweep, the folder has %v, %v; want the file and the recent temporary file", entries, err)
	}
}
