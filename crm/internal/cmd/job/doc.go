// Package job is "crm job": it lists jobs and their runs, asks for runs, and shows their output.
package job
