package resolution

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// conflict is a document with its conflicting versions. The versions are copies, and outlive the
// transaction.
type conflict struct {
	id       string
	versions []docstore.Version
	// merged change vector of the versions; the resolving write fails if the document no longer has
	// it
	vector string
}

// Database is a *database.DB, or a wrapper that confirms before each write that this node still
// owns the task.
type Database interface {
	Store() *bundle.Store
	View(read func(*storage.ReadTx) error) error
	ViewContext(ctx context.Context, fn func(*storage.ReadTx) error) error
	Do(ctx context.Context, cmd database.Command) error
	Scripts() (*script.Engine, script.Limits)
}

// Resolver resolves the conflicts covered by a database's configuration. It is not safe for
// concurrent use.
type Resolver struct {
	DB     Database
	Config *Configuration

	// AfterEtag is the etag of the last conflicting version that Pass has examined. An unresolved
	// conflict is not examined again until it gets a new version.
	AfterEtag int64
}

// Pass examines the conflicts that have new versions, and returns the number that it resolved. If a
// conflict has no script, or the script fails or returns nothing, the latest version wins, provided
// that the configuration allows that. Otherwise the conflict remains.
//
// A failing script does not end the pass; the returned error describes the first failure.
func (r *Resolver) Pass(ctx context.Context) (count int64, firstErr error) {
	for {
		next, etag, err := r.nextConflict(ctx)
		if err != nil || next == nil {
			return count, errors.Join(firstErr, err)
		}
		resolved, err := r.resolve(ctx, next)
		if err != nil && (ctx.Err() != nil || fault.Of(err) == fault.Unavailable) {
			return count, err // not the script's fault, so the next pass retries
		}
		if err != nil && firstErr == nil {
			firstErr = fmt.Errorf("the script did not resolve document %q: %w", next.id, err)
		}
		if !resolved && r.Config.resolvesToLatest() {
			if err := r.write(ctx, next, latestVersion(next.versions).Data); isRejected(err) {
				firstErr = cmp.Or(firstErr, fmt.Errorf("resolve document %q: %w", next.id, err))
			} else if resolved = true; err != nil {
				return count, err
			}
		}
		if r.AfterEtag = etag; resolved {
			count++
		}
	}
}

// isRejected reports whether err concerns only one document, which may be invalid or violate a
// unique constraint. Its conflict remains, and must not block the later ones.
func isRejected(err error) bool {
	return fault.Of(err) == fault.Invalid || fault.Of(err) == fault.Conflict
}

// nextConflict finds the conflicting version with the lowest etag above r.AfterEtag, and returns
// its conflict and that etag. It returns nil if there is no such version.
func (r *Resolver) nextConflict(ctx context.Context) (c *conflict, etag int64, err error) {
	err = r.DB.ViewContext(ctx, func(tx *storage.ReadTx) error {
		for v, err := range r.DB.Store().VersionsSince(tx, r.AfterEtag) {
			if err != nil {
				return err
			}
			c, etag = &conflict{id: v.ID}, v.Etag
			return c.loadVersions(tx, r.DB.Store().Documents())
		}
		return nil
	})
	return c, etag, err
}

func (c *conflict) loadVersions(tx storage.Tx, store *docstore.Store) error {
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
		// Use the time of the user's write that the version derives from. A new counter or a
		// refresh changes LastModified, but does not make the body newer.
		v.LastModified = version.RankTime(&v)
		c.versions = append(c.versions, v)
	}
	c.vector = merged.String()
	c.dropObsolete()
	return nil
}

// dropObsolete removes each version whose body a user has since replaced, in a write that is among
// the other versions (see version.IsObsolete). Replicas eliminate most obsolete versions when they
// arrive. They keep one if an earlier conflict resolution wrote it and it counts as newer than the
// user's write.
func (c *conflict) dropObsolete() {
	for i := len(c.versions) - 1; i >= 0; i-- {
		replaces := func(other docstore.Version) bool { return version.IsObsolete(&c.versions[i], &other) }
		if slices.ContainsFunc(c.versions, replaces) {
			c.versions = slices.Delete(c.versions, i, i+1)
		}
	}
}

// resolve writes the version that dropObsolete has left, if there is only one, and otherwise runs
// the script.
func (r *Resolver) resolve(ctx context.Context, c *conflict) (resolved bool, err error) {
	if len(c.versions) > 1 {
		return r.resolveByScript(ctx, c)
	}
	err = r.write(ctx, c, c.versions[0].Data)
	return err == nil, err
}

