package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/rookerydb/rookery/client"
)

// openSessionWithEmployee opens a store, saves one employee as employees/1, and returns the
// session.
func openSessionWithEmployee(ctx context.Context, name string) (s *client.Session, closeAll func()) {
	store, closeAll := openShop(ctx)
	s = store.Session()
	check(errors.Join(s.Store(ctx, &Employee{Name: name}, "employees/1"), s.SaveChanges(ctx)))
	return s, closeAll
}

func ExampleSession_Attachments() {
	ctx := context.Background()
	s, closeAll := openSessionWithEmployee(ctx, "Nancy")
	defer closeAll()

	files := s.Attachments("employees/1")
	// The content can come from any reader, such as a file or a request body.
	check(files.Put("cv.txt", strings.NewReader("Born in Seattle."), "text/plain"))
	check(files.Copy("cv.txt", "employees/1", "old-cv.txt"))
	check(s.SaveChanges(ctx)) // one transaction, together with any document changes

	cv, ok, err := files.Get(ctx, "old-cv.txt")
	check(err)
	defer func() { check(cv.Close()) }()
	text, err := io.ReadAll(cv)
	check(err)
	fmt.Println(ok, cv.ContentType, cv.Size, string(text))
	// Output: true text/plain 16 Born in Seattle.
}

func ExampleSession_Counters() {
	ctx := context.Background()
	s, closeAll := openSessionWithEmployee(ctx, "Nancy")
	defer closeAll()

	counters := s.Counters("employees/1")
	check(counters.Increment("Sales", 3))
	check(counters.Increment("Sales", 4))
	check(s.SaveChanges(ctx))
	fmt.Println(counters.IncrementNow(ctx, "Sales", 1)) // applied immediately
	fmt.Println(counters.Get(ctx, "Returns"))
	// Output:
	// 8 <nil>
	// 0 false <nil>
}

func ExampleSession_TimeSeries() {
	ctx := context.Background()
	s, closeAll := openSessionWithEmployee(ctx, "Nancy")
	defer closeAll()

	rate := s.TimeSeries("employees/1", "HeartRate")
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for i := range 60 {
		check(rate.Append(noon.Add(time.Duration(i)*time.Minute), float64(60+i)))
	}
	check(s.SaveChanges(ctx))
	for e, err := range rate.Range(ctx, noon.Add(58*time.Minute), time.Time{}) { // a zero time reads to the end
		check(err)
		fmt.Println(e.At.Format(time.TimeOnly), e.Values)
	}
	// Output:
	// 12:58:00 [118]
	// 12:59:00 [119]
}

// This example uses a struct to give names to the values of a time series.
func ExamplePoints() {
	type Place struct{ Latitude, Longitude float64 }
	ctx := context.Background()
	s, closeAll := openSessionWithEmployee(ctx, "Nancy")
	defer closeAll()

	route := s.TimeSeries("employees/1", "Way")
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	check(client.AppendPoints(route, client.Point[Place]{At: noon, Value: Place{47.6, -122.3}}))
	check(s.SaveChanges(ctx))
	for p, err := range client.Points[Place](ctx, route, time.Time{}, time.Time{}) {
		check(err)
		fmt.Println(p.Value.Latitude, p.Value.Longitude)
	}
	// Output: 47.6 -122.3
}

func ExampleRevisions() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	check(store.ConfigureRevisions(ctx, &client.RevisionsPolicy{}, nil)) // keep all revisions of all documents

	s := store.Session()
	e := &Employee{Name: "Nancy"}
	check(errors.Join(s.Store(ctx, e, "employees/1"), s.SaveChanges(ctx)))
	e.Name = "Nancy D."
	check(s.SaveChanges(ctx))
	for r, err := range client.Revisions[Employee](ctx, s, "employees/1") {
		check(err)
		fmt.Println(r.Doc.Name)
	}
	// Output:
	// Nancy D.
	// Nancy
}

// A patch modifies the document on the server, so concurrent changes are not lost.
func ExampleSession_Patch() {
	type Product struct{ Stock, Sold int }
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	s := store.Session()
	check(errors.Join(s.Store(ctx, &Product{Stock: 10}, "products/1"), s.SaveChanges(ctx)))

	s = store.Session()
	check(s.Patch("products/1", "if (this.Stock < args.n) throw 'sold out'; this.Stock -= args.n", client.Param("n", 3)))
	check(s.Increment("products/1", "Sold", 3))
	check(s.SaveChanges(ctx))
	p, _, err := client.Load[Product](ctx, s, "products/1")
	fmt.Printf("%+v %v\n", *p, err)
	// Output: {Stock:7 Sold:3} <nil>
}

// This example streams many documents to the server in one request.
func ExampleStore_BulkInsert() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	insert := store.BulkInsert(ctx)
	for i := range 10_000 {
		check(insert.Store(ctx, &Employee{Name: fmt.Sprint("Number ", i)}, ""))
	}
	check(insert.Close()) // a nil error means that all documents are stored
	fmt.Println(client.Count(ctx, store.Session(), "from Employees"))
	// Output: 10000 <nil>
}

// This example watches for writes. The first change has the type Watching, and means that all
// writes from then on are reported. A program that also needs the existing data should load it at
// that point, so that it misses nothing.
func ExampleStore_Changes() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	for change, err := range store.Changes(ctx, client.Documents("employees/")) {
		check(err)
		if change.Type == client.Watching {
			s := store.Session()
			check(errors.Join(s.Store(ctx, &Employee{Name: "Nancy"}, ""), s.SaveChanges(ctx)))
			continue
		}
		fmt.Println(change.Type, change.ID)
		break
	}
	// Output: DocumentPut employees/1-A
}

// This example makes an email address unique across the cluster, by saving a compare-exchange value
// in the same transaction as the document.
func ExampleSession_PutValue() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	register := func(id string) error {
		s := store.SessionWith(client.SessionOptions{ClusterWide: true})
		return errors.Join(s.Store(ctx, &Employee{Name: "Nancy"}, id), s.PutValue("email/nancy@example.com", id, 0), s.SaveChanges(ctx))
	}
	fmt.Println(register("employees/1"))
	_, taken := errors.AsType[*client.ConcurrencyError](register("employees/2"))
	fmt.Println(taken)
	owner, _, err := client.LoadValue[string](ctx, store, "email/nancy@example.com")
	fmt.Println(owner.Value, err)
	// Output:
	// <nil>
	// true
	// employees/1 <nil>
}

// A compare-exchange value is updated only if it has not changed since it was read, so no update is
// lost.
func ExamplePutValue() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	seats, _, err := client.PutValue(ctx, store, client.Value[int]{Key: "seats", Value: 10})
	check(err)
	for stored := false; !stored; { // if another client was faster, retry with the current value
		seats.Value--
		seats, stored, err = client.PutValue(ctx, store, seats)
		check(err)
	}
	fmt.Println(seats.Value)
	// Output: 9
}

func ExampleOperation() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	operation, err := store.Compact(ctx, "shop")
	check(err)
	_, err = operation.Wait(ctx) // Operation.States would also report the progress
	fmt.Println(err != nil)      // an in-memory database has no files to compact
	// Output: true
}
