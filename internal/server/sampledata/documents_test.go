package sampledata_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/sampledata"
)

// goldenHash is the SHA-256 hash of the ID and the JSON text of every document, each followed by a
// newline. It should only change when the sample data is changed on purpose. In that case, update
// it and mention the change in the changelog, because guides quote these documents.
const goldenHash = "fd6d2c05ea63fbd0d7ff236a56b166dbe15be370a8d8df6c9b5965728e3aef3a"

func allDocuments(t *testing.T) map[string]map[string]any {
	t.Helper()
	docs := map[string]map[string]any{}
	for id, text := range sampledata.Documents() {
		var doc map[string]any
		if err := json.Unmarshal(text, &doc); err != nil {
			t.Fatalf("%s is not JSON: %v\n%s", id, err, text)
		}
		if docs[id] != nil {
			t.Fatalf("%s is yielded twice", id)
		}
		docs[id] = doc
	}
	return docs
}

func collectionName(doc map[string]any) string {
	metadata, _ := doc["@metadata"].(map[string]any)
	name, _ := metadata["@collection"].(string)
	return name
}

func TestDocuments_HasTheCountsThatClientsExpect(t *testing.T) {
	got := map[string]int{}
	for _, doc := range allDocuments(t) {
		got[collectionName(doc)]++
	}
	want := map[string]int{
		"Categories": 8, "Companies": 91, "Employees": 9, "Orders": 830, "Products": 77, "Regions": 4, "Shippers": 3, "Suppliers": 29,
		"@hilo": 8,
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("documents by collection (-got +want):\n%s", diff)
	}
	total := 0
	for _, n := range got {
		total += n
	}
	if want := sampledata.Count; total != want {
		t.Errorf("got %d documents, want Count, which is %d", total, want)
	}
}

func TestDocuments_IsDeterministic(t *testing.T) {
	hash := func() string {
		h := sha256.New()
		for id, text := range sampledata.Documents() {
			fmt.Fprintf(h, "%s\n%s\n", id, text)
		}
		return hex.EncodeToString(h.Sum(nil))
	}
	first, second := hash(), hash()
	if first != second {
		t.Errorf("two runs differ: %s, %s", first, second)
	}
	if first != goldenHash {
		t.Errorf("hash of the sample: got %s, want %s", first, goldenHash)
	}
}

// Every string that looks like the ID of a sample document refers to a document that was yielded
// earlier. Employees are exempt, but their managers must exist.
func TestDocuments_ReferToEarlierDocuments(t *testing.T) {
	seen := map[string]bool{}
	references := 0
	for id, text := range sampledata.Documents() {
		var doc any
		if err := json.Unmarshal(text, &doc); err != nil {
			t.Fatal(err)
		}
		for _, s := range collectStrings(doc) {
			if !strings.HasSuffix(s, "-A") {
				continue
			}
			references++
			// employees may report to a later employee
			mayReferForward := collectionName(doc.(map[string]any)) == "Employees"
			if !seen[s] && !mayReferForward {
				t.Errorf("%s refers to %s, which did not come before", id, s)
			}
		}
		seen[id] = true
	}
	if references < 830*4 {
		t.Errorf("found only %d references, want at least 4 per order", references)
	}
	for id, doc := range allDocuments(t) {
		if manager, ok := doc["ReportsTo"].(string); ok && (!seen[manager] || manager == id) {
			t.Errorf("%s reports to %s, want another employee that exists", id, manager)
		}
	}
}

// Sample IDs have the form "orders/7-A". Clients generate new IDs above the Max of the document
// "Raven/Hilo/orders", so that Max must be at least the highest number that is in use, and likewise
// for the other prefixes.
func TestDocuments_HiLoCoversEveryID(t *testing.T) {
	docs := allDocuments(t)
	highest := map[string]float64{}
	for id := range docs {
		prefix, rest, _ := strings.Cut(id, "/")
		if n, err := strconv.ParseFloat(strings.TrimSuffix(rest, "-A"), 64); err == nil {
			highest[prefix] = max(highest[prefix], n)
		}
	}
	if len(highest) != 8 {
		t.Fatalf("prefixes: got %v, want 8", slices.Sorted(maps.Keys(highest)))
	}
	for prefix, n := range highest {
		hilo := docs["Raven/Hilo/"+prefix]
		if limit, ok := hilo["Max"].(float64); !ok || limit < n {
			t.Errorf("Raven/Hilo/%s: got Max %v, want at least %v", prefix, hilo["Max"], n)
		}
	}
}

