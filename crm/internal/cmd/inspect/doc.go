// Package inspect has the commands that look at a cluster and change nothing: status, history, explain, doctor.
package inspect
