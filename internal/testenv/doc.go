// Package testenv provides test helpers that check prerequisites, locate external test data and wait for
// conditions.
//
// Some tests read test cases, such as conformance scenarios, that are kept outside this repository; see
// [Cases]. Three environment variables control the helpers:
//
//	HOLDFAST_MISSING=fail      a missing prerequisite fails the test instead of skipping it
//	HOLDFAST_CASES=DIR         the directory that contains the external test cases
//	HOLDFAST_ACCEPTANCE=full   the machine is idle, so time limits apply as documented
//
// Tests are divided into tiers, such as integration and e2e, each run by its own make target. The tier of a
// test is set in internal/testrun/tiers.txt, not by this package.
package testenv