// Documentation and courses rely on these property names, and a rename would break them silently.
func TestDocuments_HaveTheKnownShapes(t *testing.T) {
	docs := allDocuments(t)
	wantProperties := func(id, want string) {
		t.Helper()
		names := slices.Sorted(maps.Keys(docs[id]))
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", id, got, want)
		}
	}
	wantProperties("orders/1-A", "@metadata Company Employee Freight Lines OrderedAt RequireAt ShipTo ShipVia ShippedAt")
	wantProperties("companies/1-A", "@metadata Address Contact ExternalId Fax Name Phone")
	wantProperties("employees/1-A", "@metadata Address Birthday Extension FirstName HiredAt HomePhone LastName Notes ReportsTo Territories Title")
	wantProperties("products/1-A", "@metadata Category Discontinued Name PricePerUnit QuantityPerUnit ReorderLevel Supplier UnitsInStock UnitsOnOrder")
	wantProperties("suppliers/1-A", "@metadata Address Contact Fax HomePage Name Phone")
	wantProperties("categories/1-A", "@metadata Description Name")
	wantProperties("regions/1-A", "@metadata Name Territories")
	wantProperties("shippers/1-A", "@metadata Name Phone")

	line := docs["orders/1-A"]["Lines"].([]any)[0].(map[string]any)
	if got, want := strings.Join(slices.Sorted(maps.Keys(line)), " "), "Discount PricePerUnit Product ProductName Quantity"; got != want {
		t.Errorf("line: got %s, want %s", got, want)
	}
	shipTo := docs["orders/1-A"]["ShipTo"].(map[string]any)
	if got, want := strings.Join(slices.Sorted(maps.Keys(shipTo)), " "), "City Country Line1 Line2 Location PostalCode Region"; got != want {
		t.Errorf("address: got %s, want %s", got, want)
	}
}

func TestDocuments_CompanyNamesAndExternalIDsAreUnique(t *testing.T) {
	names, externalIDs := map[any]string{}, map[any]string{}
	for id, doc := range allDocuments(t) {
		if collectionName(doc) != "Companies" {
			continue
		}
		if other := names[doc["Name"]]; other != "" {
			t.Errorf("%s and %s are both called %v", id, other, doc["Name"])
		}
		if other := externalIDs[doc["ExternalId"]]; other != "" {
			t.Errorf("%s and %s have the same ExternalId %v", id, other, doc["ExternalId"])
		}
		names[doc["Name"]], externalIDs[doc["ExternalId"]] = id, id
		if external, _ := doc["ExternalId"].(string); len(external) != 5 {
			t.Errorf("%s: ExternalId %q is not five letters", id, external)
		}
	}
}

func TestDocuments_OrdersCoverAllProductsWithoutDuplicateLines(t *testing.T) {
	ordered := map[string]bool{}
	for id, doc := range allDocuments(t) {
		if collectionName(doc) != "Orders" {
			continue
		}
		inOrder := map[string]bool{}
		for _, line := range doc["Lines"].([]any) {
			product := line.(map[string]any)["Product"].(string)
			if inOrder[product] {
				t.Errorf("%s has two lines for %s", id, product)
			}
			inOrder[product], ordered[product] = true, true
		}
	}
	if got, want := len(ordered), 77; got != want {
		t.Errorf("products that were ever ordered: got %d, want %d", got, want)
	}
}

func TestDocuments_StopsOnBreak(t *testing.T) {
	n := 0
	for range sampledata.Documents() {
		if n++; n == 40 {
			break
		}
	}
	if n != 40 {
		t.Errorf("got %d documents after breaking the loop, want 40", n)
	}
}

// collectStrings returns all string values in v, recursively.
func collectStrings(v any) []string {
	switch v := v.(type) {
	case string:
		return []string{v}
	case []any:
		var all []string
		for _, item := range v {
			all = append(all, collectStrings(item)...)
		}
		return all
	case map[string]any:
		var all []string
		for _, item := range v {
			all = append(all, collectStrings(item)...)
		}
		return all
	}
	return nil
}

// Clients expect 17 distinct attachment contents, and each must belong to a sample document.
func TestPictures_BelongToDocuments(t *testing.T) {
	docs, contents := allDocuments(t), map[string]bool{}
	for p := range sampledata.Pictures() {
		if docs[p.DocumentID] == nil {
			t.Errorf("%s belongs to %s, which does not exist", p.Name, p.DocumentID)
		}
		contents[string(p.Content)] = true
		if err := xml.Unmarshal(p.Content, new(struct{ XMLName xml.Name })); err != nil {
			t.Errorf("picture %s of %s is not valid XML: %v", p.Name, p.DocumentID, err)
		}
	}
	if len(contents) != 17 {
		t.Errorf("got %d distinct pictures, want 17", len(contents))
	}
}
