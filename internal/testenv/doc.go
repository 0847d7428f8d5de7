// Package testenv provides test helpers that check prerequisites, locate external test data and wait for
// conditions.
//
// Three variables control it:
//
//	HOLDFAST_MISSING=fail      a missing prerequisite fails the test instead of skipping it
//	HOLDFAST_CASES=DIR         the directory of the cases that are not in this repository
//	HOLDFAST_ACCEPTANCE=full   the machine is idle, so time limits apply as documented
//
// internal/testrun decides which tier runs a test.
package testenv