// resolveByScript resolves a conflict with the collection's script, if there is one. A document
// whose versions are all deletes stays deleted.
func (r *Resolver) resolveByScript(ctx context.Context, c *conflict) (resolved bool, err error) {
	var data jsondoc.Doc
	if live := slices.IndexFunc(c.versions, func(v docstore.Version) bool { return !v.Deleted }); live >= 0 {
		text := r.Config.conflictScript(c)
		if text == "" {
			return false, nil
		}
		if data, resolved, err = runScript(ctx, r.DB, text, c.versions); !resolved {
			return false, err
		}
		if data, err = setDefaultCollection(data, c.versions[live].Collection); err != nil {
			return false, err
		}
	}
	err = r.write(ctx, c, data)
	return err == nil, err
}

// setDefaultCollection sets the collection of a script's result, unless the result already names
// one.
func setDefaultCollection(data jsondoc.Doc, collection string) (jsondoc.Doc, error) {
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

// write replaces all versions with data. If data is empty, it deletes the document. The write is
// marked as Automatic, that is, as not made by a user, so that it loses to a user's later
// concurrent write (see the package comment). If the document has changed since c was loaded, write
// does nothing and returns nil.
func (r *Resolver) write(ctx context.Context, c *conflict, data jsondoc.Doc) error {
	var cmd database.Command = &database.Put{
		In: docstore.Put{ID: c.id, Expected: docstore.At(c.vector), Data: data, Source: version.Resolution},
	}
	if len(data) == 0 {
		cmd = &database.Delete{ID: c.id, Expected: docstore.At(c.vector), Source: version.Resolution}
	}
	err := r.DB.Do(ctx, cmd)
	if _, changed := errors.AsType[*docstore.ConflictError](err); changed {
		return nil // the conflict was resolved concurrently, or has a new version that will be examined later
	}
	return err
}

// conflictScript returns the script for the first of the conflict's versions whose collection has a
// script, or "".
func (c *Configuration) conflictScript(conflict *conflict) string {
	for i := range conflict.versions {
		if text := c.collectionScript(conflict.versions[i].Collection); text != "" {
			return text
		}
	}
	return ""
}

// latestVersion returns the version with the highest LastModified. Ties are broken by change
// vector, so all nodes choose the same one.
func latestVersion(versions []docstore.Version) *docstore.Version {
	best := &versions[0]
	for i := range versions {
		if v := &versions[i]; v.LastModified.After(best.LastModified) ||
			v.LastModified.Equal(best.LastModified) && v.ChangeVector > best.ChangeVector {
			best = v
		}
	}
	return best
}

// deleteResult is the value that a script returns to delete the document. Scripts know it as the
// variable resolveToTombstone.
const deleteResult = `{"@delete":true}`

// scriptPrelude declares the variables that scripts use, and is prepended to each script. It must
// be exactly one line, which adjustErrorPosition subtracts from line numbers.
const scriptPrelude = "const docs = args.docs, hasTombstone = args.hasTombstone, resolveToTombstone = args.resolveToTombstone;\n"

func compile(engine *script.Engine, text string) (*script.Program, error) {
	p, err := engine.Compile(scriptPrelude+text, script.Function)
	return p, adjustErrorPosition(err)
}

// adjustErrorPosition removes scriptPrelude from the position and source of a script error, so that
// they refer to the user's code.
func adjustErrorPosition(err error) error {
	if e, ok := errors.AsType[*script.ParseError](err); ok && e.Line > 1 {
		adjusted := *e
		adjusted.Line, adjusted.Source = e.Line-1, strings.TrimPrefix(e.Source, scriptPrelude)
		return &adjusted
	}
	if e, ok := errors.AsType[*script.ScriptError](err); ok && e.Line > 1 {
		adjusted := *e
		adjusted.Line, adjusted.Source = e.Line-1, strings.TrimPrefix(e.Source, scriptPrelude)
		return &adjusted
	}
	return err
}

// runScript runs a resolution script on the versions, and returns the resolved document, or nil
// data for a delete. resolved is false if the script returns nothing.
func runScript(ctx context.Context, db Database, text string, versions []docstore.Version) (data jsondoc.Doc, resolved bool, err error) {
	engine, limits := db.Scripts()
	if engine == nil {
		return nil, false, errors.New("this database was opened without a script engine")
	}
	program, err := compile(engine, text)
	if err != nil {
		return nil, false, err
	}
	args, hasTombstone, n := []byte(`{"docs":[`), false, 0
	for i := range versions {
		if versions[i].Deleted {
			hasTombstone = true
			continue
		}
		if n++; n > 1 {
			args = append(args, ',')
		}
		args = versions[i].Document.AppendJSON(args)
	}
	args = fmt.Appendf(args, `],"hasTombstone":%t,"resolveToTombstone":%s}`, hasTombstone, deleteResult)
	argsDoc, err := jsondoc.Parse(args)
	if err != nil {
		return nil, false, err
	}
	// The seed gives each document its own random numbers, which are the same on every node.
	seed := uint64(crc32.ChecksumIEEE([]byte(unicode15.ToLower(versions[0].ID))))
	result, err := engine.Run(ctx, program, script.Input{Args: argsDoc, Limits: limits, Seed: seed})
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
