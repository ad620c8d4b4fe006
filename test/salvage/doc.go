// Package salvage tests internal/documents/salvage on whole databases.
//
// The tests build a database with package salvagetest, damage its files, and compare what
// salvage.Run recovers with what was written. Start at salvage_test.go.
//
// salvage.Run writes two dumps and a report. The tests use these terms for them:
//   - A possibly deleted document was deleted, or was found only in unused space, and goes to the
//     second dump. All other documents are live, and go to the first.
//   - A recovered document is invented if it was never committed in that form.
//   - A page is listed if it is in the report's DamagedPages.
//   - A page is outdated if only an older version of it could be verified.
//   - A document is uncertain if its page is not known to be in use.
//   - An overflow run, or run for short, is the consecutive pages that hold one large value.
package salvage
