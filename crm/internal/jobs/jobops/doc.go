// Package jobops carries out the API requests about jobs.
package jobops
