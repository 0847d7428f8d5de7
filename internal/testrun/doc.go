// Testrun runs 'go test' for the test tiers of the Makefile. A tier is a set of tests, such as integration or
// e2e, that is listed in tiers.txt. Testrun selects the tier's tests, isolates each privileged test binary,
// and reports progress and skipped tests. If no test of a package starts or finishes for too long, it treats
// the package as hung and stops it. A run has no other time limit, so a slow machine only takes longer. Run
// it in the repository's root:
//
//	go run ./internal/testrun [-tier T,T] [-area A,A] [-list] [-packages './a ./b/...'] -- GO-TEST-FLAGS
//
// 'go test' starts each test binary through this program, in three stages. The "isolate" stage creates the
// namespaces, and "init" runs as their init process. The "watch" stage runs the binary with the selected
// tests and detects hangs.
package main
