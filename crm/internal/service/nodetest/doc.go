// Package nodetest finds the tests by which locations choose nodes, such as tracked scripts, and reads their results.
package nodetest
