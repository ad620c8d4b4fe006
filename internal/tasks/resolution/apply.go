package resolution

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// conflict is a document with its conflicting versions. The versions are copies, and outlive the
// transaction.
type conflict struct {
	id       string
	versions []docstore.Version
	vector   string // merged vector of the versions, which the resolving write expects
}

// Database is a *database.DB, or a wrapper that runs a check before each write.
type Database interface {
	Store() *bundle.Store
	View(read func(*storage.ReadTx) error) error
	Do(ctx context.Context, cmd database.Command) error
	Scripts() (*script.Engine, script.Limits)
}

// Resolver resolves those conflicts of a database that its configuration covers. It is not safe for
// concurrent use.
type Resolver struct {
	DB     Database
	Config *Configuration

	// After is the etag of the last version examined. An unresolved conflict is not examined again
	// until it gets a new version.
	After int64
}

// Pass examines the conflicts that have new versions, and returns the number that it resolved. A
// failing script does not end the pass; the returned error describes the first failure.
func (r *Resolver) Pass(ctx context.Context) (done int64, failed error) {
	for {
		found, etag, err := r.next()
		if err != nil || found == nil {
			return done, errors.Join(failed, err)
		}
		resolved, err := r.resolve(ctx, found)
		if err != nil && (ctx.Err() != nil || fault.Of(err) == fault.Unavailable) {
			return done, err // not the script's fault, so the next pass retries
		}
		if err != nil && failed == nil {
			failed = fmt.Errorf("the script did not resolve document %q: %w", found.id, err)
		}
		if !resolved && r.Config.latest() {
			if err := r.write(ctx, found, latest(found.versions).Data); fault.Of(err) == fault.Invalid {
				failed = cmp.Or(failed, fmt.Errorf("resolve document %q: %w", found.id, err))
			} else if resolved = true; err != nil {
				return done, err
			}
		}
		if r.After = etag; resolved {
			done++
		}
	}
}

// nextConflict returns the conflict that has the next version after r.After, and that version's
// etag. It returns nil if there is none.
func (r *Resolver) next() (found *conflict, etag int64, err error) {
	err = r.DB.View(func(tx *storage.ReadTx) error {
		for v, err := range r.DB.Store().VersionsSince(tx, r.After) {
			if err != nil {
				return err
			}
			found, etag = &conflict{id: v.ID}, v.Etag
			return found.read(tx, r.DB.Store().Documents())
		}
		return nil
	})
	return found, etag, err
}

func (c *conflict) read(tx storage.Tx, store *docstore.Store) error {
	var merged changevector.Vector
	for v, err := range store.Versions(tx, c.id) {
		if err != nil {
			return err
		}
		vector, err := changevector.Parse(v.ChangeVector)
		if err != nil {
			return err
		}
		merged = changevector.Merge(merged, vector)
		v.Data, v.Extensions = bytes.Clone(v.Data), docstore.Extensions{}
		v.LastModified = docstore.RankTime(&v) // a new counter or a refresh does not make a body newer
		c.versions = append(c.versions, v)
	}
	c.vector = merged.String()
	c.dropObsolete()
	return nil
}

// dropObsolete removes the versions whose body a user has replaced in another version. Replicas
// merge most such versions on arrival, but keep an earlier resolution that outranks the user's
// write.
func (c *conflict) dropObsolete() {
	for i := len(c.versions) - 1; i >= 0; i-- {
		replaces := func(other docstore.Version) bool { return docstore.IsObsolete(&c.versions[i], &other) }
		if slices.ContainsFunc(c.versions, replaces) {
			c.versions = slices.Delete(c.versions, i, i+1)
		}
	}
}

// resolve writes the only remaining version, or runs the script if there are several.
func (r *Resolver) resolve(ctx context.Context, found *conflict) (resolved bool, err error) {
	if len(found.versions) > 1 {
		return r.resolveByScript(ctx, found)
	}
	err = r.write(ctx, found, found.versions[0].Data)
	return err == nil, err
}

// resolveByScript resolves a conflict with the collection's script, if there is one. A document
// whose versions are all deletes stays deleted.
func (r *Resolver) resolveByScript(ctx context.Context, found *conflict) (resolved bool, err error) {
	var data jsondoc.Doc
	if live := slices.IndexFunc(found.versions, func(v docstore.Version) bool { return !v.Deleted }); live >= 0 {
		text := r.Config.scriptFor(found)
		if text == "" {
			return false, nil
		}
		if data, resolved, err = runScript(ctx, r.DB, text, found.versions); !resolved {
			return false, err
		}
		if data, err = withCollection(data, found.versions[live].Collection); err != nil {
			return false, err
		}
	}
	err = r.write(ctx, found, data)
	return err == nil, err
}

