// Package limits checks that no request can kill a node. It runs the real binary in a cgroup, and
// sends each route its largest input, input that expands, and 32 requests at once. Meanwhile, small
// requests must succeed within a second, and no acknowledged write may be lost. Run it with
// "make limits".
//
// cases_test.go has the cases for routes whose memory depends on the data. generated_test.go derives
// further cases from the OpenAPI document. A route without a case of its own must be listed in
// testdata/routes.txt, either as generated or with the reason for its exemption.
package limits
