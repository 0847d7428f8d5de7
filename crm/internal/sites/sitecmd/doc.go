// Package sitecmd implements 'crm site', 'crm ticket' and the site lines of 'crm status'.
package sitecmd
