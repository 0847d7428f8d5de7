// Package health builds the cluster status report, which includes a finding (a diagnostic with a code) for
// each problem.
//
//	state, decision, membership ──▶ describe ──▶ checks ──▶ findings ──▶ Health, Reasons, Warnings
//
// The status first describes nodes, resources and settings. Then each row of the table in checks.go adds its findings.
// A new check is a function and a row there, and a code with its explanation in codes.go.
// 'crm doctor' and the dashboard select findings by code and subject.
package health
