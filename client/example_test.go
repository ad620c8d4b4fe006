package client_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
)

// Employee is stored in the collection Employees, which is derived from the name of the type.
type Employee struct {
	ID      string `json:"-" rookery:"id"`
	Name    string
	Manager string `json:",omitempty"` // ID of another employee
}

// check panics if err is not nil. A real program would return the error.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// openShop opens a store on an embedded node. A real program would usually call client.Open with
// the URL of a server.
func openShop(ctx context.Context) (store *client.Store, closeAll func()) {
	node, err := rookery.Open(rookery.Options{})
	check(err)
	store, err = node.Store(ctx, "shop")
	check(err)
	return store, func() { check(node.Close()) }
}

func Example() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()

	s := store.Session()
	nancy := &Employee{Name: "Nancy"}
	check(s.Store(ctx, nancy, "")) // sets nancy.ID
	check(s.Store(ctx, &Employee{Name: "Robert", Manager: nancy.ID}, ""))
	check(s.SaveChanges(ctx)) // saves both in one transaction

	s = store.Session()
	robert, ok, err := client.Load[Employee](ctx, s, "employees/2-A", client.Include("Manager"))
	check(err)
	if !ok {
		panic("employees/2-A does not exist")
	}
	manager, _, err := client.Load[Employee](ctx, s, robert.Manager) // included above, so no request is made
	check(err)
	fmt.Println(robert.Name, "works for", manager.Name, "-", s.Requests(), "request")

	robert.Name = "Robert K."
	changes, err := s.WhatChanged()
	check(err)
	for _, field := range changes[0].Fields {
		fmt.Printf("%s: %s %s from %s to %s\n", changes[0].ID, field.Path, field.Kind, field.Old, field.New)
	}
	fmt.Println(s.SaveChanges(ctx))
	// Output:
	// Robert works for Nancy - 1 request
	// employees/2-A: Name changed from "Robert" to "Robert K."
	// <nil>
}

func ExampleQuery() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	s := store.Session()
	for _, name := range []string{"Nancy", "Robert", "Anne"} {
		check(s.Store(ctx, &Employee{Name: name}, "employees/"+name))
	}
	check(s.SaveChanges(ctx))

	rows := client.Query[Employee](ctx, s, "from Employees where id() in ($ids)", client.Param("ids", []string{"employees/Anne", "employees/Nancy"}))
	for e, err := range rows {
		check(err)
		fmt.Println(e.Name)
	}
	fmt.Println(client.Count(ctx, s, "from Employees"))
	// Unordered output:
	// Anne
	// Nancy
	// 3 <nil>
}

// This example shows the error that a session gets when another session has written the same
// document first. The other session's write is not lost.
func ExampleConcurrencyError() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	first, second := store.Session(), store.Session()
	check(errors.Join(first.Store(ctx, &Employee{Name: "Nancy"}, "employees/1"), first.SaveChanges(ctx)))
	check(second.Store(ctx, &Employee{Name: "Robert"}, "employees/1"))
	err := second.SaveChanges(ctx)
	if e, ok := errors.AsType[*client.ConcurrencyError](err); ok {
		fmt.Println("document", e.ID, "was written by another session")
	}
	// Output: document employees/1 was written by another session
}

// In this example, two doctors are on call, and at least one must remain on call. Each transaction
// reads both documents but modifies only one, so optimistic concurrency alone would let both
// doctors leave.
func ExampleStore_Transact() {
	type Doctor struct{ OnCall bool }
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	s := store.Session()
	check(errors.Join(s.Store(ctx, &Doctor{OnCall: true}, "doctors/alice"), s.Store(ctx, &Doctor{OnCall: true}, "doctors/bob"), s.SaveChanges(ctx)))

	goHome := func(id string) error {
		return store.Transact(ctx, func(s *client.Session) error {
			onCall := 0
			var leaving *Doctor
			for doctor, err := range client.Query[Doctor](ctx, s, "from Doctors") {
				if err != nil {
					return err
				}
				if doctor.OnCall {
					onCall++
				}
				if doctorID, _ := s.ID(doctor); doctorID == id {
					leaving = doctor
				}
			}
			if onCall < 2 {
				return errors.New("somebody has to stay")
			}
			leaving.OnCall = false
			return nil
		})
	}
	results := make(chan error, 2)
	for _, id := range []string{"doctors/alice", "doctors/bob"} {
		go func() { results <- goHome(id) }()
	}
	fmt.Println(<-results)
	fmt.Println(<-results)
	// Unordered output:
	// <nil>
	// somebody has to stay
}

// All reads of a snapshot session see the same state, regardless of concurrent writes.
func ExampleStore_SnapshotSession() {
	ctx := context.Background()
	store, closeAll := openShop(ctx)
	defer closeAll()
	save := func(name string) {
		s := store.SessionWith(client.SessionOptions{LastWriteWins: true})
		check(errors.Join(s.Store(ctx, &Employee{Name: name}, "employees/1"), s.Store(ctx, &Employee{Name: name}, "employees/2"), s.SaveChanges(ctx)))
	}
	save("Nancy")
	s, err := store.SnapshotSession(ctx)
	check(err)
	defer s.End()
	for _, id := range []string{"employees/1", "employees/2"} {
		e, _, err := client.Load[Employee](ctx, s, id)
		check(err)
		fmt.Println(e.Name)
		save("Robert")
	}
	// Output:
	// Nancy
	// Nancy
}
