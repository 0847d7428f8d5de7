// Package dbcmd implements 'crm db', and the database lines of 'crm status'.
package dbcmd
