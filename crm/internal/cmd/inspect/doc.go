// Package inspect implements the read-only crm commands, such as status, history, explain and doctor.
package inspect
