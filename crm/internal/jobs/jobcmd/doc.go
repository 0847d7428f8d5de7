// Package jobcmd implements "crm job", which lists scheduled jobs and their runs, starts runs, and shows their
// output.
package jobcmd
