package client

import (
	"reflect"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/client/internal/idfield"
)

// Collector is implemented by document types that choose their own collection name. The Collection
// method is called on a zero value of the type.
type Collector interface{ Collection() string }

// Conventions controls how Go types map to collections and document IDs. The zero value selects the
// defaults.
type Conventions struct {
	// Collection returns the collection name for a struct type, or "" for no collection. If
	// Collection is nil, CollectionName is used.
	Collection func(reflect.Type) string
	// IDField returns the name of the string field that holds the document ID in a struct type, or
	// "" if there is none. If IDField is nil, the field with the tag `rookery:"id"` is used. The
	// field is never stored in the document body, even if it has a JSON name.
	IDField func(reflect.Type) string
	// IDPrefix returns the prefix of generated IDs for a collection. If it is nil, the
	// package-level IDPrefix function is used.
	IDPrefix func(collection string) string
	// IDSeparator separates the prefix from the rest of an ID. The default is "/".
	IDSeparator string
}

func (c Conventions) withDefaults() Conventions {
	if c.Collection == nil {
		c.Collection = CollectionName
	}
	if c.IDField == nil {
		c.IDField = idfield.Tagged
	}
	if c.IDPrefix == nil {
		c.IDPrefix = IDPrefix
	}
	if c.IDSeparator == "" {
		c.IDSeparator = "/"
	}
	return c
}

// CollectionName returns the default collection name for t. If t implements [Collector], the name
// is the result of its Collection method. Otherwise it is the plural of the type's name: Users for
// User, Categories for Category, Boxes for Box, People for Person. For types other than named
// structs, such as maps, CollectionName returns "".
func CollectionName(t reflect.Type) string {
	if c, ok := reflect.TypeAssert[Collector](reflect.New(t)); ok {
		return c.Collection()
	}
	name, _, _ := strings.Cut(t.Name(), "[")
	if t.Kind() != reflect.Struct || name == "" {
		return ""
	}
	return plural(name)
}

// plural returns the plural of an English noun, using a few rules that cover nearly all type names.
func plural(name string) string {
	for _, irregular := range [...][2]string{{"Person", "People"}, {"Child", "Children"}} {
		if base, ok := strings.CutSuffix(name, irregular[0]); ok {
			return base + irregular[1]
		}
	}
	for _, sibilant := range [...]string{"s", "x", "z", "ch", "sh"} {
		if strings.HasSuffix(name, sibilant) {
			return name + "es"
		}
	}
	if base, ok := strings.CutSuffix(name, "y"); ok && base != "" && !strings.ContainsRune("aeiou", rune(base[len(base)-1])) {
		return base + "ies"
	}
	return name + "s"
}

// IDPrefix returns the default ID prefix for a collection, following the same rule as RavenDB's
// clients. A name with at most one capital letter is converted to lower case ("users" for "Users").
// Any other name, such as "ToDoTasks", is returned unchanged.
func IDPrefix(collection string) string {
	capitals := 0
	for _, c := range collection {
		if unicode.IsUpper(c) {
			capitals++
		}
	}
	if capitals > 1 {
		return collection
	}
	return strings.ToLower(collection)
}

// clearValue zeroes the value that doc points to, so that decoding into it does not leave removed
// properties behind.
func clearValue(doc any) error {
	v := reflect.ValueOf(doc).Elem()
	if !v.CanSet() {
		return &UsageError{"a document of type " + v.Type().String(), "it cannot be set"}
	}
	v.SetZero()
	return nil
}
