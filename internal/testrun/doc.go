// Testrun runs 'go test' for the test tiers of the Makefile. It selects tests by tiers.txt, isolates each
// privileged test binary, reports progress and skips, and stops a package in which no test starts or finishes.
// A run has no other time limit, so a slow machine only takes longer. Run it in the repository's root:
//
//	go run ./internal/testrun [-tier T,T] [-area A,A] [-list] [-packages './a ./b/...'] -- GO-TEST-FLAGS
//
// 'go test' starts each test binary through this program, in three stages:
//
//	isolate (create namespaces) -> init (process 1) -> watch (select tests, detect stalls) -> the binary
package main
