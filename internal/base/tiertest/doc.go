// Package tiertest lets a test declare how expensive it is, so that no list of test names has to be
// maintained elsewhere. There are three tiers:
//
//   - Short tests take less than half a second under -short. "make" runs them.
//   - Medium tests take seconds even at their smallest size, and call [Medium]. "make fast" and
//     "make test-more" add them to a -short run by setting ROOKERY_MEDIUM_TESTS.
//   - Long tests skip themselves if [testing.Short] is true. "make deep" runs them.
//
// Without -short, the tests of all tiers run.
package tiertest
