package offline

import (
	crand "crypto/rand"
	"errors"
	"math/rand/v2"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// A data directory holds two unencrypted databases, and two that are encrypted with different keys.
// Each has one document, which a request for a HiLo range creates. Each database that can be
// salvaged is salvaged, even if others fail, and the command then exits with 2 (the value of
// cli.ExitUsage).
func TestSalvage_ContinuesAfterDatabaseWithAnotherKey(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	createDatabase := func(name string, key *[salvage.KeyBytes]byte) {
		t.Helper()
		o := database.Options{
			Name: name, Dir: "data/Databases/" + name, FS: disk, NodeTag: "A", DatabaseID: placeholderDatabaseID,
			Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
		}
		if key != nil {
			sealed, err := secret.Seal(key, crand.Reader, secret.Options{})
			if err != nil {
				t.Fatal(err)
			}
			o.Encryption = &storage.Encryption{Key: sealed, Memory: secret.NewArena(secret.Options{}), Random: crand.Reader}
		}
		db, err := database.Open(o)
		if err != nil {
			t.Fatal(err)
		}
		cmd := &database.NextHiLo{}
		cmd.In.Tag = "users"
		if err := errors.Join(db.Do(t.Context(), cmd), db.Close()); err != nil {
			t.Fatal(err)
		}
	}
	key := [salvage.KeyBytes]byte{7}
	createDatabase("a-plain", nil)
	createDatabase("b-secret", new(key)) // Pass a copy, because sealing wipes the key.
	createDatabase("c-plain", nil)
	createDatabase("d-other", &[salvage.KeyBytes]byte{8})
	wantSalvage := func(label string, encryption encryptionFunc, wantFailedCount string, wantSalvaged ...string) {
		t.Helper()
		var output strings.Builder
		outDir := "out " + label
		s := salvager{w: &output, fs: disk, encryption: encryption}
		err := s.salvageAll("data", outDir)
		if salvageErr, ok := errors.AsType[*salvageError](err); !ok || salvageErr.code != cli.ExitUsage || !strings.Contains(err.Error(), wantFailedCount+" of 4") {
			t.Errorf("%s: got %v, want %s of 4 databases reported as not salvaged", label, err, wantFailedCount)
		}
		for _, name := range wantSalvaged {
			dump, err := vfs.ReadFile(disk, path.Join(outDir, "Databases", name, salvage.DocumentsName))
			if err != nil || len(dump) == 0 {
				t.Errorf("%s: %s was not salvaged: %v\n%s", label, name, err, output.String())
			}
		}
		if n := strings.Count(output.String(), "not salvaged: "); n != 4-len(wantSalvaged) {
			t.Errorf("%s: %d databases are reported as not salvaged, want %d:\n%s", label, n, 4-len(wantSalvaged), output.String())
		}
	}
	wantSalvage("without a key", nil, "2", "a-plain", "c-plain")
	wantSalvage("with one key", salvage.WithKey(key), "1", "a-plain", "b-secret", "c-plain")
}
