// Package health builds the cluster status report, which includes a finding (a diagnostic with a code) for
// each problem.
//
// The report is computed from the cluster state, the current plan and the membership. The package first
// describes the nodes, resources and settings, and then runs the checks listed in checks.go. Their findings
// determine the cluster's overall health. 'crm doctor' and the dashboard select findings by code and subject.
//
// To add a check, write a function, list it in checks.go, and define its code and explanation in codes.go.
// The checks of an optional feature and their codes are in its own package, such as lbhealth.
package health
