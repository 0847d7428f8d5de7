// Package dbhealth describes replicated databases for the status and for explanations, and checks their health.
package dbhealth
