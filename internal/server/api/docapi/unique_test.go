package docapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	constraintsPath = "/databases/db1/admin/unique-constraints"
	uniqueEmail     = `{"Collection":"Users","Fields":["Email"]}`
	violationClass  = "UniqueConstraintViolationException"
)

func emailDoc(email string) string {
	return fmt.Sprintf(`{"Email":%q,"@metadata":{"@collection":"Users"}}`, email)
}

func emailPut(id, email string) string {
	return fmt.Sprintf(`{"Id":%q,"Type":"PUT","Document":%s}`, id, emailDoc(email))
}

// startWithUniqueEmails starts a node on which Users/1 has the address "a", and Users/2 has "b".
func startWithUniqueEmails(t *testing.T) *apitest.Node {
	t.Helper()
	n := apitest.Start(t)
	n.Want(204, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"Strict"}`)
	n.Want(201, "PUT", "/databases/db1/docs?id=Users/1", emailDoc("a"))
	n.Want(200, "PUT", constraintsPath, uniqueEmail).WantField(t, "Users/Email", "Name")
	n.Want(201, "PUT", "/databases/db1/docs?id=Users/2", emailDoc("b"))
	return n
}

func TestUnique_RejectsWholeTransactions(t *testing.T) {
	t.Parallel()
	n := startWithUniqueEmails(t)
	resp := n.Want(409, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+emailPut("x", "c")+","+emailPut("Y", "A")+`]}`)
	resp.WantError(t, violationClass, `document "Y" violates unique constraint "Users/Email": document "Users/1" has the same Email`)
	n.Want(404, "GET", "/databases/db1/docs?id=x", "")
	n.Want(409, "PATCH", "/databases/db1/docs?id=users/2", `{"Patch":{"Script":"this.Email = 'a'"}}`)
	n.Want(400, "PATCH", "/databases/db1/docs?id=users/2", `{"Patch":{"Script":"this.Email = Array(1025).fill('z')"}}`)
	n.Want(201, "POST", "/databases/db1/bulk_docs", `{"Commands":[`+emailPut("users/1", "b")+","+emailPut("users/2", "a")+`]}`)

	wrongCollection := strings.Replace(emailPut("users/1", "e"), "Users", "Others", 1)
	n.Want(409, "POST", "/databases/db1/bulk_insert?id="+n.NextOperationID(),
		"["+emailPut("x", "c")+","+emailPut("y", "c")+","+emailPut("z", "d")+","+wrongCollection+"]")
	n.Want(200, "GET", "/databases/db1/docs?id=x", "")
	n.Want(404, "GET", "/databases/db1/docs?id=z", "")
	n.CheckStorage()
}

func TestUnique_TestOfPatchIsCheckedAndWritesNothing(t *testing.T) {
	t.Parallel()
	n := startWithUniqueEmails(t)
	before := n.Want(200, "GET", "/databases/db1/docs?id=users/2", "").Body
	f := func(status int, script string) {
		t.Helper()
		n.Want(status, "PATCH", "/databases/db1/docs?id=users/2&test=true", fmt.Sprintf(`{"Patch":{"Script":%q}}`, script))
	}
	f(409, "this.Email = 'A'")
	f(409, "put('x', "+emailDoc("b")+")")
	f(200, "this.Email = 'a'; del('users/1')")
	n.Want(200, "PATCH", "/databases/db1/docs?id=users/2&test=true", `{"Patch":{"Script":"this.Email = 'c'"}}`).
		WantField(t, "c", "ModifiedDocument", "Email")
	n.Want(200, "PATCH", "/databases/db1/docs?id=missing&test=true", `{"Patch":{"Script":"this.Email = 'a'"}}`).
		WantField(t, "DocumentDoesNotExist", "Status")

	if after := n.Want(200, "GET", "/databases/db1/docs?id=users/2", "").Body; after != before {
		t.Errorf("the document has changed from %s to %s", before, after)
	}
	n.Want(409, "PUT", "/databases/db1/docs?id=x", emailDoc("a"))
	n.Want(409, "PUT", "/databases/db1/docs?id=x", emailDoc("b"))
	n.Want(201, "PUT", "/databases/db1/docs?id=x", emailDoc("c"))
	n.CheckStorage()
}

func TestUnique_DeclarationReportsDuplicates(t *testing.T) {
	t.Parallel()
	n := startWithUniqueEmails(t)
	n.Want(200, "PUT", constraintsPath, uniqueEmail)
	n.Want(200, "GET", "/databases/db1/unique-constraints", "").WantField(t, "Active", "Results", 0, "State")
	n.Want(204, "DELETE", constraintsPath+"?name=users/email", "")
	n.Want(200, "PUT", constraintsPath+"?dryRun=true", uniqueEmail)
	n.Want(201, "PUT", "/databases/db1/docs?id=Users/3", emailDoc("A"))
	for _, query := range []string{"?dryRun=true", ""} {
		resp := n.Want(409, "PUT", constraintsPath+query, uniqueEmail)
		resp.WantError(t, violationClass, "has 1 duplicate value of Email")
		resp.WantField(t, "a", "Duplicates", 0, "Values", 0)
		resp.WantField(t, "Users/3", "Duplicates", 0, "Ids", 1)
	}
	n.Want(200, "PATCH", "/databases/db1/docs?id=users/3", `{"Patch":{"Script":"this.Email = Array(1025).fill('z')"}}`)
	n.Want(400, "PUT", constraintsPath, uniqueEmail).WantError(t, "BadRequestException", "more than 1024 values")
	n.Want(404, "DELETE", constraintsPath+"?name=Users/Email", "")
	n.Want(204, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":null}`)
	n.Want(400, "PUT", constraintsPath, uniqueEmail).WantError(t, "BadRequestException", "need a strict database")
}

