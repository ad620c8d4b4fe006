package transfer_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

func TestImport_AppliesLaterCouchRevisions(t *testing.T) {
	check := func(first, later, want string, wantLeftOut int) {
		t.Helper()
		for _, resumed := range []bool{false, true} {
			db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
			o := transfer.ImportOptions{Collection: "C", IDPrefix: "c/"}
			if resumed {
				r, _ := importString(t, db, first, o)
				o.ResumeFrom, _ = dump.ParseMark(r.Mark)
			}
			r, err := importString(t, db, first+later, o)
			got, exists := documentsByID(t, db)["c/a"]
			if err != nil || exists != (want != "") || !strings.Contains(got, want) || len(r.LeftOut) != wantLeftOut {
				t.Errorf("%s (resumed: %t): got %q, %q, %v; want %q and %d omissions", later, resumed, got, r.LeftOut, err, want, wantLeftOut)
			}
		}
	}
	const a, b = `{"_id":"a","_rev":"10-a","v":"old"}`, `{"_id":"b","_rev":"1-a"}`
	const backup = `{"name":"@cloudant/couchbackup","mode":"full"}` + "\n[" + a + "," + b + "]\n"
	const child = `{"_id":"a","_rev":"11-b","_revisions":{"start":11,"ids":["b","a"]},`
	check(backup, `{"docs":[`+child+`"_deleted":true}]}`, "", 0)
	check(backup, `[{"_id":"a","_rev":"11-b","_deleted":true}]`, "", 0)
	check(backup, `[{"_id":"a","_rev":"11-b","_deleted":true,"_revisions":{"start":11,"ids":["b","c"]}}]`, "old", 0)
	check(backup, `[`+child+`"_deleted":true},{"_id":"a","_rev":"2-c","v":"new"}]`, "new", 0)
	check(backup, `[`+child+`"v":"new"}]`, "new", 0)
	check(backup, `[{"_id":"a","_rev":"9-b","v":"new"}]`, "old", 1)
	check(backup, `[{"_id":"a","_rev":"10-b","v":"new"}]`, "new", 1)
	check(backup, `[`+a+`]`, "old", 0)
	const changes = `{"id":"a","changes":[],"doc":` + a + "}\n" + `{"id":"b","changes":[],"doc":` + b + "}\n"
	check(changes, `{"id":"a","changes":[],"deleted":true,"doc":null}`, "", 0)
}

func TestImport_ChecksRavenAttachmentHash(t *testing.T) {
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
	const file = `{"BuildVersion":60,"Docs":[{"@metadata":{"@export-type":"Attachment"},"Hash":"EcDnm3HDl2zNDALRMQ4lFsCO3J2Lb1fM1oDWOk2Octo=","Size":3}%s]}`
	for content, want := range map[string]int{"\x01\x02\x03": 0, "\x01\x02\x04": 1} {
		r, err := importString(t, db, fmt.Sprintf(file, content), transfer.ImportOptions{})
		if err != nil || len(r.LeftOut) != want {
			t.Errorf("%q: got %q and %v, want %d omissions", content, r.LeftOut, err, want)
		}
	}
}