// setDefaultCollection sets the collection of a script's result, unless the result already names
// one.
func withCollection(data jsondoc.Doc, collection string) (jsondoc.Doc, error) {
	if data == nil || data.Root().Kind() != jsondoc.Object || collection == docstore.EmptyCollection {
		return data, nil
	}
	text, metadata := []byte{'{'}, jsondoc.AppendString([]byte(`"@metadata":{"@collection":`), collection)
	for name, value := range data.Root().Fields() {
		if name != "@metadata" {
			text = fmt.Appendf(jsondoc.AppendString(text, name), ":%s,", value.Raw())
			continue
		}
		for name, value := range value.Fields() {
			if name == "@collection" {
				return data, nil
			}
			metadata = fmt.Appendf(jsondoc.AppendString(append(metadata, ','), name), ":%s", value.Raw())
		}
	}
	return jsondoc.Parse(append(append(text, metadata...), "}}"...))
}

// write replaces all versions with data. If data is empty, it deletes the document.
func (r *Resolver) write(ctx context.Context, found *conflict, data jsondoc.Doc) error {
	var cmd database.Command = &database.Put{
		In: docstore.Put{ID: found.id, Expected: docstore.At(found.vector), Data: data, Automatic: true},
	}
	if len(data) == 0 {
		cmd = &database.Delete{ID: found.id, Expected: docstore.At(found.vector), Automatic: true}
	}
	err := r.DB.Do(ctx, cmd)
	if _, changed := errors.AsType[*docstore.ConflictError](err); changed {
		return nil // the conflict was resolved concurrently, or has a new version that will be examined later
	}
	return err
}

// conflictScript returns the script for the first of the conflict's versions whose collection has a
// script, or "".
func (c *Configuration) scriptFor(found *conflict) string {
	for i := range found.versions {
		if text := c.script(found.versions[i].Collection); text != "" {
			return text
		}
	}
	return ""
}

// latestVersion returns the most recently modified version. Ties are broken by change vector, so
// all nodes choose the same one.
func latest(versions []docstore.Version) *docstore.Version {
	best := &versions[0]
	for i := range versions {
		if v := &versions[i]; v.LastModified.After(best.LastModified) ||
			v.LastModified.Equal(best.LastModified) && v.ChangeVector > best.ChangeVector {
			best = v
		}
	}
	return best
}

// deleteResult is the value that a script returns to delete the document.
const deleteResult = `{"@delete":true}`

// scriptPrelude declares the variables that scripts use. It takes exactly one line.
const scriptPrelude = "const docs = args.docs, hasTombstone = args.hasTombstone, resolveToTombstone = args.resolveToTombstone;\n"

func compile(engine *script.Engine, text string) (*script.Program, error) {
	p, err := engine.Compile(scriptPrelude+text, script.Function)
	return p, adjustErrorPosition(err)
}

// adjustErrorPosition removes scriptPrelude from the position and source of a script error, so that
// they refer to the user's code.
func adjustErrorPosition(err error) error {
	if e, ok := errors.AsType[*script.ParseError](err); ok && e.Line > 1 {
		moved := *e
		moved.Line, moved.Source = e.Line-1, strings.TrimPrefix(e.Source, scriptPrelude)
		return &moved
	}
	if e, ok := errors.AsType[*script.ScriptError](err); ok && e.Line > 1 {
		moved := *e
		moved.Line, moved.Source = e.Line-1, strings.TrimPrefix(e.Source, scriptPrelude)
		return &moved
	}
	return err
}

// runScript runs a resolution script on the versions, and returns the resolved document, or nil
// data for a delete. resolved is false if the script returns nothing.
func runScript(ctx context.Context, db Database, text string, versions []docstore.Version) (data jsondoc.Doc, decided bool, err error) {
	engine, limits := db.Scripts()
	if engine == nil {
		return nil, false, errors.New("this database was opened without an engine for scripts")
	}
	program, err := compile(engine, text)
	if err != nil {
		return nil, false, err
	}
	args, deleted, n := []byte(`{"docs":[`), false, 0
	for i := range versions {
		if versions[i].Deleted {
			deleted = true
			continue
		}
		if n++; n > 1 {
			args = append(args, ',')
		}
		args = versions[i].Document.AppendJSON(args)
	}
	args = fmt.Appendf(args, `],"hasTombstone":%t,"resolveToTombstone":%s}`, deleted, deleteResult)
	given, err := jsondoc.Parse(args)
	if err != nil {
		return nil, false, err
	}
	result, err := engine.Run(ctx, program, script.Input{Args: given, Limits: limits})
	switch {
	case err != nil:
		return nil, false, adjustErrorPosition(err)
	case len(result.Returned) == 0 || string(result.Returned) == "null":
		return nil, false, nil
	case string(result.Returned) == deleteResult:
		return nil, true, nil
	}
	data, err = jsondoc.Parse(result.Returned)
	return data, err == nil, err
}