func TestUnique_RefusesWhatWouldBeIgnoredOrBypassIt(t *testing.T) {
	t.Parallel()
	n := startWithUniqueEmails(t)
	f := func(method, path, body, wantText string) {
		t.Helper()
		n.Want(400, method, path, body).WantError(t, "BadRequestException", wantText)
	}
	f("PUT", constraintsPath, `{"Collection":"Users","Fields":[]}`, "1 to 8 fields")
	f("PUT", constraintsPath, `{"Collection":"Users","Fields":["A,B"]}`, "is not a path")
	f("PUT", constraintsPath, `{"Collection":"Users","Fields":["@metadata.@id"]}`, "metadata of the server")
	f("PUT", constraintsPath, `{"Collection":"@all_docs","Fields":["A"]}`, "system collection")
	f("PUT", constraintsPath, `{"Collection":"Users","Fields":["A"],"Sparse":true}`, "only these properties")
	f("PUT", constraintsPath, `{"Collection":"Users","Fields":["Email"],"CaseSensitive":true}`, "another definition")
	f("PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"Available"}`, "has unique constraints")

	n.Want(200, "PUT", constraintsPath, `{"Collection":"Totals","Fields":["N"]}`)
	f("PUT", "/databases/db1/admin/indexes", `{"Indexes":[{"Name":"i","Maps":["map('Users', u => ({E: u.Email, N: 1}))"],
		"Reduce":"groupBy(x => x.E).aggregate(g => ({E: g.key, N: g.values.length}))","OutputReduceToCollection":"totals"}]}`,
		"the output of index")

	n.Want(501, "PUT", "/admin/databases?name=other", `{"UniqueConstraints":[`+uniqueEmail+`]}`)
	record := n.Want(200, "GET", "/admin/databases?name=db1", "")
	etag := record.DatabaseRecordETag(t)
	n.Want(400, "PUT", "/admin/databases?name=db1", `{"Settings":{"Consistency.Mode":null}}`, "ETag", etag)
	n.Want(501, "PUT", "/admin/databases?name=db1", `{"UniqueConstraints":[]}`, "ETag", etag)
	n.Want(201, "PUT", "/admin/databases?name=db1", record.Body, "ETag", etag)
	n.Want(409, "PUT", "/databases/db1/docs?id=y", emailDoc("a"))
}

func TestUnique_AppliesOnlyWhereItsConditionHolds(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(204, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"Strict"}`)
	put := func(status int, id, fields string) {
		t.Helper()
		n.Want(status, "PUT", "/databases/db1/docs?collection=Users&id="+id, `{"Email":"a"`+fields+"}")
	}
	declare := func(status int, where string) {
		t.Helper()
		n.Want(status, "PUT", constraintsPath, fmt.Sprintf(`{"Collection":"Users","Fields":["Email"],"Where":%q}`, where))
	}
	put(201, "1", `,"Deleted":true`)
	put(201, "2", "")
	for _, where := range []string{
		"search(A, 'b')", "Deleted", "A = $a", "At > now() - 1d", "@metadata.@last-modified > '2020'", "State = active", " ",
	} {
		declare(400, where)
	}
	declare(409, "Email like '_'")
	declare(200, "Deleted != true")
	declare(400, "Deleted = false")
	put(409, "3", `,"Deleted":false`)
	put(409, "1", "")
	put(201, "2", `,"Deleted":true`)
	put(201, "1", "")
	put(409, "3", "")
	n.CheckStorage()
}
