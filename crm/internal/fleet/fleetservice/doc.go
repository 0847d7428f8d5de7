// Package fleetservice contains the daemon's services for managed files and rolls.
package fleetservice
