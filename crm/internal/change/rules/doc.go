// Package rules lists the safety rules that every cluster change is checked against, and implements those
// that apply to any resource. Rules for databases, load balancers and tracked scripts are implemented in
// dbrules, lbrules and trackrules.
package rules
