package offline

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/storage"
)

// createIndexedDataDir returns the data directory of a stopped server, and the directory of its
// only index, a map-reduce index that loads other documents. The server also has a compare-exchange
// value, so that the cluster's environment has values to check.
func createIndexedDataDir(t *testing.T, encrypted bool) (dataDir, indexDir string) {
	t.Helper()
	dataDir = filepath.ToSlash(t.TempDir())
	args := []string{"--ServerUrl=http://127.0.0.1:0", "--DataDir=" + dataDir, "--Security.UnsecuredEncryption.Allowed=true"}
	cfg, _, err := config.Parse(args, nil, os.ReadFile)
	clitest.Must(t, err)
	n, err := launch.Start(launch.Options{Config: cfg, Logs: logbuffer.New(slog.DiscardHandler, slog.LevelError)})
	clitest.Must(t, err)
	defer func() { clitest.Must(t, n.Stop()) }()
	send := func(method, route, body string) {
		t.Helper()
		_, err := cli.Call(t.Context(), method, n.URL+route, body)
		clitest.Must(t, err)
	}
	send(http.MethodPut, "/admin/databases?name=shop", fmt.Sprintf(`{"DatabaseName":"shop","Encrypted":%t}`, encrypted))
	send(http.MethodPut, "/databases/shop/cmpxchg?key=k&index=0", `{"Object":1}`)
	send(http.MethodPut, "/databases/shop/docs?id=users/1", `{"City":"Bern","@metadata":{"@collection":"Users"}}`)
	for i := range 3 {
		send(http.MethodPut, fmt.Sprint("/databases/shop/docs?id=orders/", i),
			`{"User":"users/1","@metadata":{"@collection":"Orders"}}`)
	}
	send(http.MethodPut, "/databases/shop/admin/indexes", `{"Indexes":[{"Name":"ByCity",
		"Maps":["map('Orders', o => ({ City: load(o.User, 'Users').City, N: 1 }))"],
		"Reduce":"groupBy(x => x.City).aggregate(g => ({ City: g.key, N: g.values.reduce((n, x) => n + x.N, 0) }))"}]}`)
	send(http.MethodPost, "/databases/shop/queries", `{"Query":"from index ByCity","WaitForNonStaleResults":true}`)
	found, err := filepath.Glob(filepath.Join(dataDir, "Databases", "shop", "Indexes", "*"))
	if clitest.Must(t, err); len(found) != 1 {
		t.Fatalf("index directories = %v, want exactly one", found)
	}
	return dataDir, filepath.ToSlash(found[0])
}

// replaceEntry commits a new value for an entry of a tree, so that all page checksums stay valid.
// An empty key selects the first entry, and a nil value deletes the entry.
func replaceEntry(t *testing.T, dir, treeName, key string, value []byte) {
	t.Helper()
	encryption, err := loadEncryption(vfs.OS(), encryptionKeyDir(vfs.OS(), dir))
	clitest.Must(t, err)
	env, err := storage.Open(storage.Options{FS: vfs.OS(), Dir: dir, Now: time.Now, Rand: node.NewRand(), Encryption: encryption})
	clitest.Must(t, err)
	defer func() { clitest.Must(t, env.Close()) }()
	clitest.Must(t, env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree(treeName)
		clitest.Must(t, err)
		c := tree.View().Cursor()
		if !c.Seek([]byte(key)) {
			t.Fatalf("tree %s has no entry %q", treeName, key)
		}
		if value == nil {
			_, err = tree.Delete(bytes.Clone(c.Key()))
			return err
		}
		return tree.Put(bytes.Clone(c.Key()), value)
	}))
}

// Each call of wantProblem damages one entry in a copy of the data directory. Its arguments are the
// environment's path within that directory, the tree, key and value for replaceEntry, and text that
// the output of check must contain.
func TestCheck_FindsDamageDespiteValidChecksums(t *testing.T) {
	if testing.Short() {
		t.Skip("starts servers on the real disk")
	}
	t.Parallel()
	for _, encrypted := range []bool{false, true} {
		t.Run(fmt.Sprint("encrypted=", encrypted), func(t *testing.T) {
			t.Parallel()
			dataDir, indexDir := createIndexedDataDir(t, encrypted)
			for _, dir := range []string{dataDir, path.Dir(path.Dir(indexDir)), indexDir} {
				var out strings.Builder
				if err := check(&out, vfs.OS(), dir); err != nil || !strings.Contains(out.String(), indexDir+": transaction") {
					t.Fatalf("check of the undamaged %s = %v, want no error and a line for the index\n%s", dir, err, &out)
				}
			}
			indexPath := strings.TrimPrefix(indexDir, dataDir)
			wantProblem := func(environment, tree, key string, value []byte, want string) {
				t.Helper()
				dir := filepath.ToSlash(t.TempDir())
				clitest.Must(t, os.CopyFS(dir, os.DirFS(dataDir)))
				if encrypted {
					clitest.Must(t, os.Chmod(path.Join(dir, "master.key"), 0o600))
				}
				replaceEntry(t, dir+environment, tree, key, value)
				var out strings.Builder
				if err := check(&out, vfs.OS(), dir); err == nil || !strings.Contains(out.String(), want) {
					t.Errorf("damage in %s: got %v, want a problem with %q\n%s", tree, err, want, &out)
				}
			}
			wantProblem(indexPath, "inverted/terms", "", nil, "is missing from the postings")
			wantProblem(indexPath, "inverted/ids", "", nil, "is missing from the row list of its document")
			wantProblem(indexPath, "reduce-documents", "", nil, "contributing documents")
			wantProblem(indexPath, "reduce-keys", "", nil, "its key does not map to it")
			wantProblem(indexPath, "referrers", "", nil, `the reference from "orders/0" to "users/1" is missing`)
			wantProblem(indexPath, "links", "", nil, "3 entries for 2 references")
			wantProblem(indexPath, "index", "progress", []byte{0xff}, "progress")
			wantProblem(indexPath, "index", "definition", []byte("s{"), "read the definition")
			wantProblem("/System", "raft.log", "", []byte{1}, "entry")
			wantProblem("/System", "value-counts", "", []byte{9, 9}, "values of the cluster")
		})
	}
}

// The suffix ".removed" marks an index whose removal was interrupted. Its data file is invalid, so
// check would fail if it opened that index.
func TestCheck_SkipsAnIndexThatWasBeingRemoved(t *testing.T) {
	t.Parallel()
	disk := newDiskWithDatabase(t, "shop")
	clitest.Must(t, disk.MkdirAll("shop/Indexes/a.removed"))
	clitest.Must(t, vfs.WriteFileDurable(disk, "shop/Indexes/a.removed/data", []byte("half")))
	var out strings.Builder
	clitest.Must(t, check(&out, disk, "shop"))
}

func TestCheck_ReportsAPanicAsAProblem(t *testing.T) {
	var got []error
	reportAll(func(func(error) bool) { panic("index out of range") }, func(err error) { got = append(got, err) })
	if len(got) != 1 {
		t.Errorf("reportAll() of a panicking check reported %v, want one problem", got)
	}
}
